import { KonorError } from './errors/konor-error.ts'

/**
 * The version of the fold, which covers statecharts, guards, commands and the canonical form. It rises once for each
 * release that could fold the same records to different bytes. Each record stores its fold version and always replays
 * under it. The tests replay a golden journal for every released version.
 */
export const FOLD_VERSION = 36

/**
 * Maps each behaviour change to the first fold version that has it. Code that preserves old behaviour compares against
 * these names, never against a number. Add a change under the unreleased version. Each entry needs a journal of an
 * older build that depends on it (`runtime/core/kernel/README.md`).
 */
export const SINCE = {
  // Version 2 is the oldest in any journal. Rollouts count nodes that are fetching a candidate, a job rolls back a
  // group that settles too late, the audit log includes replies, and one input may cause 50,000 messages.

  // Version 3. Also adds absent nodes, plain documents, and redeclaration of ConfigSets by a queued job.
  /** Idempotency key receipts are bounded per caller and have no individual timers. */
  receiptsPerCaller: 3,
  /** Exhausted and expired tokens are evicted to admit new ones. */
  spentTokensEvicted: 3,
  /** The open job limit does not apply to rollbacks. */
  rollbackAlwaysFits: 3,

  // Version 4. Also: waves, policies that hand over to another, SSO users and webhooks of change requests.
  /** The audit log names the subject of a rejected input. */
  auditNamesRefused: 4,

  // Version 5.
  /** A freeze stops the deadlines of the rollouts that it blocks. */
  freezeStopsDeadlines: 5,
  /** A `degraded` group stays degraded if the next change is rejected before any node runs it. */
  degradedOutlastsUndo: 5,
  /** A job releases a group's lock as soon as that group has finished. */
  groupsReleasedEarly: 5,
  /** A ConfigSet retains the times of evicted versions. */
  timesOfDroppedVersions: 5,
  /** A rollout records when it first released its candidate to nodes. */
  timeOfFirstOffer: 5,
  /** Changing a group's labels or `absentAfter` requires permission to control the group. */
  groupTraitsNeedRights: 5,
  /** `--supersede` requires permission to roll back other callers' rollouts. */
  supersedeNeedsRights: 5,
  /** Abandoned change requests are evicted to admit new ones. */
  abandonedRequestsEvicted: 5,
  /** A change request without paths is restricted to its authors. */
  pathlessRequestsForAuthors: 5,
  /** Submitting a request does not count as editing it. Only the plan under review can be reported as changed. */
  requestsReviewedAsWritten: 5,
  /** An approved request that no longer has enough approvals accepts more. */
  approvalsAddedLater: 5,
  /** Publishing requires a role on every path that the job changes, including paths that the request did not name. */
  publishChecksAllPaths: 5,

  // Version 6.
  /** Rollout decisions count processes instead of agents (ADR 22). */
  processesDecide: 6,
  /** A node is absent immediately after a graceful leave, even during a rollout. */
  gracefulLeaveEndsWaiting: 6,
  /** `--supersede` cancels queued jobs whose changes it redeclares entirely. */
  supersedeEndsWaitingJobs: 6,
  /** Users without permissions are evicted to admit new ones. */
  idleUsersEvicted: 6,

  // Version 7. Also: records store wide plans packed.
  /** The cluster records its claims and decisions, which enables recovery mode and takeover from a copy (ADR 23). */
  takeOver: 7,
  /** The message and outbox limits scale with the number of actors. */
  boundsGrowWithState: 7,
  /** A finished job with a wide plan retains only its group names. */
  wideJobsKeepNames: 7,
  /** Under `rollback-all`, sibling groups receive the rollback only once. */
  siblingsRollBackOnce: 7,
  /** An abort overrides a policy that does not roll back. */
  abortOverridesPolicy: 7,
  /** Alerts and their deliveries are bounded per kind. */
  alertsPerKind: 7,
  /** A node whose process has just crashed stays in the quorum. */
  crashedProcessCounts: 7,

  // Version 8: offers, deployments and their `stack` actors. Older records fold unchanged.

  // Version 9: references between deployments, quotas, rules and sources.
  /** Deleting the only Namespace above a deployment requires force, even before the deployment has outputs. */
  onlyNamespaceOfDeploymentStays: 9,

  // Version 10: group selectors, ephemeral nodes and alert receivers.
  /** Receivers track their notifications, and an alert records when it was raised again. */
  alertReceivers: 10,
  /** A version of a ConfigSet keeps the `--message` of its job. */
  versionsKeepMessage: 10,

  // Version 11: GitOps delivery, offer upgrades in waves and daily drift checks.
  /** Repeating an operation does not repair drift, even after a failed plan. */
  driftOutlastsFailedPlan: 11,
  /** Rollbacks and tokens require permissions on the paths of the revisions that they expose. */
  formerLayersNeedRights: 11,

  // Version 12: process health during a bake.
  /** Rollouts count hung and baking processes, and emit an event for each wave. Policies know why they paused. */
  processHealth: 12,
  /** Tokens and offer versions are bound to one group, not to its name. A token needs its creator's rights. */
  groupIdentity: 12,
  /** Open requests and valid tokens are limited per user. */
  limitsPerUser: 12,
  /** The cluster records its access mode. `hasOwnership` lists the rules that start with it. */
  accessMode: 12,

  // Version 13: plan notes, operation flags, pushed states and retained files.
  /** Only an operator promotes a plan whose outputs reach a group that another Namespace protects. */
  outputsNeedOperator: 13,
  /** Nodes and owned documents record their creation, so a reused name gives no access to older history. */
  creationIsRecorded: 13,

  // Version 14. Also: the policy vocabulary has `made-progress` and `mark-progress`.
  /** Stored sentences use the terms of the glossary (`stored-text.ts`). */
  standardWording: 14,
  /** `alert.cleared` has the sequence number of the raise, which decides who may read the alert's text. */
  clearingNamesRaise: 14,

  // Version 15: ordered rollouts (`after`), overrides by label and deep merges. Older records fold unchanged.
  /** Under `rollback-all`, a group that a user already rolled back is not rolled back again. */
  siblingsKeepManualRollback: 15,
  /** A node's rejection reason that a rollout truncates ends with an ellipsis. */
  truncationIsMarked: 15,

  // Version 16: replaced jobs, immediate jobs and partial pins (ADR 53).
  /** A job holds no lock on a group that waits for upstream groups, and replans single groups. */
  waitsHoldNoLock: 16,
  /** A requested rollback fails unless every live node applies the restored content. */
  rollbackNeedsEvidence: 16,
  /** Groups measure how long their values run, and roll a change out again if it committed while nodes were silent. */
  groupsMeasureRuns: 16,

  // Version 17 changes no behaviour.

  // Version 18.
  /** A queued job cannot be canceled if an earlier job's rollout includes all its changes. */
  deliveredJobsStay: 18,
  /** A rollout keeps the error message of a long rejection reason, instead of only its start. */
  rejectionsKeepErrors: 18,

  // Version 19.
  /** An undo that lost a lock to another undo waits for it, instead of taking it back. */
  interruptedUndoWaits: 19,
  /** A group reports to its waits that no node runs the revision that it has just committed. */
  commitsStallSoaks: 19,

  // Version 20. Also: a job can queue behind a busy key, and records the selectors and policies that it overwrites.
  /** A node that goes offline before the end of its bake keeps its place in the wave. */
  lostNodesKeepPlaces: 20,

  // Version 21. Also: a plan can be a batch, whose job plans again after a rejection.
  /** A group retains a user's pause when another job ends the candidate. A paused start runs no policy. */
  pausesOutlastCandidates: 21,

  // Version 22. Also: a policy can judge requests, and skip empty waves.
  /** A node that keeps reconnecting does not restart the timeout of a wave that waits for it. */
  lossTimeoutStartsOnce: 22,

  // Version 23. A report can name keys that need a restart, and a wait counts them as untested.
  // A failed key check stalls a wait.
  /** In a new rollout, a wave with `each` or `step` repeats, and a `count` limits a `where`. */
  wavesRepeat: 23,

  // Version 24. A replan can name the paths that its job has lost, whose versions its waits then do not need.

  // Version 25.
  /** A closed loss gate does not defer an event that the policy's state ignores. */
  gateIgnoresBystanders: 25,

  // Version 26. Also: a selection can excuse nodes and tally bakes, and a deadline can name what a wave waited for.
  /** A subscription records when each fault of its node began, and reports the node's condition to its rollouts. */
  faultsHaveOnset: 26,

  // Version 27. Also: a batch lists the jobs that it carries, and their waits end with it.
  /** A wait that meets a freeze plans again afterwards, so that it carries the jobs that queued meanwhile. */
  frozenWaitsReplan: 27,
  /** A crash on a candidate counts against soaking changes only if that candidate commits. */
  candidatesOwnCrashes: 27,

  // Version 28. Also: a selection can tally trouble, and a wait can have the failure budgets of its upstream groups.
  /** An undo, a rollback or an urgent change counts only the nodes that can answer. A new hang is a new fault. */
  mitigationsArrive: 28,
  /** A revision runs only while half of the nodes work. A degraded group reports each new rejection. */
  soaksNeedHalf: 28,

  // Version 29. A change request can have a review, and then outlasts other changes of its paths.
  // A report can have the baseline of a flag, which the group then keeps.

  // Version 30. A group lists its broken routes, which can stall a soak. A report can date a flag.
  // A deployment can wait for the merge of a branch.

  // Version 31.
  // The claim of a takeover can freeze the cluster.
  // A pipeline's request is submitted as it is created. A later request or job withdraws it, as its successor.
  /** A wave that waits for stopped processes selects again when its last open place fills. */
  depletionEnds: 31,
  /** A rejection has an outcome for each process. An unknown outcome counts for neither side. */
  rejectionsHaveOutcomes: 31,
  /** A soak judges each service. It leaves out old failed requests, and those after an urgent change. */
  soaksJudgeServices: 31,

  // Version 32.
  /** A fault that two thirds of a service had before a mitigation stays old, however many new nodes show it. */
  outagesOutlastNodes: 32,
  /** A group records which of its listed processes have connected. */
  groupsRecordStarts: 32,
  /** A flag stays urgent after its revision has left the history. A later flag's baseline replaces its own. */
  urgentFlagsLast: 32,
  /**
   * A mitigation checks for silent nodes after 15 s. An undo waits while nodes still reconnect.
   * An ephemeral node records its silence.
   */
  silenceHoldsNoMitigation: 32,

  // Version 33. A group can accept risks. A report can state that only one-off programs read the group.
  // A deployment can repeat a task after an outage of its Git host.
  // An empty job displaces no real change. A request check can have medians, and two more warnings.

  // Version 34. The record of a manifest has its origin. A group records the layers that a mitigation changed.
  // A report can state how a service loads a change, and its traffic. A group remembers when a service was busy.

  // Version 35.
  // A verdict on requests can resume a rollout that paused for lack of one.
  /** A subscription records why a service does not run, and which processes a change has reached. */
  absencesHaveCauses: 35,

  /** A soak starts again when a deploy replaces a broken upstream service. */
  replacementsRestartSoaks: 35,

  // Version 36.
  // An access mode with `closedSeq` makes new keys strict, and ends tokens in every cluster.
  // The freeze of a takeover can end automatically. A late node with newer values starts it again.
  /** A group stores the verdict of each rollout when it ends. */
  verdictsAreStored: 36,
  /** A group records how its pods and containers ended. A subscription counts the short runs of a service. */
  endsAreRecorded: 36,
  /** A change request records who decided on it, and why. */
  decisionsAreRecorded: 36,
} as const

/** Returns the `createdSeq` field for an actor that this record creates. */
export function createdSeqField({ seq, fold }: { readonly seq: number; readonly fold: number }): {
  readonly createdSeq?: number
} {
  return fold >= SINCE.creationIsRecorded ? { createdSeq: seq } : {}
}

/** Throws `KONOR_KERNEL_FOLD_VERSION` for data from a newer build, whose statecharts this build lacks. */
export function assertFoldVersion(fold: number, what: string): void {
  if (fold <= FOLD_VERSION) return
  throw new KonorError(
    'KONOR_KERNEL_FOLD_VERSION',
    `${what} needs fold version ${fold}, but this build supports only ${FOLD_VERSION}: upgrade Konorkestra`,
    { details: { fold, supported: FOLD_VERSION } },
  )
}
