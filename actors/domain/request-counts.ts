// The request counts that agents keep, and by which central judges a wave.

import type { Durations } from './durations.ts'
import type { Revision } from './revision.ts'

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

export interface RequestCount {
  readonly total: number
  /** At most `total`. */
  readonly failed: number
  /** The answers that neither succeeded nor failed, such as status 401. Older SDKs count them as successes. */
  readonly refused?: number
}

/** The requests of a flagged process name before the change `onset`. */
export interface FlagBaseline {
  readonly process: string
  readonly onset: Revision
  readonly count: RequestCount
}

/** A process names a route by one of these fields. Both together are a template below a prefix. */
export interface RouteName {
  /** A template such as `POST /carts/:id`, or a name that the program gave. It may leave the node. */
  readonly route?: string
  /** A path that may contain an ID or a token. Only its hash leaves the node. */
  readonly path?: string
}

export type RouteCount = RouteName & RequestCount

/** A route of one process name, as central knows it. */
export interface RouteKey {
  readonly process: string
  readonly route: string
}

/** Answers on one revision. Ages count back from the report, so clocks need not agree. */
export interface RouteAnswers extends RequestCount {
  readonly revision: Revision
  readonly firstAgeMs: number
  readonly lastAgeMs: number
  /** When the route last answered as usual, and its failures after that. Older agents omit it. */
  readonly worked?: { readonly ageMs: number; readonly failedSince: number }
}

export interface RouteSuccess {
  readonly revision: Revision
  readonly ageMs: number
}

/** What one node knows about a route. */
export interface RouteReport extends RouteKey {
  readonly lastSuccess?: RouteSuccess
  /** The last success that is not in `since`. Older agents omit it, because one success clears a revision for them. */
  readonly cleared?: RouteSuccess
  /** A day of the answers that are not in `since`. */
  readonly before: RequestCount
  /** When that day ended. For older agents, it ends with the last success. */
  readonly beforeAgeMs?: number
  /** The answers that no successes have cleared yet, oldest first. */
  readonly since: readonly RouteAnswers[]
}

export interface RevisionCount extends RequestCount {
  readonly revision: Revision
  /** Work that a program counts under its own name appears only here, and not in `total`. */
  readonly routes?: readonly RouteCount[]
  /** The durations of the successes in `total`, as far as they are known. */
  readonly durations?: Durations
}

/** The answer to the socket's `count` event: an instance's requests since its last answer. */
export interface CountedRequests {
  readonly counts: readonly RevisionCount[]
  /** The instance counts for another program, and cannot reach it. That program may be starting. */
  readonly unreachable?: true
  /** The instance counts for another program, and did not ask it this time. A later answer has these requests. */
  readonly deferred?: true
  /** The counts come from an access log, which a change may turn off. */
  readonly fromLog?: true
  /** That log has been unreadable for longer than a rotation takes. */
  readonly unreadable?: true
  /** Over a tenth of its recent requests have lines that cannot be read. */
  readonly unreadLines?: true
}

/** The requests of all instances of one process name on one node. Both lists have their newest slot first. */
export interface ProcessRequests {
  readonly process: string
  /**
   * The slots that end now. On a node with the candidate, they have only the candidate's requests, and reach back to
   * its activation. The oldest one may therefore be partial.
   */
  readonly recent: readonly RequestCount[]
  /** The slots that end at the candidate's activation. Empty on a node without the candidate. */
  readonly baseline: readonly RequestCount[]
  /** Its requests paused and resumed in the half hour before the activation. Older agents omit it. */
  readonly isBursty?: true
  /** An instance counts from an access log. Only a node with the candidate reports that. */
  readonly fromLog?: true
  /** Omitted if the process sends no durations, and by agents up to release 0.7.0. */
  readonly durations?: ProcessDurations
}

/** `recent` and `baseline` have the slots of the same lists of requests. */
export interface ProcessDurations extends Readonly<Record<'recent' | 'baseline', readonly Durations[]>> {
  /** On a node without the candidate: its last minutes, newest first. The first one is incomplete. */
  readonly minutes?: readonly Durations[]
}

/** The work that a running process has counted under its own names. A standby has none. */
export interface ProcessWork {
  readonly process: string
  /** Each has its newest slot first, which is incomplete. Trailing zeros are missing. */
  readonly names: readonly { readonly name: string; readonly counts: readonly number[] }[]
}

/** A node's answer about one candidate. It contains no times of day, so clocks need not agree. */
export interface NodeRequests {
  /** For how long the node has counted on the candidate. Null if it runs another revision. */
  readonly candidateMs: number | null
  readonly processes: readonly ProcessRequests[]
  /** Agents up to release 0.7.0 omit it. */
  readonly work?: readonly ProcessWork[]
  /** The asked routes, and those that the node suspects. Older agents have none. */
  readonly routes?: readonly RouteReport[]
  /** The routes with the most answers, if central asked for them. */
  readonly history?: readonly RouteReport[]
}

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
