import { JOB_KINDS } from '../../../../actors/job/context.ts'
import { rolloutAddress, subscriptionAddress } from '../../../../actors/domain/addresses.ts'
import { type Metrics, totalCounter } from '../../api/metrics/create-metrics.ts'
import type { Appended, FoldedRecord, Leader } from '../../../core/leader/leader.ts'
import { freezeOf } from '../../../core/leader/state-queries.ts'
import { recoveryModeMessage } from '../../../core/leader/own-history.ts'
import type { Output } from '../../../core/kernel/input.ts'
import {
  type ActorRecord,
  contextOf,
  isDone,
  isInState,
  nodeStateOf,
  stateValueOf,
} from '../../../core/kernel/actor-record.ts'
import type { LinkHost } from '../link-host/agent-links.ts'
import type { ClusterGossip } from '../membership/cluster-gossip.ts'
import { countMembers } from '../membership/gossip-control.ts'
import { keyStageOf } from '../membership/gossip-keys.ts'
import type { ServerRegistry } from '../module.ts'
import { tally } from '../../../lib/collections/tally.ts'
import type { Address } from '../../../../actors/domain/address.ts'

/** High-water marks. A rollout's counts fall and rise again when a process restarts. */
interface Counted {
  applied: number
  rejected: number
}

/** Updates the journal metrics for one append. */
export function countAppended(metrics: Metrics, { durationMs, bytes, inputs }: Appended): void {
  metrics.observe('konor_journal_append_duration_seconds', {}, durationMs / 1_000)
  metrics.count('konor_journal_records_total', {}, inputs.length)
  metrics.count('konor_journal_bytes_total', {}, bytes)
  for (const count of inputs) metrics.observe('konor_engine_batch_inputs', {}, count)
}

/** Updates counters from folded records, and gauges from the state on each scrape. */
export function feedMetrics(
  metrics: Metrics,
  { modules }: ServerRegistry,
  leader: Leader,
  links: LinkHost,
): void {
  leader.onFolded(folded => countOutputs(metrics, leader, folded))
  leader.onFolded(rolloutMetrics(metrics, leader))
  const countTotal = totalCounter(metrics)
  metrics.onScrape(() => {
    setGauges(metrics, leader)
    for (const module of modules) module.setGauges?.(metrics, leader.view)
    initializeCounters(metrics, leader)
    const { stats } = links
    metrics.set('konor_links', {}, stats.connected)
    countTotal('konor_link_desires_total', {}, stats.desires)
    countTotal('konor_link_reports_total', {}, stats.reports)
    countTotal('konor_link_refusals_total', {}, stats.refused)
  })
}

function setGauges(metrics: Metrics, { position, view }: Leader): void {
  metrics.set('konor_journal_epoch', {}, position.epoch)
  metrics.set('konor_journal_sequence', {}, position.seq)
  metrics.set('konor_leader', {}, recoveryModeMessage(view) === undefined ? 1 : 0)
  metrics.set('konor_frozen', {}, freezeOf(view) === null ? 0 : 1)
  metrics.set('konor_outbox_effects', {}, view.effects().size)
  metrics.set('konor_locks_held', {}, view.list('lock').filter(record => isInState(record, 'held')).length)
  metrics.resetGauge('konor_groups')
  for (const [state, count] of tally(view.list('group').filter(live).map(groupState)))
    metrics.set('konor_groups', { state }, count)
  metrics.resetGauge('konor_nodes')
  for (const [liveness, count] of tally(
    view
      .list('node')
      .filter(live)
      .map(node => livenessOf(view, node)),
  ))
    metrics.set('konor_nodes', { liveness }, count)
}

/** Prometheus sees no increase in a series that starts at 1, so it would miss the first rollback. */
function initializeCounters(metrics: Metrics, { view }: Leader): void {
  for (const kind of JOB_KINDS)
    for (const state of ['succeeded', 'failed', 'cancelled'])
      metrics.count('konor_jobs_total', { kind, state }, 0)
  for (const outcome of ['delivered', 'failed']) metrics.count('konor_alert_deliveries_total', { outcome }, 0)
  const policies = new Set([
    ...view.list('group').map(record => contextOf(record).policy),
    ...view.list('rollout').flatMap(record => contextOf(record).policy?.name ?? []),
  ])
  for (const policy of policies)
    for (const outcome of ['committed', 'undone'])
      metrics.count('konor_rollouts_total', { policy, outcome }, 0)
}

function live(record: ActorRecord): boolean {
  return !isDone(record)
}

function groupState(record: ActorRecord): string {
  const value = stateValueOf(record)
  return typeof value === 'string' ? value : (Object.keys(value as object)[0] ?? '')
}

/**
 * A replaced machine stays offline forever. Once no group counts it, it is reported as `absent` so that it triggers no
 * page.
 */
function livenessOf(view: Leader['view'], record: ActorRecord<'node'>): string {
  const { liveness } = nodeStateOf(record)
  if (liveness !== 'offline') return liveness
  const { name, groups } = contextOf(record)
  const isCounted = Object.keys(groups).some(group => {
    const subscription = view.get(subscriptionAddress(group, name))
    return subscription !== undefined && isInState(subscription, 'following')
  })
  return isCounted ? 'offline' : 'absent'
}

function countOutputs(metrics: Metrics, leader: Leader, { outputs, wallMs }: FoldedRecord): void {
  for (const output of outputs) {
    const { type, data } = output
    if (type === 'job.ended')
      metrics.count('konor_jobs_total', { kind: text(data['kind']), state: text(data['state']) })
    else if (type === 'audit' && data['outcome'] === 'refused')
      metrics.count('konor_audit_refusals_total', { code: text(data['code']) })
    else if (type === 'alert.undelivered')
      metrics.count('konor_alerts_undelivered_total', { kind: text(data['kind']) })
    else if (type === 'input.faulted')
      metrics.count('konor_engine_inputs_total', { kind: text(data['route']), outcome: 'faulted' })
    else if (type === 'group.committed' || type === 'rollout.undone')
      countRollout(metrics, leader, output, wallMs)
  }
}

function countRollout(metrics: Metrics, { view }: Leader, { type, data }: Output, wallMs: number): void {
  const record = view.get(rolloutAddress(text(data['group']), Number(data['revision'])))
  if (record === undefined) return
  const { policy, startedAtMs } = contextOf(record)
  // A rollback has no policy. It is the outcome of another rollout.
  if (policy === null) return
  const outcome = type === 'group.committed' ? 'committed' : 'undone'
  metrics.count('konor_rollouts_total', { policy: policy.name, outcome })
  metrics.observe(
    'konor_rollout_duration_seconds',
    { policy: policy.name },
    Math.max(0, wallMs - startedAtMs) / 1_000,
  )
}

function text(value: unknown): string {
  return typeof value === 'string' ? value : ''
}

/** Updates the gossip metrics on each scrape. */
export function feedGossipMetrics(
  metrics: Metrics,
  leader: Leader,
  links: LinkHost,
  gossip: ClusterGossip,
): void {
  const countTotal = totalCounter(metrics)
  metrics.onScrape(() => {
    setGossipGauges(metrics, leader, links, gossip)
    const { stats } = gossip.member.host
    const { probesReached, probesFailed, refutations } = gossip.counts
    countTotal('konor_gossip_datagrams_total', { direction: 'in' }, stats.datagramsIn)
    countTotal('konor_gossip_datagrams_total', { direction: 'out' }, stats.datagramsOut)
    countTotal('konor_gossip_bytes_total', { direction: 'in' }, stats.bytesIn)
    countTotal('konor_gossip_bytes_total', { direction: 'out' }, stats.bytesOut)
    countTotal('konor_gossip_probes_total', { outcome: 'reached' }, probesReached)
    countTotal('konor_gossip_probes_total', { outcome: 'failed' }, probesFailed)
    countTotal('konor_gossip_refutations_total', {}, refutations)
    for (const [reason, value] of Object.entries(stats.channel.refused))
      countTotal('konor_gossip_refusals_total', { reason }, value)
  })
}

function setGossipGauges(metrics: Metrics, leader: Leader, links: LinkHost, gossip: ClusterGossip): void {
  const { host } = gossip.member
  const { generation, phase } = keyStageOf(leader.view)
  for (const [status, count] of Object.entries(countMembers(gossip, gossip.records())))
    metrics.set('konor_gossip_members', { status }, count)
  metrics.set('konor_gossip_local_health', {}, host.member.localHealth)
  metrics.set('konor_gossip_loop_lag_max_seconds', {}, host.stats.loopLagMaxMs / 1_000)
  metrics.set('konor_gossip_disputed_nodes', {}, links.stats.disputed)
  metrics.set('konor_gossip_key_generation', {}, generation)
  metrics.resetGauge('konor_gossip_rotation')
  metrics.set('konor_gossip_rotation', { phase }, 1)
}

/**
 * Measures how soon the processes on each node apply a change, and counts the nodes that reject it. Reads only the
 * counters of rollouts that started under this leader, and no subscriptions.
 */
function rolloutMetrics(metrics: Metrics, leader: Pick<Leader, 'view'>): (folded: FoldedRecord) => void {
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
