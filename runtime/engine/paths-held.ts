import type { GroupContext } from '../../actors/group/context.ts'
import { configSetAddress } from '../../actors/vocabulary/address.ts'
import { contextOf } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'

export interface PathHeld {
  readonly path: string
  readonly pinned: number | null
  readonly head: number
}

/**
 * The sets of a group whose committed version is behind the newest, by path. What its candidate brings is on its way
 * and not held; before its first commit a group holds nothing back.
 */
export function pathsHeld(
  view: StateView,
  { sets, committed, candidate }: Pick<GroupContext, 'sets' | 'committed' | 'candidate'>,
): readonly PathHeld[] {
  if (committed === null) return []
  return sets.toSorted().flatMap(path => {
    const record = view.get(configSetAddress(path))
    const head = record && contextOf(record).head.version
    const pinned = committed.pins[path]?.version ?? null
    if (head === undefined || pinned === head || candidate?.pins[path]?.version === head) return []
    return [{ path, pinned, head }]
  })
}
