import { allProcessesOf } from '../../../../actors/subscription/idle-processes.ts'
import type { PolicyOptions } from '../../../../actors/domain/policy-options.ts'
import type { GroupContext, GroupRevision } from '../../../../actors/group/context.ts'
import type { RolloutContext } from '../../../../actors/rollout/context.ts'
import { type Excuses, isExcused } from '../../../../actors/rollout/judged-status.ts'
import { runsLostValues, withholdsRestored } from '../../../core/leader/adopted-groups.ts'
import { oldFaultsOf } from '../../../../actors/rollout/mitigation.ts'
import type { SubscriptionContext } from '../../../../actors/subscription/statechart.ts'
import {
  groupAddress,
  jobAddress,
  nodeAddress,
  policyAddress,
  rolloutAddress,
  subscriptionAddress,
} from '../../../../actors/domain/addresses.ts'
import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import type { Cohort } from '../../../../actors/domain/cohort.ts'
import type {
  AfterCommit,
  Candidate,
  DesiredState,
  InheritedCrashes,
} from '../../../../actors/domain/desired-state.ts'
import type { Generation, Revision } from '../../../../actors/domain/revision.ts'
import { builtInPolicies } from '../../../../policies/built-in.ts'
import { hasSlowProcess } from '../../../../actors/domain/report.ts'
import { applyTimeoutMsOf } from '../../../../policies/kit/apply-timeout.ts'
import { bakeRulesOf } from '../../../../policies/kit/bake-options.ts'
import { POLICY_CHAIN_MAX } from '../../../../policies/resolve-policy.ts'
import { durationMs, parseDuration } from '../../../../actors/domain/duration.ts'
import { candidateFor, type SentCandidate } from '../../../core/leader/candidate-for.ts'
import { isFrozenFor } from '../../../core/leader/state-queries.ts'
import {
  type ActorRecord,
  contextAt,
  contextOf,
  isDone,
  isInState,
} from '../../../core/kernel/actor-record.ts'
import type { Position, StateView } from '../../../core/kernel/kernel-state.ts'
import { tokenLabelsOf } from '../../../core/leader/commands/machine-rights.ts'
import type { NodeLabels } from '../../../../actors/domain/node-labels.ts'
import { bundleFor } from '../../../../actors/domain/layering.ts'
import { afterCommitOf } from './after-commit.ts'
import { inheritedCrashes } from './inherited-crashes.ts'
import { mitigationOfRevision } from '../../../core/leader/mitigation.ts'

/** The timeout for processes if a policy does not set it. */
const PREPARE_TIMEOUT_DEFAULT = '30s'

/** A group's desired state before it is narrowed to one node. Computed once for all nodes. */
export interface GroupDesiredState {
  readonly group: string
  /** The group was deleted, so its nodes must drop it. */
  readonly isGone: boolean
  readonly committed: Generation | null
  readonly retry: number
  /** The candidate for a node that starts now. Null if no rollout is in progress or staging has not started. */
  readonly candidate: Candidate | null
  /** How long processes may take to apply the committed revision. */
  readonly applyTimeoutMs: number
  /** The apply timeouts of a node with a slow process. */
  readonly slowTimeouts?: { readonly committedMs: number; readonly candidateMs: number }
  /** The processes that each node should run. */
  readonly processes?: readonly string[] | undefined
  readonly watchRequests?: boolean
  readonly afterCommit?: AfterCommit | undefined
  readonly immediate?: readonly Revision[]
  readonly oldFaults?: DesiredState['oldFaults']
  /** The nodes that may receive the candidate. Undefined means all. */
  readonly cohort?: Cohort | undefined
  /** The nodes that the rollouts of the candidate and of the committed revision have excused. */
  readonly excuses?: { readonly candidate: Excuses | undefined; readonly committed: Excuses | undefined }
  /** By node, the crashes on the candidate that it takes over from earlier containers. */
  readonly inherited?: ReadonlyMap<string, InheritedCrashes> | undefined
  /** True if paused or frozen. A node that has not staged the candidate then does not start. */
  readonly isHeld: boolean
  /** After a takeover, selects the nodes that keep their values in place of the committed revision. */
  readonly keepsValues?: (node: SubscriptionContext) => boolean
  /** The listed revisions with overrides, by number. `shareOf` replaces their digest by that of the node's bundle. */
  readonly varying: ReadonlyMap<Revision, GroupRevision>
  /** The group's revisions. A draining node may still run an older one. */
  readonly revisions: readonly GroupRevision[]
  /** The W3C trace ID of the job. */
  readonly trace: string | null
}

/** The part of a group's desired state that applies to one node. */
export interface NodeGroupState {
  readonly committed: Generation | null
  readonly candidate: Candidate | null
  readonly removed: boolean
  /** Replaces the group's timeout for the committed revision. */
  readonly applyTimeoutMs?: number
  readonly excused?: true
}

const NOTHING: NodeGroupState = { committed: null, candidate: null, removed: false }
const REMOVED: NodeGroupState = { committed: null, candidate: null, removed: true }

/**
 * Derives the desired state of `node` for `group` from the journal state. `sent` is the candidate last sent on the
 * node's current link.
 *
 * A pause does not withdraw a candidate that the node was asked to activate, because it may already run. A candidate
 * that was sent during a hold is not withdrawn either. The node's report may respond to an older message, and central
 * and node would then oscillate.
 */
export function desiredStateOf(
  view: StateView,
  position: Position,
  group: string,
  node: string,
  sent: SentCandidate | null = null,
): DesiredState {
  const groupState = groupDesiredStateOf(view, group)
  const share = narrowToNode(
    groupState,
    view.get(subscriptionAddress(group, node)),
    sent,
    tokenLabelsOf(view, node),
  )
  return desiredStateFrom(groupState, share, position)
}

/** Builds the desired state that an agent receives from its share of the group's. */
export function desiredStateFrom(
  groupState: GroupDesiredState,
  share: NodeGroupState,
  { timeline, epoch }: Position,
): DesiredState {
  const { group, retry, applyTimeoutMs, processes, watchRequests, afterCommit, oldFaults = [] } = groupState
  const expected = processes === undefined || share.removed ? {} : { processes }
  const immediate = (groupState.immediate ?? []).filter(
    one => one === share.committed?.revision || one === share.candidate?.revision,
  )
  const desiredState = {
    group,
    timeline,
    epoch,
    retry,
    ...share,
    ...expected,
    ...(watchRequests === true && { watchRequests }),
    ...(afterCommit && { afterCommit }),
    ...(immediate.length > 0 && { immediate }),
    ...(immediate.length > 0 && oldFaults.length > 0 && { oldFaults }),
  }
  return share.committed === null ? desiredState : { applyTimeoutMs, ...desiredState }
}

/** Returns a node's groups, sorted by name. */
export function groupsOf(view: StateView, node: string): readonly string[] {
  const record = view.get(nodeAddress(node))
  if (record === undefined || isDone(record)) return []
  return Object.keys(contextOf(record).groups)
    .filter(group => !isGone(view.get(groupAddress(group))))
    .filter(group => !isGone(view.get(subscriptionAddress(group, node))))
    .sort()
}

export function groupDesiredStateOf(view: StateView, group: string): GroupDesiredState {
  const record = view.get(groupAddress(group))
  if (record === undefined || isDone(record)) return deletedGroupState(group)
  const context = contextOf(record)
  const rollout = isInState(record, 'rolling') ? rolloutOf(view, context) : undefined
  const tracked = contextAt(view, rolloutAddress(group, context.tracked ?? 0))
  const mitigation = rollout?.mitigation ? rollout : tracked
  const chain = optionsOfChain(view, context)
  const watchRequests = [...chain, rollout?.policy?.options].some(options => options?.watchRequests === true)
  return {
    group,
    isGone: false,
    committed: context.committed === null ? null : generationOf(context.committed),
    retry: context.retry,
    candidate: rollout === undefined ? null : candidateOf(context, rollout),
    applyTimeoutMs: applyTimeoutOf(chain, false),
    slowTimeouts: {
      committedMs: applyTimeoutOf(chain, true),
      candidateMs: applyTimeoutMsOf(rollout?.policy?.options ?? {}, true),
    },
    // A new service's code may follow its first values. Agents still wait for every process that has run.
    processes: awaitsFirstValues(context) ? undefined : context.processes,
    watchRequests,
    afterCommit: watchRequests ? afterCommitOf(view, context, chain) : undefined,
    immediate: [context.committed, context.candidate].flatMap(one =>
      one !== null && mitigationOfRevision(view, one).isImmediate ? one.revision : [],
    ),
    cohort: rollout?.cohort,
    inherited: rollout && inheritedCrashes(view, rollout),
    excuses: { candidate: rollout, committed: tracked },
    oldFaults: mitigation && oldFaultsOf(mitigation),
    isHeld: rollout !== undefined && (rollout.paused || isFrozenFor(view, rollout)),
    ...(withholdsRestored(view, context) && { keepsValues: node => runsLostValues(view, node) }),
    varying: new Map(
      [context.committed, ...context.revisions].flatMap(one =>
        one?.variants === undefined ? [] : [[one.revision, one]],
      ),
    ),
    revisions: context.revisions,
    trace: traceOf(view, (context.candidate ?? context.committed)?.job),
  }
}

/** Under `strong`, the first rollout continues after its commit. */
function awaitsFirstValues({ committed, previous, candidate, holder }: GroupContext): boolean {
  return committed === null || (previous === null && candidate === null && holder !== null)
}

/** Narrows a group's desired state to one node, using its subscription and its token labels. */
export function narrowToNode(
  groupState: GroupDesiredState,
  record: ActorRecord<'sub'> | undefined,
  sent: SentCandidate | null,
  bound?: NodeLabels,
): NodeGroupState {
  const share = revisionsFor(groupState, record, sent)
  if (groupState.varying.size === 0) return share
  const own = <One extends Generation>(one: One | null): One | null => {
    const content = one === null ? undefined : groupState.varying.get(one.revision)
    return one === null || content === undefined ? one : { ...one, ...bundleFor(content, bound) }
  }
  return { ...share, committed: own(share.committed), candidate: own(share.candidate) }
}

function revisionsFor(
  groupState: GroupDesiredState,
  record: ActorRecord<'sub'> | undefined,
  sent: SentCandidate | null,
): NodeGroupState {
  if (groupState.isGone || record === undefined || isGone(record)) return REMOVED
  const subscription = contextOf(record)
  const { slowTimeouts, keepsValues } = groupState
  const committed = keepsValues?.(subscription) === true ? null : groupState.committed
  const offered = candidateFor(groupState, subscription, sent)
  const inherited = groupState.inherited?.get(subscription.node)
  const wanted = isInState(record, 'draining')
    ? drainingNodeState(groupState, subscription)
    : { committed, candidate: offered && inherited ? { ...offered, inherited } : offered, removed: false }
  const excuses = groupState.excuses?.[wanted.candidate === null ? 'committed' : 'candidate']
  const share: NodeGroupState =
    excuses && isExcused(excuses, subscription.node, subscription.told)
      ? { ...wanted, excused: true }
      : wanted
  if (slowTimeouts === undefined || !hasSlowProcess(allProcessesOf(subscription))) return share
  const candidate = share.candidate && { ...share.candidate, applyTimeoutMs: slowTimeouts.candidateMs }
  return { ...share, candidate, applyTimeoutMs: slowTimeouts.committedMs }
}

/**
 * A draining node stays on its revision and receives nothing new. The exception is a rollback, which reaches every
 * node that has the rolled-back revision.
 */
function drainingNodeState(groupState: GroupDesiredState, { active }: SubscriptionContext): NodeGroupState {
  if (active === null) return NOTHING
  const { candidate, committed } = groupState
  if (active === candidate?.revision) {
    return { committed, candidate: { ...candidate, activate: true }, removed: false }
  }
  const known = groupState.revisions.find(({ revision }) => revision === active)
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
    ...(bake && { bake: options.watchRequests === true ? { ...bake, watchRequests: true } : bake }),
    ...leaseOf(candidate, rollout),
    ...(candidate.ignoresRequests && { ignoreRequests: true }),
    ...generationOf(candidate),
    activate: rollout.activate && !rollout.paused,
    prepareTimeoutMs: durationOf(options.prepareTimeout, PREPARE_TIMEOUT_DEFAULT),
    applyTimeoutMs: applyTimeoutMsOf(options, false),
  }
}

/** Only a policy that offers its candidate in waves, and rolls back at its timeout, gives the candidate a lease. */
function leaseOf(
  { isUrgent }: GroupRevision,
  { policy, cohort }: RolloutContext,
): Pick<Candidate, 'leaseMs'> {
  const { onTimeout, progressTimeout } = policy?.options ?? {}
  if (cohort === undefined || isUrgent === true || onTimeout !== 'rollback') return {}
  const leaseMs = typeof progressTimeout === 'string' ? parseDuration(progressTimeout) : undefined
  return leaseMs === undefined ? {} : { leaseMs }
}

/**
 * Uses the group's current policy. The committed revision also reaches new and reconnecting nodes long after its
 * rollout, and restored content had no rollout at all. Any policy in a chain may have set a process's timeout, so the
 * longest wins.
 */
function applyTimeoutOf(chain: readonly PolicyOptions[], isSlow: boolean): number {
  const timeoutsMs = chain
    .filter(options => options.applyTimeout !== undefined)
    .map(options => applyTimeoutMsOf(options, isSlow))
  return timeoutsMs.length === 0 ? applyTimeoutMsOf({}, isSlow) : Math.max(...timeoutsMs)
}

export function optionsOfChain(view: StateView, { policy }: GroupContext): readonly PolicyOptions[] {
  const chain: PolicyOptions[] = []
  let next: PolicyOptions['then'] = policy
  for (let left = POLICY_CHAIN_MAX; next !== undefined && left > 0; left--) {
    const { uses, with: given } = describedPolicy(view, next)
    const { then, ...defaults } = builtInPolicies.get(uses)?.defaults ?? {}
    chain.push({ ...defaults, ...given })
    // A default `then` means the built-in policy, even if a Policy has its name.
    next = given?.then ?? (typeof then === 'string' ? { uses: then } : then)
  }
  return chain
}

type NextPolicy = NonNullable<PolicyOptions['then']>

/** Looks up a policy that is given by name. Another policy's `then` may also have it inline. */
function describedPolicy(view: StateView, policy: NextPolicy): Exclude<NextPolicy, string> {
  if (typeof policy !== 'string') return policy
  const record = view.get(policyAddress(policy))
  return record === undefined || isDone(record) ? { uses: policy } : contextOf(record)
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

function deletedGroupState(group: string): GroupDesiredState {
  return {
    group,
    isGone: true,
    committed: null,
    retry: 0,
    candidate: null,
    applyTimeoutMs: applyTimeoutMsOf({}, false),
    isHeld: false,
    varying: new Map(),
    revisions: [],
    trace: null,
  }
}
