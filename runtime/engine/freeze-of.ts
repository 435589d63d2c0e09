import type { Freeze } from '../../actors/cluster/chart.ts'
import { CLUSTER } from '../../actors/vocabulary/addresses.ts'
import { contextOf } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'

/** The freeze that holds everything up; null when there is none. */
export function freezeOf(view: StateView): Freeze | null {
  const cluster = view.get(CLUSTER)
  return cluster === undefined ? null : contextOf(cluster).frozen
}
