// Limits and verdicts for single routes. A route is broken if it worked before a change, and has only failed since.

import type { RequestCount, RouteKey } from './request-counts.ts'
import type { Revision } from './revision.ts'

/** Maximum number of routes of one process, in one answer to its agent and in the agent's history. */
export const ROUTES_MAX = 256
/** Maximum length of a template, a given name or a path, in UTF-16 code units. */
export const ROUTE_LENGTH_MAX = 200
/** Maximum number of routes that central asks a group's nodes about, and that a node adds as its own suspects. */
export const ASKED_ROUTES_MAX = 32
/** Maximum number of revisions whose answers a node lists for a route. It merges the newest ones. */
export const ROUTE_REVISIONS_MAX = 6
/** The time in which a route must have worked before a change, and for which the change is watched. */
export const ROUTE_DAY_MS = 86_400_000

/** Maximum number of segments that the path of a route retains. */
export const PATH_SEGMENTS_MAX = 5

const WORD = /^(?:[A-Za-z][A-Za-z_.-]{0,31}|v\d{1,2})$/
const METHODS = new Set(['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS'])

/** Central asks for a route once some node suspects it, because a success on any other node clears it. */
export interface AskedRoute extends RouteKey {
  readonly isBroken?: true
}

export interface BrokenRoute extends RouteKey {
  /** The last change before the first failure, and its job. */
  readonly revision: Revision
  readonly job: string
  /** The revision of the last success. A later change before `revision` may be the cause too. */
  readonly succeededOn: Revision
  readonly before: RequestCount
  /** The answers with the change, until the route was found. */
  readonly since: RequestCount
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
