/*
 * Finds a process whose successes got slow. An answer is slow above twice the median before the change, and above
 * 100 ms. Slow answers are then compared like failures, but need a larger rise that lasts longer.
 *
 * The limit comes from the wave's own past. If the other nodes were faster then, theirs is lower by the same factor.
 * Otherwise, a slow dependency would show only on a host that is always slow.
 *
 * A process whose median still falls may be warming up, so it gets more time.
 */
import {
  answerTimeText,
  bucketEndMs,
  bucketOf,
  countFrom,
  type Durations,
  medianMsOf,
  sumOfDurations,
} from '../../../../actors/domain/durations.ts'
import {
  DURATION_MINUTES_MAX,
  failureRateOf,
  REQUEST_SLOT_MS,
  REQUEST_SLOTS_MAX,
  type RequestComparison,
  type RequestCount,
} from '../../../../actors/domain/request-counts.ts'
import type { NodeRequests, ProcessDurations } from '../../../../actors/domain/request-reports.ts'
import { isEnoughToJudge } from '../../../../actors/domain/traffic.ts'
import { provenWindows } from './failure-rates.ts'
import {
  evidenceOf,
  isWorseThan,
  judgedWindow,
  last,
  MINUTE,
  type ProcessEvidence,
  referencesOf,
  SUSPICION,
} from './process-evidence.ts'
import { type Symptom, SYMPTOM_LASTS_MS } from './symptom.ts'

const SLOW_FACTOR = 2
const SLOW_MS_MIN = 100
/** By how much the share of slow answers must exceed each reference. */
const SHARE_MARGIN = 0.2

/** The median falls if its newest minute is below this share of the oldest one that agents retain. */
const FALLING_SHARE = 0.9
/** Slow answers stop nothing once the other nodes' earlier minutes are gone, so a warm-up must end before that. */
const WARM_UP_MS_MAX = (DURATION_MINUTES_MAX - 5) * 60_000

/** The other nodes' minutes that overlap with the wave's baseline. */
const BEFORE_MINUTES = 4

type Nodes = readonly NodeRequests[]
type List = keyof ProcessDurations

/** @param warmUpMs For how long after the change a falling median defers a rollback. */
export function slownessOf(
  name: string,
  changed: Nodes,
  unchanged: Nodes,
  warmUpMs: number,
): Symptom | undefined {
  const before = usableMedianMs(pooled(changed, 'baseline', name))
  const usualMs = before ?? usableMedianMs(pooled(unchanged, 'recent', name))
  if (usualMs === undefined) return undefined
  const limit = bucketOf(Math.max(SLOW_MS_MIN, SLOW_FACTOR * usualMs))
  const own = withSlowAsFailed(changed, name, limit)
  // This is the usual case, and needs none of the other nodes' slots.
  if (own.every(({ processes }) => processes.every(one => one.recent.every(slot => slot.failed === 0))))
    return undefined
  const ageMs = Math.max(...changed.map(({ candidateMs }) => candidateMs ?? 0))
  const ageMinutes = Math.ceil(ageMs / 60_000)
  const othersBefore = usableMedianMs(
    pooled(unchanged, 'minutes', name, ageMinutes + BEFORE_MINUTES, ageMinutes),
  )
  const othersLimit = Math.min(
    limit,
    bucketOf((bucketEndMs(limit - 0.5) * (othersBefore ?? usualMs)) / usualMs),
  )
  const process = evidenceOf(name, own, withSlowAsFailed(unchanged, name, othersLimit))
  const judged = judgedWindow(process)
  if (!isSlower(process, judged)) return undefined
  const proven = provenWindows(process, SYMPTOM_LASTS_MS / REQUEST_SLOT_MS).find(one =>
    isSlower(process, one),
  )
  const window = Math.min(proven ?? judged, process.recent.length)
  const [now, others] = [changed, unchanged].map(nodes => medianMsOf(pooled(nodes, 'recent', name, window)))
  const limitMs = bucketEndMs(limit)
  const numbers =
    now !== undefined && now > limitMs
      ? mediansText(before, now, others)
      : sharesText(process, window, limitMs)
  return {
    text: `${name} got slower with the change: ${numbers}`,
    isProven: proven !== undefined,
    isEasing: ageMs < Math.min(warmUpMs, WARM_UP_MS_MAX) && isMedianFalling(name, changed),
    mayStop:
      before !== undefined && ageMinutes < DURATION_MINUTES_MAX && referencesOf(process, window).length === 2,
  }
}

/** Returns the medians of the newest slot, of one process name or of all. */
export function latestMedians(
  changed: Nodes,
  unchanged: Nodes,
  name?: string,
): Pick<RequestComparison, 'medianMs'> {
  const sides = Object.entries({ changed, unchanged }).flatMap(([side, nodes]) => {
    const medianMs = medianMsOf(pooled(nodes, 'recent', name, 1))
    return medianMs === undefined ? [] : [[side, Math.ceil(medianMs)] as const]
  })
  return sides.length === 0 ? {} : { medianMs: Object.fromEntries(sides) }
}

function isMedianFalling(name: string, changed: Nodes): boolean {
  const newest = medianMsOf(pooled(changed, 'recent', name, MINUTE))
  const oldest = medianMsOf(pooled(changed, 'recent', name, REQUEST_SLOTS_MAX, REQUEST_SLOTS_MAX - MINUTE))
  return newest !== undefined && oldest !== undefined && newest < FALLING_SHARE * oldest
}

function isSlower(process: ProcessEvidence, window: number): boolean {
  const [own, references] = [last(process.recent, window), referencesOf(process, window)]
  return (
    references.length > 0 &&
    isWorseThan(references, own, SUSPICION) &&
    references.every(one => failureRateOf(own) > failureRateOf(one) + SHARE_MARGIN)
  )
}

function pooled(nodes: Nodes, list: List, name: string | undefined, end = Infinity, start = 0): Durations {
  const named = nodes.flatMap(({ processes }) =>
    processes.filter(one => name === undefined || one.process === name),
  )
  return sumOfDurations(named.flatMap(({ durations }) => durations?.[list]?.slice(start, end) ?? []))
}

function usableMedianMs(durations: Durations): number | undefined {
  return !isEnoughToJudge(countFrom(durations)) ? undefined : medianMsOf(durations)
}

function withSlowAsFailed(nodes: Nodes, name: string, limit: number): Nodes {
  const countOf = (slot: Durations): RequestCount => ({
    total: countFrom(slot),
    failed: countFrom(slot, limit + 1),
  })
  return nodes.map(({ candidateMs, processes }) => ({
    candidateMs,
    processes: processes.flatMap(({ process, durations }) =>
      process === name && durations
        ? { process, recent: durations.recent.map(countOf), baseline: durations.baseline.map(countOf) }
        : [],
    ),
  }))
}

function mediansText(beforeMs: number | undefined, nowMs: number, othersMs: number | undefined): string {
  const change = beforeMs === undefined ? 'is' : `rose from ${answerTimeText(beforeMs)} to`
  const against = othersMs === undefined ? '' : `, against ${answerTimeText(othersMs)} on the other nodes`
  return `the median ${change} ${answerTimeText(nowMs)}${against}`
}

/** A median hides a slow minority. */
function sharesText({ recent, usual, controls }: ProcessEvidence, window: number, limitMs: number): string {
  const percent = (count: RequestCount): string => `${Math.round(100 * failureRateOf(count))}%`
  const [own, others] = [last(recent, window), last(controls, window)]
  const references = [
    usual && `${percent(usual)} before`,
    others.total > 0 && `${percent(others)} on the other nodes`,
  ]
  return `${percent(own)} of ${own.total} answers took over ${answerTimeText(limitMs)}, against ${references.filter(Boolean).join(' and ')}`
}
