import { nodeAddress } from '../../../../actors/domain/addresses.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { livenessOf, notFound } from './lookup.ts'
import { numberKey, pageOf } from './page-of.ts'
import type {
  AnalyticsReads,
  FleetOrder,
  HealthRange,
  VitalsView,
} from '../../../core/contract/analytics-views.ts'
import type { NameFilter } from '../../../core/contract/reads.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import { type ActorRecord, contextOf, isDone, isInState } from '../../../core/kernel/actor-record.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import { isoTime } from '../../../lib/text/iso-time.ts'
import type { HealthFleet } from '../../../monitoring/health/health-fleet.ts'
import { type HealthStore, RESOLUTION_MS } from '../../../monitoring/health/health-store.ts'
import { alertView, bucketView } from '../../../monitoring/health/health-views.ts'
import { evaluateHealth } from '../../../monitoring/health/evaluate-health.ts'
import { compareText } from '../../../core/planner/compare-text.ts'

/** Maximum buckets per response: six hours at the finest resolution, or two days by the minute. */
const HISTORY_BUCKETS_MAX = 2_880
const HISTORY_BUCKETS_DEFAULT = 60

export interface AnalyticsReadsOptions {
  readonly leader: Pick<Leader, 'view'>
  readonly fleet: HealthFleet
  readonly store: HealthStore
  readonly clock: Clock
}

export function createAnalyticsReads(options: AnalyticsReadsOptions): AnalyticsReads {
  const { view } = options.leader
  return {
    async nodeHealth(name, range) {
      const record = view.get(nodeAddress(name))
      if (record === undefined) throw notFound('node', name)
      const alerts = alertsByNode(options).get(nodeAddress(name)) ?? []
      const { resolution, fromMs, toMs } = rangeOf(range, options.clock.wallMs())
      const rows = await options.store.history(name, resolution, {
        fromMs,
        toMs,
        limit: HISTORY_BUCKETS_MAX,
      })
      return {
        ...vitalsView(options, record, alerts),
        history: { resolution, from: isoTime(fromMs), to: isoTime(toMs), buckets: rows.map(bucketView) },
        alerts: alerts.map(one => alertView(view, one)),
      }
    },
    fleetHealth(page, order, keep) {
      const alerts = alertsByNode(options)
      const items = livingNodes(options, keep).map(record =>
        vitalsView(options, record, alerts.get(record.address) ?? []),
      )
      const keyOf = (vitals: VitalsView): string => orderKey(vitals, order)
      const newestFirst = order !== 'name'
      return pageOf({ items: sorted(items, keyOf, newestFirst), keyOf, view: one => one, newestFirst }, page)
    },
    versions(page, keep) {
      const shares = tally(livingNodes(options, keep), record => [contextOf(record).version])
      const items = shares.map(({ key: [version = ''], nodes, live }) => ({ version, nodes, live }))
      return pageOf({ items, keyOf: share => share.version, view: share => share }, page)
    },
    platforms(page, keep) {
      const shares = tally(livingNodes(options, keep), record => {
        const { kind, provider, virtualization, container } = contextOf(record).platform
        return [kind, provider, virtualization, container].map(fact => fact ?? 'unknown')
      })
      const items = shares.map(({ id, key, nodes, live }) => {
        const [kind = '', provider = '', virtualization = '', container = ''] = key
        return { id, share: { kind, provider, virtualization, container, nodes, live } }
      })
      return pageOf({ items, keyOf: ({ id }) => id, view: ({ share }) => share }, page)
    },
    alerts(page, { state, kind }, keep = () => true) {
      const keyOf = (record: ActorRecord<'alert'>): string =>
        `${numberKey(contextOf(record).raisedSeq)} ${record.address}`
      const items = view
        .list('alert')
        .filter(record => state === undefined || (state === 'raised') === isInState(record, 'raised'))
        .filter(record => kind === undefined || contextOf(record).kind === kind)
        .filter(record => keep(record.address))
      return pageOf(
        { items: sorted(items, keyOf, true), keyOf, view: one => alertView(view, one), newestFirst: true },
        page,
      )
    },
  }
}

/** Returns a node's current vitals. */
function vitalsView(
  { fleet, clock }: AnalyticsReadsOptions,
  record: ActorRecord<'node'>,
  alerts: readonly ActorRecord<'alert'>[],
): VitalsView {
  const { name, version, platform } = contextOf(record)
  const vitals = fleet.vitals(name)
  const nowMs = clock.monotonicMs()
  const at = (monotonicMs: number): string => isoTime(clock.wallMs() - Math.round(nowMs - monotonicMs))
  const { statistics, statisticsAtMs, gossipAtMs, linkAtMs, centralRoundTripMs } = vitals ?? {}
  const lastSeenMs = fleet.lastSeenMs(name)
  const liveness = livenessOf(record)
  const ageMs = statisticsAtMs === undefined ? undefined : nowMs - statisticsAtMs
  const kinds = alerts.map(alert => contextOf(alert).kind)
  const { kind = 'unknown', provider = 'unknown', container = 'unknown' } = platform
  return {
    name,
    ...evaluateHealth({ liveness, statistics, ageMs, alerts: kinds }),
    liveness,
    version: statistics?.version ?? version,
    platform: { kind: kind as VitalsView['platform']['kind'], provider, container },
    ...(lastSeenMs === undefined ? {} : { lastSeenAt: at(lastSeenMs) }),
    ...(gossipAtMs === undefined ? {} : { lastSeenByGossipAt: at(gossipAtMs) }),
    ...(linkAtMs === undefined ? {} : { lastSeenByLinkAt: at(linkAtMs) }),
    ...(centralRoundTripMs === undefined ? {} : { centralRoundTripMs }),
    ...(statistics === undefined ? {} : measuredView(statistics)),
  }
}

type Measured = NonNullable<NonNullable<ReturnType<HealthFleet['vitals']>>['statistics']>

function measuredView(statistics: Measured): Partial<VitalsView> {
  const { peerRoundTripMs, peerLoss, loopLagP99Ms, loopLagMaxMs, load1, cpuShare, ...rest } = statistics
  const { rssBytes, memoryFreeBytes, memoryTotalBytes, uptimeMs, processes } = rest
  return {
    ...(peerRoundTripMs === undefined ? {} : { roundTripMs: peerRoundTripMs }),
    ...(peerLoss === undefined ? {} : { loss: peerLoss }),
    loopLagP99Ms,
    loopLagMaxMs,
    load1,
    cpuShare,
    rssBytes,
    memoryFreeBytes,
    memoryTotalBytes,
    uptimeMs,
    processes,
  }
}

/** Groups raised alerts by subject. */
function alertsByNode({
  leader,
}: AnalyticsReadsOptions): ReadonlyMap<string, readonly ActorRecord<'alert'>[]> {
  const alerts = new Map<string, ActorRecord<'alert'>[]>()
  for (const record of leader.view.list('alert')) {
    if (!isInState(record, 'raised')) continue
    const { subject } = contextOf(record)
    const those = alerts.get(subject)
    if (those === undefined) alerts.set(subject, [record])
    else those.push(record)
  }
  return alerts
}

function livingNodes(
  { leader }: AnalyticsReadsOptions,
  keep: NameFilter = () => true,
): readonly ActorRecord<'node'>[] {
  return leader.view.list('node').filter(record => !isDone(record) && keep(contextOf(record).name))
}

interface Tally {
  readonly id: string
  readonly key: readonly string[]
  nodes: number
  live: number
}

function tally(
  records: readonly ActorRecord<'node'>[],
  keyOf: (record: ActorRecord<'node'>) => readonly string[],
): readonly Tally[] {
  const shares = new Map<string, Tally>()
  for (const record of records) {
    const key = keyOf(record)
    const id = key.join('\u0000')
    const share = shares.get(id) ?? { id, key, nodes: 0, live: 0 }
    shares.set(id, share)
    share.nodes++
    const liveness = livenessOf(record)
    if (liveness === 'alive' || liveness === 'suspect') share.live++
  }
  return sorted([...shares.values()], ({ id }) => id, false)
}

function orderKey(vitals: VitalsView, order: FleetOrder): string {
  if (order === 'name') return vitals.name
  // Nodes that were never seen rank worst, followed by the least recently seen.
  if (order === 'heard') {
    const lastSeenMs = vitals.lastSeenAt === undefined ? 0 : Date.parse(vitals.lastSeenAt)
    return `${numberKey(Number.MAX_SAFE_INTEGER - lastSeenMs)} ${vitals.name}`
  }
  const measured = {
    'round-trip': vitals.roundTripMs ?? vitals.centralRoundTripMs,
    loss: vitals.loss,
    lag: vitals.loopLagP99Ms,
    load: vitals.load1,
    memory: vitals.rssBytes,
  }[order]
  return `${numberKey(measured === undefined ? 0 : Math.round(measured * 1_000) + 1)} ${vitals.name}`
}

function sorted<Item>(items: readonly Item[], keyOf: (item: Item) => string, falling: boolean): Item[] {
  const sign = falling ? -1 : 1
  return items
    .map(item => ({ item, key: keyOf(item) }))
    .sort((a, b) => sign * compareText(a.key, b.key))
    .map(({ item }) => item)
}

function rangeOf({ resolution, fromMs, toMs }: HealthRange, nowMs: number) {
  const lengthMs = RESOLUTION_MS[resolution]
  const until = toMs ?? nowMs
  const from = fromMs ?? until - HISTORY_BUCKETS_DEFAULT * lengthMs
  if (from > until)
    throw new KonorError('KONOR_ENGINE_INVALID', 'invalid time range: `from` must not be later than `to`')
  if ((until - from) / lengthMs > HISTORY_BUCKETS_MAX)
    throw new KonorError(
      'KONOR_ENGINE_INVALID',
      `the time range has more than ${HISTORY_BUCKETS_MAX} buckets of ${resolution}: use a shorter range or a coarser resolution`,
    )
  return { resolution, fromMs: from, toMs: until }
}
