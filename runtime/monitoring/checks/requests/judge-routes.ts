/*
 * Finds a route that worked before a change, and has never worked since. A small route disappears in the failure rate
 * of its process. The nodes are pooled, because each alone has too few requests:
 *
 *     in the day before the change    ten answers, of which at most 10 % failed
 *     with the change                 no success, five failures, and more failures than refusals, over 30 s
 *     without the change              it has not begun to fail too
 */
import {
  type RequestCount,
  type RouteAnswers,
  type RouteReport,
  sumOfRequests,
} from '../../../../actors/domain/request-counts.ts'
import type { Revision } from '../../../../actors/domain/revision.ts'
import { type BrokenRoute, type ChangeAt, ROUTE_DAY_MS } from '../../../../actors/domain/route-counts.ts'

const ANSWERS_BEFORE_MIN = 10
const FAILED_BEFORE_SHARE_MAX = 0.1
const FAILURES_MIN = 5
const SPAN_MS_MIN = 30_000
/** A bake waits for the span of a route's failures until the first one is this old. */
const PENDING_MS_MAX = SPAN_MS_MIN + 10_000

export interface RouteVerdict extends Omit<BrokenRoute, 'state'> {
  /** The failures do not span enough time yet. */
  readonly isPending: boolean
}

/** Returns the revision of the newest success on any node, or 0. */
export function lastSuccessOf(reports: readonly RouteReport[]): Revision {
  return Math.max(0, ...reports.map(({ lastSuccess }) => lastSuccess?.revision ?? 0))
}

/** Judges the reports of all asked nodes about one route. Returns undefined unless it is broken or pending. */
export function judgeRoute(reports: readonly RouteReport[], changeAt: ChangeAt): RouteVerdict | undefined {
  const succeededOn = lastSuccessOf(reports)
  const answers = reports.flatMap(({ since }) => since).filter(({ revision }) => changeAt(revision))
  const [change] = answers
    .flatMap(({ revision, failed }) => (failed > 0 && changeAt(revision)) || [])
    .filter(({ revision }) => revision > succeededOn)
    .sort((a, b) => a.revision - b.revision)
  // An undone change explains every failure until its undo, and excuses no later one.
  const { revertedBy } = change ?? {}
  if (revertedBy !== undefined) return judgeRoute(reports, at => (at < revertedBy ? undefined : changeAt(at)))
  if (reports[0] === undefined || change === undefined || change.isExempt) return undefined
  const [earlier, later] = [
    answers.filter(({ revision }) => revision < change.revision),
    answers.filter(({ revision }) => revision >= change.revision),
  ]
  const recent = reports.filter(one => (one.lastSuccess?.ageMs ?? Infinity) <= change.ageMs + ROUTE_DAY_MS)
  const before = sumOfRequests([...recent.map(one => one.before), ...earlier])
  const since = sumOfRequests(later)
  if (!hasWorked(before) || !hasOnlyFailed(since) || failsWithoutChange(reports, earlier, later))
    return undefined
  const firstAgeMs = Math.max(...later.map(one => one.firstAgeMs))
  const isPending = firstAgeMs - Math.min(...later.map(one => one.lastAgeMs)) < SPAN_MS_MIN
  if (isPending && firstAgeMs > PENDING_MS_MAX) return undefined
  const [{ process, route }, { revision, job }] = [reports[0], change]
  return { process, route, revision, job, succeededOn, before, since, isPending }
}

function hasWorked({ total, failed }: RequestCount): boolean {
  return total >= ANSWERS_BEFORE_MIN && failed <= FAILED_BEFORE_SHARE_MAX * total
}

function hasOnlyFailed({ failed, refused = 0 }: RequestCount): boolean {
  return failed >= FAILURES_MIN && failed > refused
}

/** Whether the route has failed without the change since its last success. One failure before the change is chance. */
function failsWithoutChange(
  reports: readonly RouteReport[],
  earlier: readonly RouteAnswers[],
  later: readonly RouteAnswers[],
): boolean {
  const successAgeMs = Math.min(...reports.map(({ lastSuccess }) => lastSuccess?.ageMs ?? Infinity))
  const changeAgeMs = Math.max(...later.map(one => one.firstAgeMs))
  const failing = earlier.filter(({ failed, lastAgeMs }) => failed > 0 && lastAgeMs <= successAgeMs)
  const isAlongside = successAgeMs > changeAgeMs && failing.some(({ lastAgeMs }) => lastAgeMs <= changeAgeMs)
  return isAlongside || sumOfRequests(failing).failed > 1
}
