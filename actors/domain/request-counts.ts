// The request counts that agents keep, and by which central judges a wave.

import { DURATION_BUCKETS } from './durations.ts'
import * as wire from './wire.ts'

/** The length of one slot of a process's history. */
export const REQUEST_SLOT_MS = 5_000
/** Maximum number of slots in a baseline, and in the recent history. Each covers three minutes. */
export const REQUEST_SLOTS_MAX = 36
/** Maximum number of process names whose requests a node counts for one group. */
export const REQUEST_PROCESSES_MAX = 32
/** Maximum number of requests in one slot. Sums over a whole fleet stay exact. */
export const REQUESTS_PER_SLOT_MAX = 2 ** 32 - 1

/** For how many minutes a node keeps its durations. */
export const DURATION_MINUTES_MAX = 30
/** The length of one slot of named work, and the number of slots. They cover a quarter of an hour. */
export const WORK_SLOT_MS = 10_000
export const WORK_SLOTS_MAX = 90
/** Maximum number of names whose work a node counts for one process name. */
export const WORK_NAMES_MAX = 32

/** Maximum number of routes of one process, in one answer to its agent and in the agent's history. */
export const ROUTES_MAX = 256
/** Maximum length of a template, a given name or a path, in UTF-16 code units. */
export const ROUTE_LENGTH_MAX = 200
/** Maximum number of routes that central asks a group's nodes about, and that a node adds as its own suspects. */
export const ASKED_ROUTES_MAX = 32
/** Maximum number of revisions whose answers a node lists for a route. */
export const ROUTE_REVISIONS_MAX = 6

function countFields(totalMax: number) {
  return {
    total: wire.integer(0, totalMax),
    /** At most `total`. */
    failed: wire.count,
    /** The answers that neither succeeded nor failed, such as status 401. Absent if there are none. */
    refused: wire.optional(wire.mapped(wire.count, refused => refused || undefined)),
  }
}

export type RequestCount = wire.Decoded<ReturnType<typeof countFields>>

/** Returns the shape of a `RequestCount` with further fields. */
export function withRequestCount<const F extends wire.Fields>(fields: F, totalMax = Number.MAX_SAFE_INTEGER) {
  return wire.mapped(wire.struct({ ...fields, ...countFields(totalMax) }), decoded =>
    successesOf(decoded as RequestCount) >= 0
      ? decoded
      : wire.mismatch('a count whose "failed" plus "refused" do not exceed its "total"'),
  )
}

export const requestCountShape = withRequestCount({})

/** The requests of a flagged process name before the change `onset`. */
export const flagBaselineShape = wire.struct({
  process: wire.shortText,
  onset: wire.revision,
  count: requestCountShape,
})
export type FlagBaseline = wire.Of<typeof flagBaselineShape>

/** Languages count the length of a text differently, so a longer one is cut instead of refused. */
const routeText = wire.optional(
  wire.mapped(wire.text(Infinity), text => text.slice(0, ROUTE_LENGTH_MAX).toWellFormed() || undefined),
)

/** A process names a route by one of these fields. Both together are a template below a prefix. */
const routeNameFields = {
  /** A template such as `POST /carts/:id`, or a name that the program gave. It may leave the node. */
  route: routeText,
  /** A path that may contain an ID or a token. Only its hash leaves the node. */
  path: routeText,
}
export type RouteName = wire.Decoded<typeof routeNameFields>

const routeCountShape = wire.mapped(withRequestCount(routeNameFields, REQUESTS_PER_SLOT_MAX), count =>
  (count.route ?? count.path) === undefined ? wire.mismatch('a map with "route" or "path"') : count,
)
export type RouteCount = wire.Of<typeof routeCountShape>

const revisionCountShape = withRequestCount(
  {
    revision: wire.count,
    /** Work that a program counts under its own name appears only here, and not in `total`. */
    routes: wire.optional(wire.list(ROUTES_MAX, routeCountShape)),
    /** The durations of the successes in `total`, as far as they are known. */
    durations: wire.optional(wire.list(DURATION_BUCKETS, wire.integer(0, REQUESTS_PER_SLOT_MAX))),
  },
  REQUESTS_PER_SLOT_MAX,
)
export type RevisionCount = wire.Of<typeof revisionCountShape>

/** Maximum number of revisions in one answer to `count`. */
export const COUNTED_REVISIONS_MAX = 8

/** The answer to the socket's `count` event: an instance's requests since its last answer. */
export const countedRequestsShape = wire.struct({
  counts: wire.withDefault(wire.list(COUNTED_REVISIONS_MAX, revisionCountShape), []),
  /** The instance counts for another program, and cannot reach it. That program may be starting. */
  unreachable: wire.flag,
  /** The instance counts for another program, and did not ask it this time. A later answer has these requests. */
  deferred: wire.flag,
  /** The counts come from an access log, which a change may turn off. */
  fromLog: wire.flag,
  /** No flag asked for that log, so the program's own counts take precedence. */
  byDefault: wire.flag,
  /** That log has been unreadable for longer than a rotation takes. */
  unreadable: wire.flag,
  /** Over a tenth of its recent requests have lines that cannot be read. */
  unreadLines: wire.flag,
})
export type CountedRequests = wire.Of<typeof countedRequestsShape>

/** The requests of the nodes that a wave added, and of the nodes without the candidate, over the same time. */
export interface RequestComparison {
  readonly changed: RequestCount
  readonly unchanged: RequestCount
  /** The median duration of the successes on each side that has any. Since fold version 33. */
  readonly medianMs?: { readonly changed?: number; readonly unchanged?: number }
}

export const NO_REQUESTS: RequestCount = { total: 0, failed: 0 }

/** Omits `refused` if it is zero, as the counts that older versions stored do. */
export function requestCountOf(total: number, failed: number, refused: number): RequestCount {
  return refused === 0 ? { total, failed } : { total, failed, refused }
}

export function sumOfRequests(counts: readonly RequestCount[]): RequestCount {
  let [total, failed, refused] = [0, 0, 0]
  for (const one of counts) {
    total += one.total
    failed += one.failed
    refused += one.refused ?? 0
  }
  return requestCountOf(total, failed, refused)
}

export function successesOf({ total, failed, refused = 0 }: RequestCount): number {
  return total - failed - refused
}

export function failureRateOf({ total, failed }: RequestCount): number {
  return total === 0 ? 0 : failed / total
}
