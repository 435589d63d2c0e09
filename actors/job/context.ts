import type { Address } from '../vocabulary/address.ts'
import type { Digest } from '../vocabulary/canonical/digest.ts'
import type { CborValue } from '../vocabulary/canonical/cbor-value.ts'
import type { GroupPlan, GroupOutcome } from '../vocabulary/group-plan.ts'
import type { Revision } from '../vocabulary/revision.ts'

/** From so many groups on a plan is wide: its record holds it packed, and its ended job keeps only their names. */
export const WIDE_PLAN_GROUPS = 100

export const JOB_KINDS = ['apply', 'rollback', 'retry', 'delete-group', 'deploy'] as const
export type JobKind = (typeof JOB_KINDS)[number]

/** What a compiler made of a job: one rollout per group. */
export interface JobPlan {
  readonly digest: Digest
  /** Names the blob that holds the whole plan. */
  readonly blob: Digest
  readonly groups: readonly GroupPlan[]
}

export interface JobOutcome {
  readonly group: string
  readonly revision: Revision | null
  readonly outcome: GroupOutcome
  readonly reason: string | null
}

/** How the order of a job has ended at one deployment. `rollout` is the job that rolls its outputs out. */
export interface StackOutcome {
  readonly path: string
  readonly outcome: 'succeeded' | 'failed' | 'cancelled'
  readonly reason: string | null
  readonly rollout: string | null
}

/** The lines of one task of an engine; `digest` names their blob. */
export interface LogPart {
  readonly id: string
  readonly path: string
  readonly step: 'plan' | 'apply'
  readonly on: string
  readonly digest: Digest
}

/**
 * What a job made of a plain document; the digest is null when it removed it. With the address of a group it stands for
 * a change of its selector, and has version 0.
 */
export interface JobDocument {
  readonly address: Address
  readonly version: number
  readonly digest: Digest | null
}

/** Keys of one path that a job names, as far as it is an edit and no whole document. */
export interface KeyEdit {
  readonly path: string
  readonly set: readonly string[]
  readonly remove: readonly string[]
}

/** A version of a path that an undo brings back. */
export interface BroughtBack {
  readonly path: string
  readonly version: number
}

/** A version of a path that a waiting job declares when its turn comes, since what it was made from was taken back. */
export interface Redeclared {
  readonly path: string
  readonly declare: Readonly<Record<string, CborValue>>
}

/**
 * What a job knows. The fields from `id` to `locks` are its input and never change. Between two records:
 *
 * - 0 <= `held` <= `locks.length`. Locks are taken in order, so the job was granted the first `held` of them.
 * - `outcomes` names no group twice.
 * - `isGoingBack` is set only under `rollback-all`.
 * - `finishedAtMs` is set exactly when the job has ended; `error` only when it failed.
 *
 * And in each state:
 *
 * - `locking`: it waits for `locks[held]`; `outcomes` is empty.
 * - `compiling`: it has all locks. A `plan` that is there is of an earlier record, and will not be used.
 * - `admitting`: it has all locks and a `plan` (a deletion needs none), and waits for the end of a freeze.
 * - `rolling`: at least one outcome is pending. A rollback comes here at once, with no lock and no plan.
 * - `succeeded`: every outcome is `committed` or `unchanged`.
 * - `cancelled`: it was cancelled or replaced while it waited. Cancelled while it rolls, it ends by its outcomes.
 */
export interface JobContext {
  readonly id: string
  readonly kind: JobKind
  readonly by: string
  readonly trace: string | null
  /** Why it was asked for, in the words of the caller. */
  readonly message?: string
  /** Paths that it declared, or that it brings to their heads: only their pins advance. */
  readonly touched: readonly string[]
  /** Groups that it made, or whose list of sets it changed. */
  readonly relayered: readonly string[]
  /** Plain documents that it declared or removed: a plan that is compiled later names them too. */
  readonly documents?: readonly JobDocument[]
  /** Paths of the deployments that it orders. They go on beside its rollouts, and it ends when both have. */
  readonly stacks?: readonly string[]
  /** One for each of `stacks` that has ended. */
  readonly stackOutcomes?: readonly StackOutcome[]
  readonly logs?: readonly LogPart[]
  readonly edits?: readonly KeyEdit[]
  readonly broughtBack?: readonly BroughtBack[]
  /** Every group that it concerns, by name. */
  readonly groups: readonly string[]
  /** Refuse to go on with a plan of another digest. */
  readonly planDigest: Digest | null
  readonly onFailure: 'keep' | 'rollback-all'
  /** Resources to lock, in the order of their names. */
  readonly locks: readonly string[]
  /** How many of them were granted. It does not fall when a group is given back early. */
  readonly held: number
  readonly plan: JobPlan | null
  /** The groups of a wide plan, once the job has ended. `plan.groups` is empty then; the blob still has all. */
  readonly planned?: readonly string[]
  /** Record at which the plan was compiled: it holds for a start in that same record only. */
  readonly planSeq: number
  readonly outcomes: readonly JobOutcome[]
  /** Under all or nothing: a group failed, and the others were told to go back. Since fold version 7. */
  readonly isGoingBack?: true | undefined
  /** How often a group had moved when the plan arrived, so that the job compiled again. */
  readonly staleCount: number
  /** The job that replaced this one, or whose attempt at the same content it shares. */
  readonly supersededBy: string | null
  readonly reason: string | null
  readonly error: { readonly code: string; readonly message: string } | null
  readonly createdAtMs: number
  readonly createdSeq: number
  readonly finishedAtMs: number | null
}

/** The groups that a job's plan rolls out, in its order. */
export function plannedGroups({ plan, planned }: JobContext): readonly string[] {
  return planned ?? plan?.groups.map(({ group }) => group) ?? []
}

export type JobEvent =
  | { readonly type: 'ADMITTED' }
  | { readonly type: 'FROZEN' }
  | { readonly type: 'LOCK_GRANTED'; readonly resource: string; readonly token: number }
  | {
      readonly type: 'COMPILED'
      readonly plan: JobPlan
      /** Jobs whose attempt at this very content this one shares, group by group. */
      readonly shared: readonly (JobOutcome & { readonly job: string })[]
      readonly redeclared?: readonly Redeclared[]
    }
  | { readonly type: 'COMPILE_FAILED'; readonly code: string; readonly message: string }
  | { readonly type: 'GROUP_STARTED'; readonly group: string; readonly revision: Revision }
  | { readonly type: 'GROUP_STALE'; readonly group: string }
  | { readonly type: 'GROUP_PAUSED'; readonly group: string; readonly reason: string }
  | { readonly type: 'GROUP_RESUMED'; readonly group: string }
  | ({ readonly type: 'GROUP_ENDED' } & JobOutcome)
  /** Another job brings all that this one would, in other words: it need not have its turn. */
  | { readonly type: 'REPLACED'; readonly by: string }
  | ({ readonly type: 'STACK_ENDED' } & StackOutcome)
  | { readonly type: 'LOGGED'; readonly part: LogPart }
  | { readonly type: 'CANCEL'; readonly mode: 'stop-after-current' | 'abort-and-observe' }

/** The input that a job is born with. Its `plan` is null when the compiler could not make one yet. */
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
  | 'stacks'
  | 'edits'
  | 'broughtBack'
  | 'groups'
  | 'planDigest'
  | 'onFailure'
  | 'locks'
  | 'plan'
> {
  /** For a rollback: what to put back; null undoes what is under way. */
  readonly restore?: CborValue
}

/** How many groups of a job stand where. */
export interface OutcomeTally {
  readonly pending: number
  /** Pending, and without a revision yet. */
  readonly unstarted: number
  readonly failed: number
}

interface Known extends OutcomeTally {
  /** Group → its place in the list. Lists that were made from one another share this. */
  readonly places: ReadonlyMap<string, number>
}

/**
 * A job hears from each of its groups several times, and would walk all outcomes each time. So what it asks of them is
 * worked out once, and carried from each list to the next. Nothing here is state: it follows from the list alone.
 */
const known = new WeakMap<readonly JobOutcome[], Known>()

export function tallyOf(outcomes: readonly JobOutcome[]): OutcomeTally {
  return knownOf(outcomes)
}

export function outcomeIn(outcomes: readonly JobOutcome[], group: string): JobOutcome | undefined {
  const place = knownOf(outcomes).places.get(group)
  return place === undefined ? undefined : outcomes[place]
}

/** The outcomes with another one for its group; the same ones where that group has none. */
export function withOutcome(outcomes: readonly JobOutcome[], one: JobOutcome): readonly JobOutcome[] {
  const before = knownOf(outcomes)
  const place = before.places.get(one.group)
  const old = place === undefined ? undefined : outcomes[place]
  if (place === undefined || old === undefined) return outcomes
  const after = outcomes.slice()
  after[place] = one
  // An entry would keep no list alive, but thousands of dead ones slow the collector down.
  known.delete(outcomes)
  known.set(after, counted(counted(before, old, -1), one, 1))
  return after
}

export function isFailure(outcome: JobOutcome['outcome']): boolean {
  return outcome !== 'committed' && outcome !== 'unchanged'
}

function knownOf(outcomes: readonly JobOutcome[]): Known {
  let found = known.get(outcomes)
  if (found !== undefined) return found
  const places = new Map(outcomes.map(({ group }, place) => [group, place]))
  found = { places, pending: 0, unstarted: 0, failed: 0 }
  for (const one of outcomes) found = counted(found, one, 1)
  known.set(outcomes, found)
  return found
}

function counted({ places, pending, unstarted, failed }: Known, one: JobOutcome, by: 1 | -1): Known {
  const isPending = one.outcome === 'pending'
  return {
    places,
    pending: pending + (isPending ? by : 0),
    unstarted: unstarted + (isPending && one.revision === null ? by : 0),
    failed: failed + (!isPending && isFailure(one.outcome) ? by : 0),
  }
}
