import type { InputOf } from '../domain/instruction.ts'
import type { Address } from '../domain/address.ts'
import type { Amount } from '../domain/cohort.ts'
import type { Digest } from '../domain/canonical/digest.ts'
import type { GroupPlan, GroupOutcome, RestoredContent } from '../domain/group-plan.ts'
import type { Revision } from '../domain/revision.ts'
import type { GroupOrder } from '../domain/group-order.ts'

/**
 * A plan with at least this many groups is wide. Its record stores it packed, and the finished job retains only the
 * group names.
 */
export const WIDE_PLAN_GROUPS = 100

export const JOB_KINDS = ['apply', 'rollback', 'retry', 'delete-group', 'deploy'] as const
export type JobKind = (typeof JOB_KINDS)[number]

/** The compiled form of a job: one rollout per group. */
export interface JobPlan {
  readonly digest: Digest
  /** The blob that stores the whole plan. */
  readonly blob: Digest
  readonly groups: readonly GroupPlan[]
  /** The groups that wait for others. Absent if there are none. */
  readonly order?: readonly GroupOrder[]
  /** The groups whose plan failed the gate. Each gets a new plan when it is due. The digest does not cover them. */
  readonly gated?: readonly string[]
}

/** Another job's wait, by the name in its address. */
export interface BlockedWait {
  readonly name: string
  readonly group: string
}

export interface SkippedGroup {
  readonly group: string
  readonly reason: string
}

export interface JobOutcome {
  readonly group: string
  readonly revision: Revision | null
  readonly outcome: GroupOutcome
  readonly reason: string | null
}

/**
 * A group's progress within a job.
 *
 * - `starting`: the group or its wait has not answered the job yet.
 * - `waiting`: a wait holds the group back, for its upstream groups, its lock or a new plan.
 * - `rolling`: the group has a revision, which is rolling out or being rolled back.
 */
export type GroupPhase = 'starting' | 'waiting' | 'rolling' | 'succeeded' | 'failed'

/** Derives the phase from the stored fields. */
export function phaseOf({ outcome, revision, reason }: JobOutcome): GroupPhase {
  if (outcome !== 'pending') return isFailure(outcome) ? 'failed' : 'succeeded'
  if (revision !== null) return 'rolling'
  return reason === null ? 'starting' : 'waiting'
}

export function isBeforeRollout(outcome: JobOutcome): boolean {
  const phase = phaseOf(outcome)
  return phase === 'starting' || phase === 'waiting'
}

/** The result of a job's operation on one deployment. `rollout` is the job that rolls out its outputs. */
export interface DeploymentOutcome {
  readonly path: string
  readonly outcome: 'succeeded' | 'failed' | 'cancelled'
  readonly reason: string | null
  readonly rollout: string | null
}

/** The log of one engine task. `digest` identifies the blob with its lines. */
export interface LogPart {
  readonly id: string
  readonly path: string
  readonly step: 'plan' | 'apply'
  readonly on: string
  readonly digest: Digest
}

/**
 * A job's change to a plain document. The digest is null for a deletion. An entry with a group address and version 0
 * represents a selector change.
 */
export interface JobDocument {
  readonly address: Address
  readonly version: number
  readonly digest: Digest | null
}

/** The existing groups and policies that a job changed, by name. */
export interface ChangedSpecs {
  /** The groups that got another selector. */
  readonly selectors: readonly string[]
  /** The groups that name another policy. */
  readonly choices: readonly string[]
  readonly policies: readonly string[]
  /** The blob with their earlier values. */
  readonly before: Digest
}

/** The keys that a job edits at one path, if it does not replace the whole document. */
export interface KeyEdit {
  readonly path: string
  readonly set: readonly string[]
  readonly remove: readonly string[]
}

/** What a job delivers of one path. */
export interface PathScope {
  readonly path: string
  /** The keys that the job changes. Absent means every key. */
  readonly keys?: readonly string[]
  /** The entries of a whole document. The job also delivers their other keys, until another job changes those. */
  readonly whole?: Digest
}

export interface OwnVersion {
  readonly path: string
  readonly version: number
  readonly digest: Digest
}

/** The changes that a job is responsible for. Open jobs have different values of a key only if one is `behind`. */
export interface JobScope {
  readonly paths: readonly PathScope[]
  /** The groups whose layers the job changes. */
  readonly layers: readonly string[]
}

/** A ConfigSet version that an undo restores. */
export interface RestoredVersion {
  readonly path: string
  readonly version: number
}

/** A ConfigSet version that a queued job declares once it runs, because its base version was rolled back. */
export interface Redeclared {
  readonly path: string
  readonly declare: Omit<InputOf<'configset'>, 'path' | 'by' | 'job'>
}

/**
 * The state of a job. The fields from `id` to `locks` are input, and only `scope`, `groups` and the fields of the
 * queue change. These invariants hold between records:
 *
 * - 0 <= `held` <= `locks.length`. The job acquires locks in order, so it was granted the first `held`.
 * - `outcomes` lists each group at most once.
 * - `isGoingBack` is set only under `rollback-all`.
 * - `finishedAtMs` is set if and only if the job has finished. `error` is set only if it failed.
 *
 * Per state:
 *
 * - `queued`: waits for the jobs in `behind`, and holds no lock.
 * - `locking`: waits for `locks[held]` and for those in `lost`. `outcomes` is empty.
 * - `compiling`: holds all locks. Any `plan` comes from an earlier record and is not used.
 * - `admitting`: holds all locks, has a `plan` (except for a deletion) and waits for any freeze to end.
 * - `rolling`: at least one outcome is pending. A rollback enters this state directly, without locks or a plan.
 * - `following`: `supersededBy` has taken over. The job holds no lock and has no outcomes.
 * - `succeeded`: every outcome is `committed` or `unchanged`.
 * - `cancelled`: canceled or superseded while waiting. If it is canceled during a rollout, its outcomes decide the
 *   final state.
 */
export interface JobContext {
  readonly id: string
  readonly kind: JobKind
  readonly by: string
  readonly trace: string | null
  /** The caller's description of the change. */
  readonly message?: string
  /** Paths that the job declared or moves to their heads. Only their pins advance. */
  readonly touched: readonly string[]
  /** Groups that the job created, or whose ConfigSet list it changed. */
  readonly relayered: readonly string[]
  /** Plain documents that the job declared or deleted. A plan that is compiled later also lists them. */
  readonly documents?: readonly JobDocument[]
  /** Since fold version 20. */
  readonly specs?: ChangedSpecs
  /**
   * Paths of the deployments that the job operates on. Operations run concurrently with rollouts, and the job waits
   * for both.
   */
  readonly stacks?: readonly string[]
  /** One entry per finished member of `stacks`. */
  readonly stackOutcomes?: readonly DeploymentOutcome[]
  readonly logs?: readonly LogPart[]
  readonly edits?: readonly KeyEdit[]
  /** The blob that records the manifests which the job's versions do not show. The fold never reads it. */
  readonly submitted?: Digest
  /** The blob that names all submitted ConfigSets and groups, if `submitted` omits some. The fold never reads it. */
  readonly listed?: Digest
  /** The manifests changed nothing. Since fold version 33. */
  readonly isEmpty?: true
  /** If the job lists no change: some of the submitted resources, whose viewers see it. The fold never reads it. */
  readonly visibleWith?: readonly Address[]
  /** If the job lists no change: the groups whose spec it changed. The fold never reads it. */
  readonly updatedGroups?: readonly string[]
  /** The ConfigSet versions that this job restores, because it is a rollback of those paths. */
  readonly broughtBack?: readonly RestoredVersion[]
  /** The job ignores `spec.after`, because it is a rollback or a user chose to skip the wait. */
  readonly skipsWait?: true
  /** A new group or layer also starts without the stopped values of other jobs. The fold never reads it. */
  readonly skipsRejected?: true
  /** The job re-encrypts the running values, and writes none of its own. The fold never reads it. */
  readonly reseals?: true
  /** The failed requests of this job are intended, so it delivers no other job's values. Since fold version 27. */
  readonly ignoresRequests?: true
  /** An immediate job waits for no other job. An undo commits at once, and an urgent change rolls out in one wave. */
  readonly immediate?: 'undo' | 'urgent'
  readonly passesFreeze?: true
  /** Merged values cannot block this job, for example because it publishes the outputs of a deployment. */
  readonly passesSchemas?: true
  /** The waits whose plans pass the gate only after this job. */
  readonly blocks?: readonly BlockedWait[] | undefined
  /** How long the nodes may take to apply restored content. */
  readonly settleMs?: number
  /** The group's failure budget, for a rollback. Other jobs have it in their plan. */
  readonly failureBudget?: Amount
  /** The job that this one undoes. */
  readonly undoes?: string
  /** The versions whose changes this undo removes. Since fold version 21. */
  readonly undoneVersions?: readonly { readonly path: string; readonly versions: readonly number[] }[]
  /** The blobs with the restored values of groups that ran other values than this undo declares. */
  readonly groupValues?: readonly {
    readonly path: string
    readonly groups: readonly string[]
    readonly digest: Digest
  }[]
  /** The groups that this undo may not restore. It fails once the others have ended. Since fold version 31. */
  readonly skipped?: readonly SkippedGroup[]
  /** The unfinished jobs that this one took over. They end when it ends. */
  readonly replaces?: readonly string[]
  /** The replacements in a row that led to this job, and the principals that made them. */
  readonly streak?: { readonly count: number; readonly callers: readonly string[] }
  /** The jobs that must still end before this one starts, because it overwrites their keys without replacing them. */
  readonly behind?: readonly string[] | undefined
  /** The last job that queued behind this one. */
  readonly next?: string
  /** Set with `next`. The heads then have queued values, so the job's own come from these versions. */
  readonly ownVersions?: readonly OwnVersion[]
  /** What the open job delivers. Without it, the job delivers the changes that it declared. */
  readonly scope?: JobScope | undefined
  /** The last job that replaced some of this job's values. This job still delivers the others. */
  readonly narrowedBy?: string
  /** Names of all affected groups. */
  readonly groups: readonly string[]
  /** If set, the job fails when its plan has a different digest. */
  readonly planDigest: Digest | null
  readonly onFailure: 'keep' | 'rollback-all'
  /** Resources to lock before the start, sorted by name. The job locks a group that waits when the wait ends. */
  readonly locks: readonly string[]
  /** Number of locks granted. An early release does not decrease it. */
  readonly held: number
  /** Granted locks that an immediate job has taken. */
  readonly lost?: readonly string[] | undefined
  /** Other jobs may change this job's groups before it ends. */
  readonly sharesGroups?: true
  /** Set when the job starts its plan, since fold version 16. See `usesLegacyWaits` and `hasFixedLocks`. */
  readonly hasOwnWaits?: true | undefined
  readonly plan: JobPlan | null
  /** The groups of a wide plan after the job has finished. `plan.groups` is then empty, but the blob is complete. */
  readonly planned?: readonly string[]
  /** The record in which the plan was compiled. The plan is valid only for a start in the same record. */
  readonly planSeq: number
  readonly outcomes: readonly JobOutcome[]
  /** Under `rollback-all`, a group failed and the others were sent a rollback. Since fold version 7. */
  readonly isGoingBack?: true | undefined
  /** Groups whose wait is over and whose lock the job holds. They start as soon as the cluster is not frozen. */
  readonly due?: readonly string[] | undefined
  /** Number of recompiles because a group changed before the plan reached it. */
  readonly staleCount: number
  /** The job that replaced this one, or whose attempt at the same content this one shares. */
  readonly supersededBy: string | null
  readonly reason: string | null
  readonly error: { readonly code: string; readonly message: string } | null
  readonly createdAtMs: number
  readonly createdSeq: number
  readonly finishedAtMs: number | null
  /** For each ordered group, the changed keys that still needed a restart upstream when it last waited. */
  readonly untested?: readonly { readonly group: string; readonly keys: readonly string[] }[]
  /** The nodes on which a paused workload kept this mitigation from its pods. The job fails, and nothing rolls back. */
  readonly pausedNodes?: readonly { readonly group: string; readonly nodes: readonly string[] }[]
}

/** Returns the groups that the job's plan rolls out, in plan order. */
export function plannedGroups({ plan, planned }: JobContext): readonly string[] {
  return planned ?? plan?.groups.map(({ group }) => group) ?? []
}

/** Whether the job's waits are at `wait/GROUP` and keep the group's lock, as they did before fold version 16. */
export function usesLegacyWaits({ hasOwnWaits }: Pick<JobContext, 'hasOwnWaits'>): boolean {
  return hasOwnWaits !== true
}

export type CancelMode = 'stop-after-current' | 'abort-and-observe'

/** Another job replaced a value in this job's plans. */
export interface Replan {
  /** The groups whose candidate has the value. */
  readonly groups: readonly string[]
  /** What the job still delivers, if the value was its own. */
  readonly scope?: JobScope
  /** The paths that the job no longer changes. Since fold version 24. */
  readonly lostPaths?: readonly string[]
}

export type JobEvent =
  /** An urgent job has queued for one of this job's locks. */
  | { readonly type: 'LOCK_WANTED' }
  | { readonly type: 'ADMITTED' }
  | { readonly type: 'FROZEN' }
  | { readonly type: 'LOCK_GRANTED'; readonly resource: string; readonly token: number }
  | { readonly type: 'LOCK_LOST'; readonly resource: string; readonly to: string }
  | {
      readonly type: 'COMPILED'
      readonly plan: JobPlan
      /** The outcomes that come from other jobs. `job` has attempted the same content, and is absent for a batch. */
      readonly shared: readonly (JobOutcome & { readonly job?: string })[]
      readonly redeclared?: readonly Redeclared[]
    }
  | { readonly type: 'COMPILE_FAILED'; readonly code: string; readonly message: string }
  | { readonly type: 'GROUP_STARTED'; readonly group: string; readonly revision: Revision }
  | { readonly type: 'GROUP_STALE'; readonly group: string }
  | { readonly type: 'GROUP_WITHDRAWN'; readonly group: string; readonly isPaused?: true }
  | { readonly type: 'GROUP_WAITING'; readonly group: string }
  | { readonly type: 'GROUP_BLOCKED'; readonly group: string }
  | ({ readonly type: 'WAIT_BLOCKED' } & BlockedWait)
  | { readonly type: 'WAIT_UNBLOCKED'; readonly name: string }
  | { readonly type: 'GROUP_UNTESTED'; readonly group: string; readonly keys: readonly string[] }
  | { readonly type: 'GROUP_DUE'; readonly group: string }
  | { readonly type: 'GROUP_PAUSED'; readonly group: string; readonly reason: string }
  | { readonly type: 'GROUP_RESUMED'; readonly group: string }
  | { readonly type: 'WORKLOADS_PAUSED'; readonly group: string; readonly nodes: readonly string[] }
  | ({ readonly type: 'GROUP_ENDED' } & JobOutcome)
  /** Another job discards this job's changes. */
  | { readonly type: 'REPLACED'; readonly by: string }
  /** Another job takes over this job's changes. */
  | { readonly type: 'FOLLOW'; readonly by: string }
  | {
      readonly type: 'SUCCESSOR_ENDED'
      readonly state: string
      readonly outcomes: readonly JobOutcome[]
    }
  /** A later job overwrites keys of this job, and waits for it. Since fold version 20. */
  | { readonly type: 'QUEUED_BEHIND'; readonly by: string; readonly ownVersions: readonly OwnVersion[] }
  | { readonly type: 'AHEAD_ENDED'; readonly job: string }
  /** A new group started without this job's change, and now waits for it. */
  | { readonly type: 'JOIN'; readonly order: GroupOrder }
  | ({ readonly type: 'REPLAN'; readonly by: string } & Replan)
  | ({ readonly type: 'STACK_ENDED' } & DeploymentOutcome)
  | { readonly type: 'LOGGED'; readonly part: LogPart }
  | { readonly type: 'CANCEL'; readonly mode: CancelMode }

/** The initial input of a job. `plan` is null if it could not be compiled yet. */
export interface JobInput extends Pick<
  JobContext,
  | 'id'
  | 'kind'
  | 'by'
  | 'trace'
  | 'message'
  | 'touched'
  | 'relayered'
  | 'documents'
  | 'specs'
  | 'stacks'
  | 'edits'
  | 'submitted'
  | 'listed'
  | 'isEmpty'
  | 'visibleWith'
  | 'updatedGroups'
  | 'broughtBack'
  | 'skipsWait'
  | 'skipsRejected'
  | 'reseals'
  | 'ignoresRequests'
  | 'immediate'
  | 'passesFreeze'
  | 'passesSchemas'
  | 'settleMs'
  | 'failureBudget'
  | 'undoes'
  | 'undoneVersions'
  | 'groupValues'
  | 'skipped'
  | 'replaces'
  | 'streak'
  | 'behind'
  | 'scope'
  | 'groups'
  | 'planDigest'
  | 'onFailure'
  | 'locks'
  | 'plan'
> {
  /** The content that a rollback restores. Null rolls back the rollout in progress. */
  readonly restore?: RestoredContent | null
  /** The job must compile its plan again, for example because its record may delete one of its groups. */
  readonly needsNewPlan?: true
}

declare module '../domain/instruction.ts' {
  interface Events {
    readonly job: JobEvent
  }
  interface Inputs {
    readonly job: JobInput
  }
}

/** Counts of a job's groups by outcome. */
export interface OutcomeTally {
  readonly pending: number
  /** The pending groups in the phase `starting`. */
  readonly starting: number
  readonly failed: number
}

interface IndexedTally extends OutcomeTally {
  /** Maps each group to its list index. Lists derived from one another share this map. */
  readonly places: ReadonlyMap<string, number>
}

/**
 * Memoizes tallies, because each group reports several times and each report would otherwise scan all outcomes. An
 * entry is updated incrementally from one list to the next. It is derived from the list and is not state.
 */
const tallyCache = new WeakMap<readonly JobOutcome[], IndexedTally>()

export function tallyOf(outcomes: readonly JobOutcome[]): OutcomeTally {
  return indexedTallyOf(outcomes)
}

export function outcomeIn(outcomes: readonly JobOutcome[], group: string): JobOutcome | undefined {
  const index = indexedTallyOf(outcomes).places.get(group)
  return index === undefined ? undefined : outcomes[index]
}

/** Replaces the outcome of one group. Returns the same list if the group has no outcome. */
export function withOutcome(outcomes: readonly JobOutcome[], one: JobOutcome): readonly JobOutcome[] {
  const before = indexedTallyOf(outcomes)
  const index = before.places.get(one.group)
  const old = index === undefined ? undefined : outcomes[index]
  if (index === undefined || old === undefined) return outcomes
  const after = outcomes.slice()
  after[index] = one
  // The weak entry would not leak the list, but thousands of dead entries slow down garbage collection.
  tallyCache.delete(outcomes)
  tallyCache.set(after, adjustTally(adjustTally(before, old, -1), one, 1))
  return after
}

export function isFailure(outcome: JobOutcome['outcome']): boolean {
  return outcome !== 'committed' && outcome !== 'unchanged'
}

function indexedTallyOf(outcomes: readonly JobOutcome[]): IndexedTally {
  let found = tallyCache.get(outcomes)
  if (found !== undefined) return found
  const places = new Map(outcomes.map(({ group }, index) => [group, index]))
  found = { places, pending: 0, starting: 0, failed: 0 }
  for (const one of outcomes) found = adjustTally(found, one, 1)
  tallyCache.set(outcomes, found)
  return found
}

function adjustTally(
  { places, pending, starting, failed }: IndexedTally,
  one: JobOutcome,
  by: 1 | -1,
): IndexedTally {
  const phase = phaseOf(one)
  return {
    places,
    pending: pending + (one.outcome === 'pending' ? by : 0),
    starting: starting + (phase === 'starting' ? by : 0),
    failed: failed + (phase === 'failed' ? by : 0),
  }
}
