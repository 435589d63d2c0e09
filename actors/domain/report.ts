import { LINK_GROUPS_MAX, LINK_PROGRAMS_MAX } from './message-bounds.ts'
import { OUTCOMES_MAX, processOutcomeShape } from './process-outcome.ts'
import { requestCountShape } from './request-counts.ts'
import { trafficShape } from './traffic.ts'
import * as wire from './wire.ts'

/**
 * A node's progress with a revision:
 * - `staged`: the generation is fsynced, and every preparing process accepted it.
 * - `activated`: processes were notified, and acknowledgements are pending.
 * - `applied`: every pinned registration acknowledged, or there was none.
 * - `rejected`: comes with a reason.
 */
const progressPhaseShape = wire.oneOf('staging', 'staged', 'activated', 'applied', 'rejected')
export type ProgressPhase = wire.Of<typeof progressPhaseShape>

const progressShape = wire.struct({
  revision: wire.revision,
  phase: progressPhaseShape,
  reason: wire.optional(wire.reason),
  /** The revision is a mitigation. Every process has accepted it, except some that were already broken. */
  excused: wire.flag,
  /** While a mitigation is `staging`: whether processes are validating it. */
  validating: wire.optional(wire.boolean),
})
export type Progress = wire.Of<typeof progressShape>

/**
 * The state of a process:
 * - `running`: connected, on the revision that it last reported.
 * - `gone`: previously seen or expected, but not connected.
 * - `refused`: rejected the revision that it should run.
 * - `stale`: cannot receive changes, and keeps its startup configuration.
 */
const processStateShape = wire.oneOf('running', 'gone', 'refused', 'stale')
export type ProcessState = wire.Of<typeof processStateShape>

/**
 * Whether a process counts requests:
 * - `counted`: it has counted some in the last hour.
 * - `idle`: it has counted some, but only earlier.
 * - `uncounted`: it answers polls, and has never counted one on this node, or has lost its access log or metrics.
 * - `unsupported`: it takes no polls.
 */
export const REQUEST_COUNTING = ['counted', 'idle', 'uncounted', 'unsupported'] as const
export type RequestCounting = (typeof REQUEST_COUNTING)[number]

export const PROCESS_ENDS = ['clean', 'abrupt'] as const
export type ProcessEnd = (typeof PROCESS_ENDS)[number]

/**
 * How the program of `konor run` loads a change:
 * - `restart`: it restarts.
 * - `verified`: it gets a file or a reload, and `--verify` confirms the load.
 * - `unverified`: the same without that confirmation.
 * - `never`: it has only variables, and keeps running.
 */
export const LOAD_MODES = ['restart', 'verified', 'unverified', 'never'] as const
export type LoadMode = (typeof LOAD_MODES)[number]

/** `ready`: the process judges the requests of trials itself. `judged` means the same, in release 0.6.0. */
export const CANARY_STATES = ['ready', 'judged'] as const
export type CanaryState = (typeof CANARY_STATES)[number]

/** The limit for `withoutAdmission`, `unusedConfigMaps` and `otherSecrets`. */
export const BINDING_NAME_LENGTH_MAX = 256

/** Maximum number of drifted files that a process reports, and the length of each path. */
export const DRIFTED_FILES_MAX = 8
export const DRIFTED_PATH_LENGTH_MAX = 256

/** Maximum number of keys that a process names as needing a restart, and the length of each key. */
export const RESTART_KEYS_MAX = 100
export const RESTART_KEY_LENGTH_MAX = 256

/** One process instance, as seen by its agent. */
const processReportShape = wire.struct({
  process: wire.shortText,
  /** Empty for an expected process that has never connected. */
  instance: wire.shortText,
  /** The revision that the process last reported. Null before its first report. */
  revision: wire.nullable(wire.revision),
  state: processStateShape,
  /** When the process entered this state, on the node's wall clock. */
  sinceMs: wire.count,
  /** The rejection reason, or the last lines of output before the process exited. */
  said: wire.optional(wire.reason),
  /** Set while the process has not yet run the candidate for a whole bake without interruption. */
  baking: wire.optional(wire.boolean),
  /** With `baking`: the process finished a bake of the candidate before it restarted. */
  baked: wire.flag,
  /** The process lacks only uptime, so other nodes can finish the bake for it. Without `baking`, it needs no bake. */
  young: wire.flag,
  /** With `baking`, in a group that lists no processes: it stopped cleanly, and did not return soon. */
  stopped: wire.flag,
  /** The group has `spec.processes`, which omits this process. */
  unlisted: wire.flag,
  /** How often the process restarted on the candidate. Absent means 0. */
  restarts: wire.optional(wire.count),
  /** How often the process crashed on the candidate. Absent means 0. */
  crashes: wire.optional(wire.count),
  /** Set while the instance reports that it is unhealthy. `said` has the reason, and `state` does not change. */
  unhealthy: wire.flag,
  /**
   * How often this process name crashed on the node since the agent started, on any revision. Every instance of the
   * name has the same count. Absent means 0.
   */
  exits: wire.optional(wire.count),
  /** The process crashed three times in close succession, and has not stayed up since. */
  looping: wire.flag,
  /** The process is baking or served requests, and no longer answers its agent. Only `watchRequests` detects that. */
  hung: wire.flag,
  /** Set in a group with `watchRequests`. Every instance of the name has the same value. */
  requests: wire.optional(wire.oneOf(...REQUEST_COUNTING)),
  /** With `idle`: when it last counted a request, by the agent's clock. */
  idleSinceMs: wire.optional(wire.count),
  /** Set once it has counted a request. */
  traffic: wire.optional(trafficShape),
  /** With `uncounted`: it has lost its access log or its metrics. */
  lostSource: wire.flag,
  /** Over a tenth of the requests in its access log are unreadable. */
  unreadLines: wire.flag,
  /** It has counted no request for a minute, since a change or a restart that came amid traffic. */
  countsStopped: wire.flag,
  /** An instance has counted successes, and never a route. */
  withoutRoutes: wire.flag,
  /** An instance has counted successes, and never their durations. */
  withoutDurations: wire.flag,
  /**
   * How the process name has ended since the agent started. `clean`: an instance has closed its connection. `abrupt`:
   * none has, and the process has ended on committed values.
   */
  ends: wire.optional(wire.oneOf(...PROCESS_ENDS)),
  /** The client is `konor run`, which acts for another program. */
  wrapper: wire.flag,
  /** The agent ends with its program, as under `konor run --join`. The text differs for each start. */
  container: wire.optional(wire.shortText),
  /** With `container`: a stop was requested while the process had no fault. Its end is then no crash. */
  stopping: wire.flag,
  /** With `stopping`: no stop was requested, and the program exited with code 0. */
  exited: wire.flag,
  /** Set by `konor run` for a service. */
  loads: wire.optional(wire.oneOf(...LOAD_MODES)),
  /** `konor run` does not start the program. */
  withoutCommand: wire.flag,
  /** `konor run` cannot see the program hang, because it has no `--port`, `--health` or `--scrape`. */
  unprobed: wire.flag,
  canary: wire.optional(wire.oneOf(...CANARY_STATES)),
  /** It acts for workloads that run no pod, so it tests nothing. */
  idle: wire.flag,
  /** The group has no committed revision, and its workloads ran the values of `revision` before they got it. */
  unchanged: wire.flag,
  /** A paused workload keeps the active mitigation from its pods. */
  paused: wire.flag,
  /** `NAMESPACE/NAME` of a followed ConfigMap that no admission policy serves. */
  withoutAdmission: wire.optional(wire.text(BINDING_NAME_LENGTH_MAX)),
  /** `NAMESPACE/NAME` of each bound ConfigMap that no workload uses, separated by commas. */
  unusedConfigMaps: wire.optional(wire.text(BINDING_NAME_LENGTH_MAX)),
  /** The same for the Secrets that the bound workloads use, and that no binding has. */
  otherSecrets: wire.optional(wire.text(BINDING_NAME_LENGTH_MAX)),
  /** The agent has flagged the process name: since this change, its requests are clearly worse than before. */
  failingSince: wire.optional(wire.revision),
  /** When those requests began to fail, by the agent's clock. */
  failingAtMs: wire.optional(wire.count),
  /** The percentage of failed requests that raised the flag, from 1 to 100. */
  failingPercent: wire.optional(wire.integer(1, 100)),
  /** Refusals raised the flag, and `failingPercent` is theirs. */
  refusing: wire.flag,
  /** The requests before `failingSince`, if there were any. */
  baseline: wire.optional(requestCountShape),
  /** The process needs minutes to apply a revision, so its node gets a longer apply timeout. */
  slow: wire.flag,
  /** The process applies a revision by restarting. */
  restartsOnChange: wire.flag,
  /** The paths of its managed files that were changed or deleted by hand. Absent if there are none. */
  drifted: wire.optional(wire.list(DRIFTED_FILES_MAX, wire.text(DRIFTED_PATH_LENGTH_MAX))),
  /** The keys whose values the instance will use only after a restart, sorted. Absent if there are none. */
  restartRequired: wire.optional(wire.list(RESTART_KEYS_MAX, wire.text(RESTART_KEY_LENGTH_MAX))),
})
export type ProcessReport = wire.Of<typeof processReportShape>

/**
 * An agent's complete state for one group. The latest report wins. The agent sends it when the link connects and on
 * every change, with a per-agent sequence number. It resends the report until central confirms it, and the fold
 * deduplicates it.
 */
export const groupReportShape = wire.struct({
  group: wire.name,
  /** The revision that the agent serves. Null before the first activation. */
  active: wire.nullable(wire.revision),
  digest: wire.nullable(wire.digest),
  /** Increases by one with every activation on this node, including a fallback. It orders revisions on a node. */
  activation: wire.count,
  /** The node's progress with the newest desired revision. */
  progress: wire.nullable(progressShape),
  /** Set if `progress` is a rejection. */
  outcomes: wire.optional(wire.list(OUTCOMES_MAX, processOutcomeShape)),
  /** Set if the agent fell back to an older generation without central. */
  fallback: wire.nullable(wire.struct({ from: wire.revision, reason: wire.reason })),
  /** Number of processes registered for the group. */
  processes: wire.count,
  /** The status of each process that reads the group on this node, unhealthy ones first. */
  programs: wire.optional(wire.list(LINK_PROGRAMS_MAX, processReportShape)),
  /** The processes outside `spec.processes` that ended cleanly during the bake. `programs` omits them. */
  ended: wire.optional(wire.list(LINK_PROGRAMS_MAX, wire.shortText)),
  /** The agent cannot write even a small file. */
  unwritable: wire.flag,
  /** `konor run --once` has read the group on this node, and no service ever has. */
  ranOnce: wire.flag,
})
export type GroupReport = wire.Of<typeof groupReportShape>

/** One report from an agent. `seq` increases for the lifetime of the agent's key, across restarts. */
export const nodeReportShape = wire.struct({
  seq: wire.count,
  groups: wire.list(LINK_GROUPS_MAX, groupReportShape),
})
export type NodeReport = wire.Of<typeof nodeReportShape>

export function hasSlowProcess(processes: readonly ProcessReport[] = []): boolean {
  return processes.some(({ slow }) => slow === true)
}

export function isContainer(processes: readonly ProcessReport[] = []): boolean {
  return processes.some(({ container }) => container !== undefined)
}

export function isKubeSync({ process, slow }: Pick<ProcessReport, 'process' | 'slow'>): boolean {
  return slow === true && process === 'kube-sync'
}
