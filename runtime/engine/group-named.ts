import type { GroupContext } from '../../actors/group/context.ts'
import { groupAddress } from '../../actors/vocabulary/addresses.ts'
import { contextOf, isDone } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'

/** A group that is declared, and not deleted. */
export function groupNamed(view: StateView, name: string): GroupContext | undefined {
  const record = view.get(groupAddress(name))
  return record === undefined || isDone(record) ? undefined : contextOf(record)
}
