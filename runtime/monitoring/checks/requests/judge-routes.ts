/*
 * Finds a route that worked before a change, and has kept failing since. A small route disappears in the failure rate
 * of its process. The nodes are pooled, because each alone has too few requests:
 *
 *     in the day before the change    ten answers, of which at most 10 % failed
 *     with the change                 five failures that outnumber its other answers, at most two successes, over 30 s
 *     without the change              it has not begun to fail too
 */
import { type RequestCount, successesOf, sumOfRequests } from '../../../../actors/domain/request-counts.ts'
import type { RouteAnswers, RouteReport } from '../../../../actors/domain/request-reports.ts'
import type { Revision } from '../../../../actors/domain/revision.ts'
import {
  type BrokenRoute,
  type ChangeAt,
  historySize,
  mostlyFails,
  provenRevision,
  ROUTE_ANSWERS_MIN,
  ROUTE_DAY_MS,
  ROUTE_FAILURES_MIN,
  type RouteChange,
  STRAY_SUCCESSES_MAX,
} from '../../../../actors/domain/route-counts.ts'
import { beforeAgeOf, byRevision, clearedOf, failuresSince, workedAgeOf } from './pool-routes.ts'

const FAILED_BEFORE_SHARE_MAX = 0.1
const SPAN_MS_MIN = 30_000
/** A bake waits for the span of a route's failures until the first one is this old. */
const PENDING_MS_MAX = SPAN_MS_MIN + 10_000

export interface RouteVerdict extends Omit<BrokenRoute, 'state'> {
  /** The failures do not span enough time yet. */
  readonly isPending: boolean
}

/** Returns the newest revision on which the route is known to work, or 0. A candidate proves only itself. */
export function workingRevision(reports: readonly RouteReport[], changeAt: ChangeAt): Revision {
  const pooled = byRevision(reports.flatMap(({ since }) => since)).filter(one => changeAt(one.revision))
  const isCandidate = ({ revision }: RouteAnswers): boolean => changeAt(revision)?.ageMs === 0
  return Math.max(
    clearedOf(reports)?.revision ?? 0,
    provenRevision(pooled.filter(isCandidate)),
    provenRevision(pooled.filter(one => !isCandidate(one))),
  )
}

/**
 * Judges the reports of all asked nodes about one route. Returns undefined unless it is broken or pending.
 * `remembered` has the answers that those nodes lack, and a history that may overlap with theirs.
 */
export function judgeRoute(
  live: readonly RouteReport[],
  changeAt: ChangeAt,
  remembered?: RouteReport,
): RouteVerdict | undefined {
  const reports = remembered ? [...live, remembered] : live
  const succeededOn = workingRevision(reports, changeAt)
  const answers = reports.flatMap(({ since }) => since).filter(({ revision }) => changeAt(revision))
  const change = byRevision(answers)
    .flatMap(one => (mostlyFails(one) && changeAt(one.revision)) || [])
    .find(({ revision }) => revision > succeededOn)
  // An undone change explains every failure until its undo, and excuses no later one.
  const { revertedBy } = change ?? {}
  if (revertedBy !== undefined)
    return judgeRoute(live, at => (at < revertedBy ? undefined : changeAt(at)), remembered)
  if (reports[0] === undefined || change === undefined || change.isExempt) return undefined
  const [earlier, later] = [
    answers.filter(({ revision }) => revision < change.revision),
    answers.filter(({ revision }) => revision >= change.revision),
  ]
  const isOver = (one: RouteAnswers): boolean =>
    !changeAt(one.revision) || (one.revision < succeededOn && one.failed >= ROUTE_FAILURES_MIN)
  const own = historyOf(live, change, isOver)
  const before =
    remembered && historySize(own) < ROUTE_ANSWERS_MIN
      ? historyOf([{ ...remembered, since: [] }], change, isOver)
      : own
  const since = sumOfRequests(later)
  if (!hasWorked(before) || !keepsFailing(since) || failsWithoutChange(reports, earlier, later))
    return undefined
  const firstAgeMs = Math.max(...later.map(one => one.firstAgeMs))
  const isPending = firstAgeMs - Math.min(...later.map(one => one.lastAgeMs)) < SPAN_MS_MIN
  if (isPending && firstAgeMs > PENDING_MS_MAX) return undefined
  const [{ process, route }, { revision, job }] = [reports[0], change]
  return { process, route, revision, job, succeededOn, before, since, isPending }
}

/** Returns the answers of the day before a change. An outage that is over must not leave the route unprotected. */
function historyOf(
  reports: readonly RouteReport[],
  change: RouteChange,
  isOver: (answers: RouteAnswers) => boolean,
): RequestCount {
  const ageMsMax = change.ageMs + ROUTE_DAY_MS
  const earlier = reports
    .flatMap(({ since }) => since)
    .filter(one => one.revision < change.revision && one.lastAgeMs <= ageMsMax)
  return sumOfRequests([
    ...reports.filter(one => beforeAgeOf(one) <= ageMsMax).map(one => one.before),
    ...byRevision(earlier).filter(one => !mostlyFails(one) || !isOver(one)),
  ])
}

function hasWorked(count: RequestCount): boolean {
  return historySize(count) >= ROUTE_ANSWERS_MIN && count.failed <= FAILED_BEFORE_SHARE_MAX * count.total
}

function keepsFailing(count: RequestCount): boolean {
  return count.failed >= ROUTE_FAILURES_MIN && mostlyFails(count) && successesOf(count) <= STRAY_SUCCESSES_MAX
}

/** Whether the route has failed without the change since it last worked. One failure before the change is chance. */
function failsWithoutChange(
  reports: readonly RouteReport[],
  earlier: readonly RouteAnswers[],
  later: readonly RouteAnswers[],
): boolean {
  const workedAgeMs = Math.min(clearedOf(reports)?.ageMs ?? Infinity, workedAgeOf(earlier))
  const changeAgeMs = Math.max(...later.map(one => one.firstAgeMs))
  const isAlongside = workedAgeMs > changeAgeMs && failuresSince(earlier, changeAgeMs) > 0
  return isAlongside || failuresSince(earlier, workedAgeMs) > 1
}
