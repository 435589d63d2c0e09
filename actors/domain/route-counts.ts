// Limits and verdicts for single routes. A route is broken if it worked before a change, and has kept failing or
// refusing since.

import { type RequestCount, successesOf, sumOfRequests } from './request-counts.ts'
import type { RouteKey, RouteReport } from './request-reports.ts'
import type { Revision } from './revision.ts'

/** The time in which a route must have worked before a change, and for which the change is watched. */
export const ROUTE_DAY_MS = 86_400_000
/** A route is judged only if it had this many answers before a change. */
export const ROUTE_ANSWERS_MIN = 10
export const ROUTE_FAILURES_MIN = 5
/** A broken form may still show a validation error with status 200. One more success clears a change. */
export const STRAY_SUCCESSES_MAX = 2

/** Maximum number of segments that the path of a route retains. */
export const PATH_SEGMENTS_MAX = 5

const WORD = /^(?:[A-Za-z][A-Za-z_.-]{0,31}|v\d{1,2})$/
const METHODS = new Set(['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS'])

export interface BrokenRoute extends RouteKey {
  /** The last change before the first failure, and its job. */
  readonly revision: Revision
  readonly job: string
  /** The last revision on which it worked. A later change before `revision` may be the cause too. */
  readonly succeededOn: Revision
  readonly before: RequestCount
  /** The answers with the change, until the route was found. */
  readonly since: RequestCount
  /** The verdict needs the history of agents that are gone, so a deploy may be the cause. It stalls no soak. */
  readonly isAfterDeploy?: true
  /** It refuses, but no success without the change followed, so its resource may be gone. It stops nothing. */
  readonly isUncompared?: true
  /** Only the job's page still lists a route that has `ended`. One that is `blocking` also stalls soaks. */
  readonly state: 'open' | 'blocking' | 'ended'
}

/** A change of a group's values. */
export interface RouteChange {
  readonly revision: Revision
  readonly job: string
  /** The time since its commit. It is 0 for a candidate. */
  readonly ageMs: number
  /** Its failures are intended, or it was undone, or it is too old. */
  readonly isExempt: boolean
  /** The revision that undid it. */
  readonly revertedBy?: Revision | undefined
}

/** Returns the last change up to a revision, or undefined if that revision was rolled back or is no longer retained. */
export type ChangeAt = (revision: Revision) => RouteChange | undefined

/** A few successes and a few refusals do not show how a route usually answers, so the rarer kind is left out. */
export function historySize(count: RequestCount): number {
  return count.total - Math.min(successesOf(count), count.refused ?? 0)
}

export function mostlyFails({ total, failed }: RequestCount): boolean {
  return failed > total - failed
}

/** Whether refusals, and not failures alone, broke the route. */
export function isRefusedRoute({ since }: Pick<BrokenRoute, 'since'>): boolean {
  return !mostlyFails(since)
}

/** Whether a route mostly succeeded on one node, and mostly refuses on a later revision. A scanner's never does. */
export function hasBegunToRefuse({ before, cleared, since }: Omit<RouteReport, 'process'>): boolean {
  const onset = since.find(
    one => one.revision > (cleared?.revision ?? 0) && (one.refused ?? 0) > Math.max(1, successesOf(one)),
  )
  if (onset === undefined || (cleared?.ageMs ?? 0) > 2 * ROUTE_DAY_MS) return false
  const earlier = sumOfRequests([before, ...since.filter(one => one.revision < onset.revision)])
  return successesOf(earlier) > (earlier.refused ?? 0)
}

/** Returns a route's answers, without the revisions on which it mostly fails. */
export function workingAnswers({ before, since }: Pick<RouteReport, 'before' | 'since'>): RequestCount {
  return sumOfRequests([before, ...since.filter(one => !mostlyFails(one))])
}

/**
 * Returns the newest revision that the answers from it onward show to work, or 0. That takes three successes, or five
 * answers that did not fail, on consecutive revisions that do not mostly fail. Each revision has one item.
 */
export function provenRevision(
  answers: readonly (RequestCount & { readonly revision: Revision })[],
): Revision {
  let [successes, others] = [0, 0]
  for (const one of answers.toSorted((a, b) => b.revision - a.revision)) {
    successes += successesOf(one)
    others = mostlyFails(one) ? 0 : others + one.total - one.failed
    if (successes > STRAY_SUCCESSES_MAX || others >= ROUTE_FAILURES_MIN) return one.revision
  }
  return 0
}

/** A client chooses the method, so an unknown one is not repeated. */
export function methodOf(method = ''): string {
  return METHODS.has(method) ? method : 'OTHER'
}

/** Keeps a word, or a version such as `v2`. Any other segment may be an ID or a template's parameter. */
export function maskedSegment(segment: string): string {
  return WORD.test(segment) ? segment : '*'
}

/** A process name has no line break. */
export function routeId({ process, route }: RouteKey): string {
  return `${process}\n${route}`
}
