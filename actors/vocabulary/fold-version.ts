import { KonorError } from './errors/konor-error.ts'

/**
 * Version of the fold: charts, guards, routes and canonical form together. Raised by every change that could make the
 * same records fold to other bytes; a golden journal of every version replays in the tests. Each record names the
 * version that it was folded as, and is folded as that one for ever.
 */
export const FOLD_VERSION = 14

/**
 * What each version changed: the name of a change → the first version that has it. Code that folds old records the old
 * way compares with a name from here, never with a number. A new change gets a line under a new version.
 */
export const SINCE = {
  // Version 2 is the oldest that any journal holds. Nodes that fetch a candidate are counted, a job takes back a group
  // that settles too late, the audit tells what was replied, and one input may cause 50,000 messages.

  // Version 3. Also: groups do without absent nodes, plain documents, and sets that a waiting job declares again.
  /** Receipts of idempotency keys are bounded for each caller, and have no deadline each. */
  receiptsPerCaller: 3,
  /** Used and expired tokens make room for new ones. */
  spentTokensMakeRoom: 3,
  /** A rollback is accepted however many jobs are open. */
  rollbackAlwaysFits: 3,

  // Version 4. Also: policies that hand over to another.
  /** Rollouts that go to some nodes first. */
  waves: 4,
  /** The audit names what a refused input was about. */
  auditNamesRefused: 4,
  /** People who sign in through an identity provider. */
  people: 4,
  /** Notices of requests to webhooks. */
  notices: 4,

  // Version 5.
  /** A freeze takes no time from the rollouts that it holds up. */
  freezeStopsDeadlines: 5,
  /** A group that a node rejects stays `degraded` when the next change is refused before any node runs it. */
  degradedOutlastsUndo: 5,
  /** A job gives the lock of a group back as soon as it is done there. */
  groupsReleasedEarly: 5,
  /** A ConfigSet knows the times of versions that it keeps no more. */
  timesOfDroppedVersions: 5,
  /** A rollout knows since when nodes may have its candidate. */
  timeOfFirstOffer: 5,
  /** Changing the labels or `absentAfter` of a group needs the right to steer it. */
  groupTraitsNeedRights: 5,
  /** `--supersede` needs the right to take back the rollouts of others. */
  supersedeNeedsRights: 5,
  /** The only namespace above a ConfigSet is not deleted without force. */
  onlyNamespaceStays: 5,
  /** Requests that nobody took up again make room for new ones. */
  leftRequestsMakeRoom: 5,
  /** A request that names no path yet is for its authors alone. */
  pathlessRequestsForAuthors: 5,
  /** A submitted request is as its authors wrote it, and only the plan under review can be reported as moved. */
  requestsReviewedAsWritten: 5,
  /** An approved request that has come to lack approvals takes further ones. */
  approvalsAddedLater: 5,
  /** Publishing needs a role at every path that the job changes, also beyond those that the request named. */
  publishChecksAllPaths: 5,

  // Version 6.
  /** Programs decide, not agents (ADR 22). */
  programsDecide: 6,
  /** A node that said farewell is absent at once, also in the middle of a rollout. */
  farewellEndsWaiting: 6,
  /** `--supersede` ends waiting jobs that would only bring what it declares anew. */
  supersedeEndsWaitingJobs: 6,
  /** People without rights make room for new ones. */
  idlePeopleMakeRoom: 6,

  // Version 7. Also: a record holds the plan of a wide change packed.
  /** A cluster remembers its claims and decisions, so that a copy can look and take over (ADR 23). */
  takeOver: 7,
  /** The bounds on messages and on the outbox grow with the number of actors. */
  boundsGrowWithState: 7,
  /** An ended job with a wide plan keeps only the names of its groups. */
  wideJobsKeepNames: 7,
  /** Under all or nothing the other groups are told once to go back. */
  siblingsGoBackOnce: 7,
  /** An abort goes past a policy that does not give up. */
  abortOverridesPolicy: 7,
  /** Alerts and their deliveries are bounded for each kind. */
  alertsPerKind: 7,
  /** A node whose program has just crashed stays in the quorum. */
  crashedProgramCounts: 7,

  // Version 8: offers, deployments and their stacks. No older record folds another way.

  // Version 9: references between deployments, quotas, rules and sources.
  /** The only namespace above a deployment is not deleted without force, also before it has outputs. */
  onlyNamespaceOfStackStays: 9,

  // Version 10: groups that take nodes by labels, nodes that may end, alerts for people.
  /** Receivers remember what they were told, and an alert notes when it was raised again. */
  alertsForPeople: 10,
  /** A version of a ConfigSet keeps the `--message` of its job. */
  versionsKeepMessage: 10,

  // Version 11: delivery through Git, upgrades of offers in waves, daily looks for drift.
  /** The same order again mends no drift, also after a plan has failed. */
  driftOutlastsFailedPlan: 11,
  /** Rollbacks and tokens need rights at the paths of the revisions that they hand out. */
  formerLayersNeedRights: 11,

  // Version 12: process health during a bake.
  /** Rollouts count hung and baking processes, and emit an event for each wave. Policies know why they paused. */
  processHealth: 12,
  /** A promotion that names a wave is refused at any other wave. */
  promotionNamesWave: 12,
  /** Tokens and offer versions are bound to one group, not to its name. A token needs its creator's rights. */
  groupIdentity: 12,
  /** Open requests and valid tokens are limited for each person. */
  limitsPerPerson: 12,
  /** The cluster records its access mode. `hasOwnership` lists the rules that start with it. */
  accessMode: 12,

  // Version 13: plan notes, order flags, pushed states and kept files.
  /** Only an operator promotes a plan whose outputs reach a group that another Namespace protects. */
  outputsNeedOperator: 13,
  /** Nodes and owned documents record their creation, so a reused name gives no access to older history. */
  creationIsRecorded: 13,

  // Version 14. Also: the policy vocabulary has `made-progress` and `mark-progress`.
  /** Stored sentences use the terms of the glossary (`stored-text.ts`). */
  standardWording: 14,
  /** `alert.cleared` has the sequence number of the raise, which decides who may read the alert's text. */
  clearingNamesRaise: 14,
} as const

/** The `createdSeq` of an actor that a record creates. */
export function creationAt({ seq, fold = 0 }: { readonly seq: number; readonly fold?: number }): {
  readonly createdSeq?: number
} {
  return fold >= SINCE.creationIsRecorded ? { createdSeq: seq } : {}
}

/** Refuses (`KONOR_KERNEL_FOLD_VERSION`) what a newer program folded: charts that it needs are not known here. */
export function assertFoldVersion(fold: number, what: string): void {
  if (fold <= FOLD_VERSION) return
  throw new KonorError(
    'KONOR_KERNEL_FOLD_VERSION',
    `${what} needs fold version ${fold}, but this build supports only ${FOLD_VERSION}: upgrade Konorkestra`,
    { details: { fold, supported: FOLD_VERSION } },
  )
}
