import type { Metrics } from '../../api/metrics/create-metrics.ts'
import type { GaugeName } from '../../api/metrics/metric-table.ts'
import type { Position } from '../../../core/kernel/kernel-state.ts'
import type { ComposedCentral } from '../compose-central.ts'
import { feedGossipMetrics, feedMetrics } from '../operations/feed-metrics.ts'

/** Gauges of a central's own journal position. They apply in every role and persist between roles. */
const OWN: ReadonlySet<GaugeName> = new Set(['konor_journal_epoch', 'konor_journal_sequence'])

/**
 * Feeds the metrics of one role. A leader passes `composed`, and a follower reports only its position. Returns a
 * function to call when the role ends.
 */
export function feedRoleMetrics(
  metrics: Metrics,
  composed: ComposedCentral | undefined,
  position: () => Position | undefined,
): () => void {
  if (composed === undefined)
    return metrics.onScrape(() => {
      metrics.set('konor_leader', {}, 0)
      const folded = position()
      if (folded === undefined) return
      metrics.set('konor_journal_epoch', {}, folded.epoch)
      metrics.set('konor_journal_sequence', {}, folded.seq)
    })
  const stops: (() => void)[] = []
  const gauges = new Set<GaugeName>()
  const own: Metrics = {
    ...metrics,
    set(name, labels, value) {
      if (!OWN.has(name)) gauges.add(name)
      metrics.set(name, labels, value)
    },
    onScrape(refresh) {
      const stop = metrics.onScrape(refresh)
      stops.push(stop)
      return stop
    },
  }
  feedMetrics(own, composed.registry, composed.leader, composed.links)
  if (composed.gossip !== undefined) feedGossipMetrics(own, composed.leader, composed.links, composed.gossip)
  return () => {
    for (const stop of stops) stop()
    // The next leader reports these gauges. Stale values would be counted twice, and alerts would never clear.
    for (const gauge of gauges) metrics.resetGauge(gauge)
  }
}
