import type { Address } from '../../../../actors/vocabulary/address.ts'
import { rolloutAddress } from '../../../../actors/vocabulary/addresses.ts'
import type { Metrics } from '../../api/metrics/create-metrics.ts'
import type { Folded, Leader } from '../../../core/leader/leader.ts'
import { contextOf, isDone } from '../../../core/kernel/actor-record.ts'

/** High-water marks. A rollout's counts fall and rise again when a process restarts. */
interface Counted {
  applied: number
  rejected: number
}

/**
 * Measures how soon the processes on each node apply a change, and counts the nodes that reject it. Reads only the
 * counters of rollouts that started under this leader, and no subscriptions.
 */
export function rolloutMetrics(metrics: Metrics, leader: Pick<Leader, 'view'>): (folded: Folded) => void {
  /** Tracked until undone or superseded, so at most two per group. */
  const watched = new Map<Address, Counted & { isComplete: boolean }>()
  return ({ outputs, changed, wallMs }) => {
    for (const { type, data } of outputs) {
      if (type !== 'rollout.started') continue
      const address = rolloutAddress(data['group'] as string, data['revision'] as number)
      watched.set(address, { applied: 0, rejected: 0, isComplete: false })
    }
    for (const address of changed) {
      const counted = watched.get(address)
      if (counted === undefined) continue
      const record = leader.view.get(address as Address<'rollout'>)
      if (record === undefined || isDone(record)) watched.delete(address)
      if (record === undefined) continue
      const { counts, programs = counts, startedAtMs } = contextOf(record)
      for (; counted.rejected < counts.rejected; counted.rejected++)
        metrics.count('konor_rollout_refusals_total', {})
      if (counted.isComplete) continue
      for (; counted.applied < programs.applied; counted.applied++)
        metrics.observe('konor_time_to_applied_seconds', {}, Math.max(0, wallMs - startedAtMs) / 1_000)
      // A node or process that starts after this point did not wait for the change, and is not measured.
      counted.isComplete = counts.applied + counts.rejected >= counts.nodes - counts.offline
    }
  }
}
