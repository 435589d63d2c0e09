import type { Wording } from '../../actors/proposal/chart.ts'
import { type Address, restOf } from '../../actors/vocabulary/address.ts'
import { contextOf, isDone } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'

/** What a role is needed for: the paths that a request changes, and those that its groups layer. */
export function requestPaths(view: StateView, { base }: Pick<Wording, 'base'>): readonly string[] {
  const paths = Object.keys(base).flatMap(address =>
    address.startsWith('configset/') ? [`/${restOf(address as Address)}`] : layeredBy(view, address),
  )
  return [...new Set(paths)]
}

/** Of a group that is not there yet it is not known here what it is to layer. */
function layeredBy(view: StateView, group: string): readonly string[] {
  const record = view.get(group as Address<'group'>)
  return record === undefined || isDone(record) ? [] : contextOf(record).sets
}
