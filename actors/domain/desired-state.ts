import { LINK_PROGRAMS_MAX } from './message-bounds.ts'
import { OLD_FAULTS_MAX, processFaultShape } from './node-condition.ts'
import { flagBaselineShape, REQUEST_PROCESSES_MAX } from './request-counts.ts'
import { generationShape } from './revision.ts'
import * as wire from './wire.ts'

const bakeRulesShape = wire.struct({
  /** How long each process must run the candidate without interruption. */
  bakeMs: wire.count,
  /** How often one process may crash before its node fails. */
  maxRestarts: wire.count,
  /** A process that counts requests must also keep answering its agent. */
  watchRequests: wire.optional(wire.boolean),
})
export type BakeRules = wire.Of<typeof bakeRulesShape>

const inheritedCrashesShape = wire.struct({
  process: wire.shortText,
  crashes: wire.count,
  /** The last output of the process, if a container reported one. */
  said: wire.optional(wire.reason),
})
export type InheritedCrashes = wire.Of<typeof inheritedCrashesShape>

const candidateShape = wire.struct({
  ...generationShape.fields,
  /** If false, the agent only stages: it fetches, fsyncs and asks processes to prepare. If true, it also activates. */
  activate: wire.boolean,
  /** Timeouts per phase. A process that does not respond in time counts as rejecting. */
  prepareTimeoutMs: wire.count,
  applyTimeoutMs: wire.count,
  /** Set when the policy waits for processes to stay up on the candidate. */
  bake: wire.optional(bakeRulesShape),
  /** The agent returns to the committed revision once it has reached neither central nor a peer for this long. */
  leaseMs: wire.optional(wire.count),
  /** Its failed requests are intended. */
  ignoreRequests: wire.flag,
  /** The node replaces containers that ended uncleanly on this candidate. */
  inherited: wire.optional(inheritedCrashesShape),
})
export type Candidate = wire.Of<typeof candidateShape>

/** Maximum length of each list in `AfterCommit`. */
export const AFTER_COMMIT_REVISIONS_MAX = 100

const revisionsShape = wire.list(AFTER_COMMIT_REVISIONS_MAX, wire.revision)

/** What an agent needs to flag a process whose requests get worse after a commit. */
const afterCommitShape = wire.struct({
  /** The last committed revision that changed the values. */
  revision: wire.revision,
  /** On central's wall clock. A node's clock error only shifts the age at which a stricter rule applies. */
  committedAtMs: wire.count,
  /** Has `revision` or the candidate, if it raises no flag. */
  exempt: revisionsShape,
  /** The onsets of reported flags whose change was undone, or whose failures a user accepted. */
  cleared: revisionsShape,
  /**
   * The urgent changes that an ordinary one has followed. Their flags stay, and their failures become the baseline.
   * This overrides `exempt` and `cleared`.
   */
  superseded: wire.optional(revisionsShape),
  /** For the processes that have no baseline on their node. */
  baselines: wire.optional(wire.list(REQUEST_PROCESSES_MAX, flagBaselineShape)),
  /** The same for `superseded` flags. */
  supersededBaselines: wire.optional(wire.list(REQUEST_PROCESSES_MAX, flagBaselineShape)),
  /** A change soaks in the group. */
  soaking: wire.flag,
  /** The policy has `onRefusals: rollback`. */
  refusals: wire.flag,
})
export type AfterCommit = wire.Of<typeof afterCommitShape>

/**
 * The desired state of one group on one agent. It is level-triggered: central recomputes it whenever either side
 * changes or a link connects, so a lost message is harmless. For fencing, an agent rejects a (timeline, epoch) lower
 * than the highest that it has accepted.
 */
export const desiredStateShape = wire.struct({
  group: wire.name,
  timeline: wire.count,
  epoch: wire.count,
  /** The group's committed revision. Null before the first commit. */
  committed: wire.nullable(generationShape),
  /**
   * The revision that is rolling out to this node. Null if there is none, or if the rollout has not reached the node.
   */
  candidate: wire.nullable(candidateShape),
  /** How long processes may take to apply the committed revision. If absent, the agent uses its default. */
  applyTimeoutMs: wire.optional(wire.count),
  /** Registered names of the processes that each node should run. Absent if the group names none. */
  processes: wire.optional(wire.list(LINK_PROGRAMS_MAX, wire.shortText)),
  /** The group's processes count their requests, also between rollouts, so that the agent has a baseline. */
  watchRequests: wire.optional(wire.boolean),
  /** Set with `watchRequests`. */
  afterCommit: wire.optional(afterCommitShape),
  /** Has the committed revision or the candidate, if it is a rollback, an undo or an urgent change. */
  immediate: wire.optional(revisionsShape),
  /** The faults that the group had before the newest of those revisions. They are old on this node too. */
  oldFaults: wire.optional(wire.list(OLD_FAULTS_MAX, processFaultShape)),
  /** The node was broken before the offer of its newest revision. That fault must not reject the revision. */
  excused: wire.flag,
  /** Increases when an admin retries. The agent then clears any quarantine or verdict for these revisions. */
  retry: wire.count,
  /** True if the node has left the group. The agent deletes the group's generations and notifies its processes. */
  removed: wire.boolean,
})
export type DesiredState = wire.Of<typeof desiredStateShape>
