import type { HealthState } from '../../core/contract/analytics-views.ts'
import type { Liveness } from '../../core/contract/views.ts'
import type { Statistics } from '../../network/links/statistics-codec.ts'

/** Older statistics are stale. This is six times the agents' reporting interval. */
export const FRESH_MS = 30_000
/** Thresholds for `degraded`: event loop lag, probe loss to peers, and share of free memory. */
const LAG_DEGRADED_MS = 250
const LOSS_DEGRADED = 0.2
const MEMORY_FREE_DEGRADED = 0.03

export interface HealthSignals {
  readonly liveness: Liveness
  readonly statistics: Statistics | undefined
  readonly ageMs: number | undefined
  /** Kinds of the node's active alerts. */
  readonly alerts: readonly string[]
}

/**
 * Returns a node's health state and the reasons for it. `healthy` requires fresh statistics. A node without them is
 * `unknown`, and so is an offline node, regardless of its last report.
 */
export function evaluateHealth({ liveness, statistics, ageMs, alerts }: HealthSignals): {
  readonly state: HealthState
  readonly reasons: readonly string[]
} {
  if (liveness === 'offline' || liveness === 'left')
    return { state: 'unknown', reasons: [`node is ${liveness}`] }
  const reasons = [...alerts]
  if (liveness === 'suspect') reasons.push('node is suspect')
  const isFresh = statistics !== undefined && ageMs !== undefined && ageMs <= FRESH_MS
  if (isFresh) reasons.push(...degradationsOf(statistics))
  if (reasons.length > 0) return { state: 'degraded', reasons }
  if (isFresh) return { state: 'healthy', reasons }
  return {
    state: 'unknown',
    reasons: [statistics === undefined ? 'no statistics reported yet' : 'statistics are out of date'],
  }
}

function degradationsOf(statistics: Statistics): string[] {
  const { loopLagP99Ms, peerLoss, memoryFreeBytes, memoryTotalBytes } = statistics
  const degradations: string[] = []
  if (loopLagP99Ms >= LAG_DEGRADED_MS) degradations.push(`event loop lag is ${Math.round(loopLagP99Ms)} ms`)
  if (peerLoss !== undefined && peerLoss >= LOSS_DEGRADED)
    degradations.push(`${Math.round(peerLoss * 100)}% of gossip probes get no response`)
  if (memoryTotalBytes > 0 && memoryFreeBytes / memoryTotalBytes < MEMORY_FREE_DEGRADED)
    degradations.push('low memory')
  return degradations
}
