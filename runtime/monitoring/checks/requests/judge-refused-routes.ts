/*
 * Finds a route whose successes have turned into refusals since a change, as with a wrong path or access rule. The
 * rules of `judge-routes.ts` apply, with each refusal as a failure. Healthy routes refuse too, so more must hold:
 *
 *     in the day before the change    ten successes, which outnumber the refusals, also on the nodes that now refuse
 *     with the change                 ten refusals, and one more for each percent of earlier refusals
 *     without the change              a success after the first refusal. Otherwise, the verdict `isUncompared`
 */
import {
  type RequestCount,
  ROUTE_REVISIONS_MAX,
  successesOf,
  sumOfRequests,
} from '../../../../actors/domain/request-counts.ts'
import type { RouteAnswers, RouteReport } from '../../../../actors/domain/request-reports.ts'
import { type ChangeAt, isRefusedRoute, ROUTE_ANSWERS_MIN } from '../../../../actors/domain/route-counts.ts'
import type { Revision } from '../../../../actors/domain/revision.ts'
import { judgeRoute, type RouteVerdict } from './judge-routes.ts'
import { beforeAgeOf, clearedOf, workedAgeOf } from './pool-routes.ts'

const REFUSALS_MIN = 10
const SHARED_REFUSALS_MIN = 3

/** Returns the report as if its open refusals were failures. */
export function withRefusalsFailed(report: RouteReport): RouteReport {
  const since = report.since.map(answers => {
    const { refused = 0, worked: _, ...rest } = answers
    // An agent takes a refusal for a usual answer, once refusals outnumber successes.
    return refused === 0 ? answers : { ...rest, failed: rest.failed + refused }
  })
  return { ...report, since }
}

/** Judges the reports of all asked nodes about one route. Returns undefined unless it is broken or pending. */
export function judgeRefusedRoute(
  live: readonly RouteReport[],
  changeAt: ChangeAt,
): RouteVerdict | undefined {
  const converted = live.map(withRefusalsFailed)
  const verdict = judgeRoute(converted, changeAt)
  if (verdict === undefined) return undefined
  const isLater = ({ revision }: RouteAnswers): boolean =>
    revision >= verdict.revision && changeAt(revision) !== undefined
  const later = live.flatMap(one => one.since).filter(isLater)
  const [{ before }, since] = [verdict, sumOfRequests(later)]
  const changed = live.filter(one => one.since.some(isLater))
  // A client with an old password may always reach the same node.
  const own = sumOfRequests(changed.flatMap(one => [one.before, ...one.since.filter(old => !isLater(old))]))
  const usualShare = Math.max(refusedShareOf(before), refusedShareOf(own))
  const hasSucceeded = successesOf(before) >= ROUTE_ANSWERS_MIN && usualShare < 0.5
  const isEnough = since.total - successesOf(since) >= REFUSALS_MIN + 100 * usualShare
  if (!hasSucceeded || !isEnough || !isRefusedRoute({ since }) || changed.some(hasLostOnset)) return undefined
  const earlier = converted.flatMap(one => one.since).filter(one => one.revision < verdict.revision)
  const workedAgeMs = Math.min(clearedOf(live)?.ageMs ?? Infinity, workedAgeOf(earlier))
  const isCompared = workedAgeMs < Math.max(...later.map(one => one.firstAgeMs))
  return { ...verdict, since, ...(!isCompared && { isUncompared: true }) }
}

/** Whether a node that has only run working revisions refuses the route for longer than chance explains. */
export function refusesWithoutChange(live: readonly RouteReport[], succeedsOn: Revision): boolean {
  return live.some(
    ({ before, since }) =>
      since.every(one => one.revision <= succeedsOn) &&
      (sumOfRequests(since).refused ?? 0) >= SHARED_REFUSALS_MIN + 20 * refusedShareOf(before),
  )
}

function refusedShareOf({ total, refused = 0 }: RequestCount): number {
  return refused / Math.max(1, total)
}

/** A node lists few revisions. Once it has moved the first refusals into its history, their change is unknown. */
function hasLostOnset(report: RouteReport): boolean {
  return report.since.length === ROUTE_REVISIONS_MAX && beforeAgeOf(report) < (report.cleared?.ageMs ?? 0)
}
