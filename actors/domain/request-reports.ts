// What a node reports about its requests when central asks during a bake.

import { DURATION_BUCKETS } from './durations.ts'
import { packedCounts } from './packed-counts.ts'
import {
  ASKED_ROUTES_MAX,
  DURATION_MINUTES_MAX,
  REQUEST_PROCESSES_MAX,
  REQUEST_SLOTS_MAX,
  requestCountShape,
  REQUESTS_PER_SLOT_MAX,
  ROUTE_REVISIONS_MAX,
  ROUTES_MAX,
  withRequestCount,
  WORK_NAMES_MAX,
  WORK_SLOTS_MAX,
} from './request-counts.ts'
import * as wire from './wire.ts'

const slotsShape = wire.list(REQUEST_SLOTS_MAX, withRequestCount({}, REQUESTS_PER_SLOT_MAX))

/** A route of one process name, as central knows it. */
export const routeKeyShape = wire.struct({
  process: wire.shortText,
  route: wire.shortText,
})
export type RouteKey = wire.Of<typeof routeKeyShape>

/** Answers on one revision. Ages count back from the report, so clocks need not agree. */
const routeAnswersShape = withRequestCount({
  revision: wire.revision,
  firstAgeMs: wire.count,
  lastAgeMs: wire.count,
  /** When the route last answered as usual, and its failures after that. */
  worked: wire.optional(wire.struct({ ageMs: wire.count, failedSince: wire.count })),
})
export type RouteAnswers = wire.Of<typeof routeAnswersShape>

const routeSuccessShape = wire.struct({
  revision: wire.revision,
  ageMs: wire.count,
})
export type RouteSuccess = wire.Of<typeof routeSuccessShape>

/** What one node knows about a route. */
const routeReportShape = wire.struct({
  ...routeKeyShape.fields,
  /** The last success that is not in `since`. */
  cleared: wire.optional(routeSuccessShape),
  /** A day of the answers that are not in `since`. */
  before: requestCountShape,
  /** When that day ended. */
  beforeAgeMs: wire.optional(wire.count),
  /** The answers that no successes have cleared yet, oldest first. */
  since: wire.list(ROUTE_REVISIONS_MAX, routeAnswersShape),
})
export type RouteReport = wire.Of<typeof routeReportShape>

/** `recent` and `baseline` have the slots of the same lists of requests. */
const processDurationsShape = wire.struct({
  recent: packedCounts(REQUEST_SLOTS_MAX, DURATION_BUCKETS),
  baseline: packedCounts(REQUEST_SLOTS_MAX, DURATION_BUCKETS),
  /** On a node without the candidate: its last minutes, newest first. The first one is incomplete. */
  minutes: wire.optional(packedCounts(DURATION_MINUTES_MAX, DURATION_BUCKETS)),
})
export type ProcessDurations = wire.Of<typeof processDurationsShape>

/** The requests of all instances of one process name on one node. Both lists have their newest slot first. */
const processRequestsShape = wire.struct({
  process: wire.shortText,
  /**
   * The slots that end now. On a node with the candidate, they have only the candidate's requests, and reach back to
   * its activation. The oldest one may therefore be partial.
   */
  recent: slotsShape,
  /** The slots that end at the candidate's activation. Empty on a node without the candidate. */
  baseline: slotsShape,
  /** Its requests paused and resumed in the half hour before the activation. */
  isBursty: wire.flag,
  /** An instance counts from an access log. Only a node with the candidate reports that. */
  fromLog: wire.flag,
  /** Omitted if the process sends no durations. */
  durations: wire.optional(processDurationsShape),
})
export type ProcessRequests = wire.Of<typeof processRequestsShape>

type NamedWork = { readonly name: string; readonly counts: readonly number[] }

/** The work that a running process has counted under its own names. A standby has none. */
const processWorkShape = wire.mapped(
  wire.struct({
    process: wire.shortText,
    names: wire.withDefault(wire.list(WORK_NAMES_MAX, wire.shortText), []),
    /** Each has its newest slot first, which is incomplete. Trailing zeros are missing. */
    counts: wire.withDefault(packedCounts(WORK_NAMES_MAX, WORK_SLOTS_MAX), []),
  }),
  ({ process, names, counts }) => {
    const all: readonly NamedWork[] = names.map((name, at) => ({ name, counts: counts[at] ?? [] }))
    return { process, names: all } as const
  },
)
export type ProcessWork = wire.Of<typeof processWorkShape>

/** A node's answer about one candidate. It contains no times of day, so clocks need not agree. */
export const nodeRequestsShape = wire.struct({
  /** For how long the node has counted on the candidate. Null if it runs another revision. */
  candidateMs: wire.nullable(wire.count),
  processes: wire.list(REQUEST_PROCESSES_MAX, processRequestsShape),
  work: wire.optional(wire.list(REQUEST_PROCESSES_MAX, processWorkShape)),
  /** The asked routes, and those that the node suspects. */
  routes: wire.optional(wire.list(2 * ASKED_ROUTES_MAX, routeReportShape)),
  /** The routes with the most answers, if central asked for them. */
  history: wire.optional(wire.list(ROUTES_MAX, routeReportShape)),
})
export type NodeRequests = wire.Of<typeof nodeRequestsShape>

/** Central asks for a route once some node suspects it, because successes on other nodes clear it. */
export const askedRouteShape = wire.struct({
  ...routeKeyShape.fields,
  isBroken: wire.flag,
})
export type AskedRoute = wire.Of<typeof askedRouteShape>
