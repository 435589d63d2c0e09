import type { AlertView, HealthBucketView, RangeView } from '../../core/contract/analytics-views.ts'
import { type ActorRecord, contextOf, isInState } from '../../core/kernel/actor-record.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import { groupNamed } from '../../core/leader/state-queries.ts'
import { alertedFailure, failureSummary } from '../../core/leader/suspected-change.ts'
import { isoTime } from '../../lib/text/iso-time.ts'
import type { HealthMeasures, HealthRow } from './health-store.ts'

/** Scale factors between stored units and view units. The store holds only integers. */
const US_PER_MS = 1_000
const PER_MILLE = 1_000
const LAG_UNITS_PER_MS = 10
const LOAD_UNITS_PER_LOAD = 100
const BYTES_PER_KIB = 1_024

/** Aggregates of one measure over a time bucket, in stored units. `undefined` means not measured. */
interface StoredRange {
  readonly count: number | undefined
  readonly sum: number | undefined
  readonly max: number | undefined
  readonly min?: number | undefined
}

/** Converts a stored row to API units, and omits measures that have no samples. */
export function bucketView({ atMs, measures }: HealthRow): HealthBucketView {
  const { heard = 0, suspicions = 0, probes = 0, probesLost = 0, statistics = 0 } = measures
  const { rssMaxKib, memoryFreeMinKib, cpuSumPm } = measures
  const { peer, central, loss, lag, load } = storedRanges(measures)
  const roundTripMs = rangeView(peer, US_PER_MS)
  const centralRoundTripMs = rangeView(central, US_PER_MS)
  const lossShare = rangeView(loss, PER_MILLE)
  const loopLagMs = rangeView(lag, LAG_UNITS_PER_MS)
  const load1 = rangeView(load, LOAD_UNITS_PER_LOAD)
  return {
    at: isoTime(atMs),
    heard,
    suspicions,
    probes,
    probesLost,
    ...(roundTripMs && { roundTripMs }),
    ...(centralRoundTripMs && { centralRoundTripMs }),
    ...(lossShare && { loss: lossShare }),
    ...(loopLagMs && { loopLagMs }),
    ...(load1 && { load1 }),
    ...(statistics === 0 || cpuSumPm === undefined ? {} : { cpuShare: cpuSumPm / statistics / PER_MILLE }),
    ...(rssMaxKib === undefined ? {} : { rssBytes: rssMaxKib * BYTES_PER_KIB }),
    ...(memoryFreeMinKib === undefined ? {} : { memoryFreeBytes: memoryFreeMinKib * BYTES_PER_KIB }),
  }
}

export function alertView(view: StateView, record: ActorRecord<'alert'>): AlertView {
  const alert = contextOf(record)
  const { id, kind, subject, severity, summary, evidence, clearedAtMs, reason, pending } = alert
  return {
    id,
    kind,
    subject,
    severity,
    state: isInState(record, 'raised') ? 'raised' : 'cleared',
    summary,
    evidence,
    ...withoutUndoneJob(view, record),
    raisedAt: isoTime(alert.raisedAtMs),
    ...(clearedAtMs === null ? {} : { clearedAt: isoTime(clearedAtMs) }),
    ...(reason === null ? {} : { reason }),
    deliveries: { waiting: pending.length, delivered: alert.delivered, undelivered: alert.undelivered },
  }
}

/** An alert's stored text is fixed, and would keep advising an undo that has been done. */
function withoutUndoneJob(view: StateView, record: ActorRecord<'alert'>): Partial<AlertView> {
  const { kind, subject, raisedAtMs, raisedAgain } = contextOf(record)
  if (kind !== 'failing-group' || !isInState(record, 'raised')) return {}
  const group = groupNamed(view, subject.slice('group/'.length))
  const failure = group && alertedFailure(view, group)
  if (failure?.undoneIn === undefined) return {}
  const summary = failureSummary(failure, raisedAgain?.atMs ?? raisedAtMs)
  return { summary, evidence: failure as unknown as AlertView['evidence'] }
}

/** Lag and load have no count column. Every heartbeat with statistics carries one sample of each. */
function storedRanges(row: HealthMeasures) {
  return {
    peer: { count: row.peerCount, sum: row.peerSumUs, max: row.peerMaxUs, min: row.peerMinUs },
    central: { count: row.centralCount, sum: row.centralSumUs, max: row.centralMaxUs },
    loss: { count: row.lossCount, sum: row.lossSumPm, max: row.lossMaxPm },
    lag: { count: row.statistics, sum: row.lagSum, max: row.lagMax },
    load: { count: row.statistics, sum: row.loadSum, max: row.loadMax },
  } satisfies Record<string, StoredRange>
}

function rangeView({ count, sum, max, min }: StoredRange, scale: number): RangeView | undefined {
  if (count === undefined || count === 0 || sum === undefined || max === undefined) return undefined
  return { mean: sum / count / scale, max: max / scale, ...(min === undefined ? {} : { min: min / scale }) }
}
