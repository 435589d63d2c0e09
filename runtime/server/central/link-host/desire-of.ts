import type { GroupContext, GroupRevision } from '../../../../actors/group/context.ts'
import type { DeclaredPolicyContext } from '../../../../actors/policy/chart.ts'
import type { RolloutContext } from '../../../../actors/rollout/context.ts'
import type { SubscriptionContext } from '../../../../actors/subscription/chart.ts'
import {
  groupAddress,
  jobAddress,
  nodeAddress,
  policyAddress,
  rolloutAddress,
  subscriptionAddress,
} from '../../../../actors/vocabulary/addresses.ts'
import type { CborValue } from '../../../../actors/vocabulary/canonical/cbor-value.ts'
import type { Cohort } from '../../../../actors/vocabulary/cohort.ts'
import type { Candidate, Desire } from '../../../../actors/vocabulary/desire.ts'
import type { Generation } from '../../../../actors/vocabulary/revision.ts'
import { builtInPolicies } from '../../../../policies/built-in.ts'
import { bakeRulesOf } from '../../../../policies/kit/bake-options.ts'
import { POLICIES_IN_A_ROW_MAX } from '../../../../policies/resolve-policy.ts'
import { durationMs } from '../../../../actors/vocabulary/duration.ts'
import { candidateFor, type SentCandidate } from '../../../core/leader/candidate-for.ts'
import { freezeOf } from '../../../core/leader/lookups.ts'
import { type ActorRecord, contextOf, isDone, isIn } from '../../../core/kernel/actor-record.ts'
import type { Position, StateView } from '../../../core/kernel/kernel-state.ts'

/** What a policy without these options gives processes. */
const PREPARE_TIMEOUT_DEFAULT = '30s'
const APPLY_TIMEOUT_DEFAULT = '60s'

/** What a group wants of its nodes, before it is narrowed to one of them: made once for all. */
export interface GroupWish {
  readonly group: string
  /** The group was deleted: its nodes are to forget it. */
  readonly isGone: boolean
  readonly committed: Generation | null
  readonly retry: number
  /** What is being rolled out, as a node may have it that begins now; null when nothing is, or not yet. */
  readonly candidate: Candidate | null
  /** How long processes may take to apply what is committed. */
  readonly applyTimeoutMs: number
  /** Programs that each node should run. */
  readonly processes?: readonly string[] | undefined
  /** The nodes that may have the candidate; undefined: all. */
  readonly cohort?: Cohort | undefined
  /** Paused or frozen: a node that did not stage the candidate yet does not begin with it. */
  readonly isHeld: boolean
  /** The revisions of the group: a draining node may still run an older one. */
  readonly revisions: readonly GroupRevision[]
  /** W3C trace id of the job behind it. */
  readonly trace: string | null
}

/** How much of a wish is for one node. */
export interface Share {
  readonly committed: Generation | null
  readonly candidate: Candidate | null
  readonly removed: boolean
}

const NOTHING: Share = { committed: null, candidate: null, removed: false }
const REMOVED: Share = { committed: null, candidate: null, removed: true }

/**
 * What central wants of `node` for `group`, from the state alone. `told` is what this node heard last on its present
 * link: a candidate that it was told to activate it may be running by now, so a pause does not take it back. Nor is one
 * taken back that it was told while that was held: what the node says of itself may answer an older word, and central
 * and node would go on answering one another.
 */
export function desireOf(
  view: StateView,
  position: Position,
  group: string,
  node: string,
  told: SentCandidate | null = null,
): Desire {
  const wish = groupWishOf(view, group)
  const share = shareOf(wish, view.get(subscriptionAddress(group, node)), told)
  return desireFrom(wish, share, position)
}

/** A share of a wish as the desire that an agent gets. */
export function desireFrom(wish: GroupWish, share: Share, { timeline, epoch }: Position): Desire {
  const { group, retry, applyTimeoutMs, processes } = wish
  const expected = processes === undefined || share.removed ? {} : { processes }
  const desire = { group, timeline, epoch, retry, ...share, ...expected }
  return share.committed === null ? desire : { ...desire, applyTimeoutMs }
}

/** The groups that a node belongs to, in the order of their names. */
export function groupsOf(view: StateView, node: string): readonly string[] {
  const record = view.get(nodeAddress(node))
  if (record === undefined || isDone(record)) return []
  return Object.keys(contextOf(record).groups)
    .filter(group => !isGone(view.get(groupAddress(group))))
    .filter(group => !isGone(view.get(subscriptionAddress(group, node))))
    .sort()
}

/** What a group wants of its nodes now. */
export function groupWishOf(view: StateView, group: string): GroupWish {
  const record = view.get(groupAddress(group))
  if (record === undefined || isDone(record)) return goneWish(group)
  const context = contextOf(record)
  const rollout = isIn(record, 'rolling') ? rolloutOf(view, context) : undefined
  return {
    group,
    isGone: false,
    committed: context.committed === null ? null : generationOf(context.committed),
    retry: context.retry,
    candidate: rollout === undefined ? null : candidateOf(context, rollout),
    applyTimeoutMs: applyTimeoutOf(view, context),
    processes: context.processes,
    cohort: rollout?.cohort,
    isHeld: rollout !== undefined && (rollout.paused || freezeOf(view) !== null),
    revisions: context.revisions,
    trace: traceOf(view, (context.candidate ?? context.committed)?.job),
  }
}

/** Narrows a wish to one node, by its subscription's record. */
export function shareOf(
  wish: GroupWish,
  record: ActorRecord<'sub'> | undefined,
  told: SentCandidate | null,
): Share {
  if (wish.isGone || record === undefined || isGone(record)) return REMOVED
  const subscription = contextOf(record)
  if (isIn(record, 'draining')) return drainingShare(wish, subscription)
  return { committed: wish.committed, candidate: candidateFor(wish, subscription, told), removed: false }
}

/**
 * A draining node goes on with what it runs and is offered nothing new. What was undone is the exception: the way
 * back from it reaches every node that has it.
 */
function drainingShare(wish: GroupWish, { active }: SubscriptionContext): Share {
  if (active === null) return NOTHING
  const { candidate, committed } = wish
  if (active === candidate?.revision) {
    return { committed, candidate: { ...candidate, activate: true }, removed: false }
  }
  const known = wish.revisions.find(({ revision }) => revision === active)
  if (known === undefined) return NOTHING
  return { ...NOTHING, committed: known.outcome === 'committed' ? generationOf(known) : committed }
}

function rolloutOf(view: StateView, { name, candidate }: GroupContext): RolloutContext | undefined {
  if (candidate === null) return undefined
  const record = view.get(rolloutAddress(name, candidate.revision))
  if (record === undefined || isDone(record)) return undefined
  const rollout = contextOf(record)
  return rollout.stage ? rollout : undefined
}

function candidateOf({ candidate }: GroupContext, rollout: RolloutContext): Candidate | null {
  if (candidate === null) return null
  const options = rollout.policy?.options ?? {}
  const bake = bakeRulesOf(options)
  return {
    ...(bake && { bake }),
    ...generationOf(candidate),
    activate: rollout.activate && !rollout.paused,
    prepareTimeoutMs: durationOf(options['prepareTimeout'], PREPARE_TIMEOUT_DEFAULT),
    applyTimeoutMs: durationOf(options['applyTimeout'], APPLY_TIMEOUT_DEFAULT),
  }
}

/**
 * By the group's policy as it is now: what is committed goes to late joiners and returning nodes too, long after its
 * rollout ended, and restored content never had a policy that rolled it out. Of policies that follow one another any
 * may have been the one that gave a process its time, so the longest counts.
 */
function applyTimeoutOf(view: StateView, { policy }: GroupContext): number {
  const timeoutsMs: number[] = []
  let next: CborValue | undefined = policy
  for (let left = POLICIES_IN_A_ROW_MAX; next !== undefined && left > 0; left--) {
    const options = optionsOf(view, next)
    if (options['applyTimeout'] !== undefined)
      timeoutsMs.push(durationOf(options['applyTimeout'], APPLY_TIMEOUT_DEFAULT))
    next = options['then']
  }
  return timeoutsMs.length === 0 ? durationMs(APPLY_TIMEOUT_DEFAULT) : Math.max(...timeoutsMs)
}

/** All options of a policy: one of this name, or one that another policy describes in its `then`. */
function optionsOf(view: StateView, policy: CborValue): DeclaredPolicyContext['with'] {
  const described = policy as unknown as string | Pick<DeclaredPolicyContext, 'uses' | 'with'>
  if (typeof described !== 'string')
    return { ...builtInPolicies.get(described.uses)?.defaults, ...described.with }
  const record = view.get(policyAddress(described))
  const declared = record === undefined || isDone(record) ? undefined : contextOf(record)
  return { ...builtInPolicies.get(declared?.uses ?? described)?.defaults, ...declared?.with }
}

function durationOf(option: CborValue | undefined, fallback: string): number {
  return durationMs(typeof option === 'string' ? option : fallback)
}

function generationOf({ revision, digest, sizeBytes }: Generation): Generation {
  return { revision, digest, sizeBytes }
}

function traceOf(view: StateView, job: string | undefined): string | null {
  const record = job === undefined ? undefined : view.get(jobAddress(job))
  return record === undefined ? null : contextOf(record).trace
}

function isGone(record: ActorRecord | undefined): boolean {
  return record === undefined || isDone(record)
}

function goneWish(group: string): GroupWish {
  return {
    group,
    isGone: true,
    committed: null,
    retry: 0,
    candidate: null,
    applyTimeoutMs: durationMs(APPLY_TIMEOUT_DEFAULT),
    isHeld: false,
    revisions: [],
    trace: null,
  }
}
