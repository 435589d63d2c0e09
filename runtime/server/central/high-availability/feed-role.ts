import type { Metrics } from '../../api/metrics/create-metrics.ts'
import type { GaugeName } from '../../api/metrics/metric-table.ts'
import type { Position } from '../../../core/kernel/kernel-state.ts'
import type { ComposedCentral } from '../compose-central.ts'
import { feedGossipMetrics, feedMetrics } from '../operations/feed-metrics.ts'

/** How far a central has folded: its own position, in every role. Between two roles it stays as it was. */
const OWN: ReadonlySet<GaugeName> = new Set(['konor_journal_epoch', 'konor_journal_sequence'])

/**
 * Feeds the metrics of one role: `composed` while this central leads; otherwise only how far it has folded. Answers how
 * to stop when the role ends.
 */
export function feedRole(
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
  const levels = new Set<GaugeName>()
  const own: Metrics = {
    ...metrics,
    set(name, labels, value) {
      if (!OWN.has(name)) levels.add(name)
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
    // Of the next leader they are told now: two centrals would be counted twice, and alerts never end.
    for (const level of levels) metrics.resetGauge(level)
  }
}
