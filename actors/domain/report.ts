import type { Digest } from './canonical/digest.ts'
import type { RequestCount } from './request-counts.ts'
import type { Revision } from './revision.ts'
import type { Traffic } from './traffic.ts'
import type { ProcessOutcome } from './process-outcome.ts'

/**
 * An agent's complete state for one group. The latest report wins. The agent sends it when the link connects and on
 * every change, with a per-agent sequence number. It resends the report until central confirms it, and the fold
 * deduplicates it.
 */
export interface GroupReport {
  readonly group: string
  /** The revision that the agent serves. Null before the first activation. */
  readonly active: Revision | null
  readonly digest: Digest | null
  /** Increases by one with every activation on this node, including a fallback. It orders revisions on a node. */
  readonly activation: number
  /** The node's progress with the newest desired revision. */
  readonly progress: Progress | null
  /** Set if `progress` is a rejection. Agents up to release 0.7.0 omit it. */
  readonly outcomes?: readonly ProcessOutcome[]
  /** Set if the agent fell back to an older generation without central. */
  readonly fallback: { readonly from: Revision; readonly reason: string } | null
  /** Number of processes registered for the group. */
  readonly processes: number
  /** The status of each process that reads the group on this node, unhealthy ones first. Older agents omit it. */
  readonly programs?: readonly ProcessReport[]
  /** The processes outside `spec.processes` that ended cleanly during the bake. `programs` omits them. */
  readonly ended?: readonly string[]
  /** The agent cannot write even a small file. */
  readonly unwritable?: true
  /** `konor run --once` has read the group on this node, and no service ever has. */
  readonly ranOnce?: true
}

/**
 * The state of a process:
 * - `running`: connected, on the revision that it last reported.
 * - `gone`: previously seen or expected, but not connected.
 * - `refused`: rejected the revision that it should run.
 * - `stale`: cannot receive changes, and keeps its startup configuration.
 */
export type ProcessState = 'running' | 'gone' | 'refused' | 'stale'

/**
 * Whether a process counts requests:
 * - `counted`: it has counted some in the last hour.
 * - `idle`: it has counted some, but only earlier.
 * - `uncounted`: it answers polls, and has never counted one on this node, or has lost its access log or metrics.
 * - `unsupported`: it takes no polls.
 */
export const REQUEST_COUNTING = ['counted', 'idle', 'uncounted', 'unsupported'] as const
export type RequestCounting = (typeof REQUEST_COUNTING)[number]

/** `ready`: the process judges the requests of trials itself. `judged` means the same, in release 0.6.0. */
export const CANARY_STATES = ['ready', 'judged'] as const
export type CanaryState = (typeof CANARY_STATES)[number]

/** The limit for `withoutAdmission`. */
export const BINDING_NAME_LENGTH_MAX = 256

/**
 * How the program of `konor run` loads a change:
 * - `restart`: it restarts.
 * - `verified`: it gets a file or a reload, and `--verify` confirms the load.
 * - `unverified`: the same without that confirmation.
 * - `never`: it has only variables, and keeps running.
 */
export const LOAD_MODES = ['restart', 'verified', 'unverified', 'never'] as const
export type LoadMode = (typeof LOAD_MODES)[number]

export const PROCESS_ENDS = ['clean', 'abrupt'] as const
export type ProcessEnd = (typeof PROCESS_ENDS)[number]

/** One process instance, as seen by its agent. */
export interface ProcessReport {
  readonly process: string
  /** Empty for an expected process that has never connected. */
  readonly instance: string
  /** The revision that the process last reported. Null before its first report. */
  readonly revision: Revision | null
  readonly state: ProcessState
  /** When the process entered this state, on the node's wall clock. */
  readonly sinceMs: number
  /** The rejection reason, or the last lines of output before the process exited. */
  readonly said?: string
  /** Set while the process has not yet run the candidate for a whole bake without interruption. */
  readonly baking?: boolean
  /** With `baking`: the process finished a bake of the candidate before it restarted. */
  readonly baked?: true
  /** The process lacks only uptime, so other nodes can finish the bake for it. Without `baking`, it needs no bake. */
  readonly young?: true
  /** With `baking`, in a group that lists no processes: it stopped cleanly, and did not return soon. */
  readonly stopped?: true
  /** The group has `spec.processes`, which omits this process. */
  readonly unlisted?: true
  /** How often the process restarted on the candidate. Absent means 0. */
  readonly restarts?: number
  /** How often the process crashed on the candidate. Absent means 0. */
  readonly crashes?: number
  /** Set while the instance reports that it is unhealthy. `said` has the reason, and `state` does not change. */
  readonly unhealthy?: true
  /**
   * How often this process name crashed on the node since the agent started, on any revision. Every instance of the
   * name has the same count. Absent means 0.
   */
  readonly exits?: number
  /** The process crashed three times in close succession, and has not stayed up since. */
  readonly looping?: true
  /** The process is baking or served requests, and no longer answers its agent. Only `watchRequests` detects that. */
  readonly hung?: true
  /** Set in a group with `watchRequests`. Every instance of the name has the same value. Older agents omit it. */
  readonly requests?: RequestCounting
  /** With `idle`: when it last counted a request, by the agent's clock. Agents up to release 0.7.0 omit it. */
  readonly idleSinceMs?: number
  /** Set once it has counted a request. Agents up to release 0.8.0 omit it. */
  readonly traffic?: Traffic
  /** With `uncounted`: it has lost its access log or its metrics. */
  readonly lostSource?: true
  /** Over a tenth of the requests in its access log are unreadable. */
  readonly unreadLines?: true
  /** It has counted no request for a minute, since a change or a restart that came amid traffic. */
  readonly countsStopped?: true
  /** An instance has counted successes, and never a route. */
  readonly withoutRoutes?: true
  /** An instance has counted successes, and never their durations. */
  readonly withoutDurations?: true
  /**
   * How the process name has ended since the agent started. `clean`: an instance has closed its connection. `abrupt`:
   * none has, and the process has ended on committed values.
   */
  readonly ends?: ProcessEnd
  /** The client is `konor run`, which acts for another program. */
  readonly wrapper?: true
  /** The agent ends with its program, as under `konor run --join`. The text differs for each start. */
  readonly container?: string
  /** With `container`: a stop was requested while the process had no fault. Its end is then no crash. */
  readonly stopping?: true
  /** Set by `konor run` for a service. Releases up to 0.8.0 omit it. */
  readonly loads?: LoadMode
  /** `konor run` does not start the program. */
  readonly withoutCommand?: true
  readonly canary?: CanaryState
  /** It acts for workloads that run no pod, so it tests nothing. Releases up to 0.8.0 omit it. */
  readonly idle?: true
  /** A paused workload keeps the active mitigation from its pods. Releases up to 0.8.0 omit it. */
  readonly paused?: true
  /** `NAMESPACE/NAME` of a followed ConfigMap that no admission policy serves. Releases up to 0.8.0 omit it. */
  readonly withoutAdmission?: string
  /** The agent has flagged the process name: since this change, its requests are clearly worse than before. */
  readonly failingSince?: Revision
  /** When those requests began to fail, by the agent's clock. Older agents omit it. */
  readonly failingAtMs?: number
  /** The percentage of failed requests that raised the flag, from 1 to 100. Releases up to 0.8.0 omit it. */
  readonly failingPercent?: number
  /** Refusals raised the flag, and `failingPercent` is theirs. */
  readonly refusing?: true
  /** The requests before `failingSince`, if there were any. Older agents omit it. */
  readonly baseline?: RequestCount
  /** The process needs minutes to apply a revision, so its node gets a longer apply timeout. */
  readonly slow?: true
  /** The process applies a revision by restarting. */
  readonly restartsOnChange?: true
  /** The paths of its managed files that were changed or deleted by hand. Absent if there are none. */
  readonly drifted?: readonly string[]
  /** The keys whose values the instance will use only after a restart, sorted. Absent if there are none. */
  readonly restartRequired?: readonly string[]
}

/** Maximum number of keys that a process names as needing a restart, and the length of each key. */
export const RESTART_KEYS_MAX = 100
export const RESTART_KEY_LENGTH_MAX = 256

/** Maximum number of drifted files that a process reports, and the length of each path. */
export const DRIFTED_FILES_MAX = 8
export const DRIFTED_PATH_LENGTH_MAX = 256

/**
 * A node's progress with a revision:
 * - `staged`: the generation is fsynced, and every preparing process accepted it.
 * - `activated`: processes were notified, and acknowledgements are pending.
 * - `applied`: every pinned registration acknowledged, or there was none.
 * - `rejected`: comes with a reason.
 */
export type ProgressPhase = 'staging' | 'staged' | 'activated' | 'applied' | 'rejected'

export interface Progress {
  readonly revision: Revision
  readonly phase: ProgressPhase
  readonly reason?: string
  /** The revision is a mitigation. Every process has accepted it, except some that were already broken. */
  readonly excused?: true
  /** While a mitigation is `staging`: whether processes are validating it. Agents up to release 0.7.0 omit it. */
  readonly validating?: boolean
}

/** One report from an agent. `seq` increases for the lifetime of the agent's key, across restarts. */
export interface NodeReport {
  readonly seq: number
  readonly groups: readonly GroupReport[]
}

export function hasSlowProcess(processes: readonly ProcessReport[] = []): boolean {
  return processes.some(({ slow }) => slow === true)
}

export function isContainer(processes: readonly ProcessReport[] = []): boolean {
  return processes.some(({ container }) => container !== undefined)
}
