// Starts a job's groups. A `wait` actor holds back each group that comes after others, or that needs a new plan.

import { CLUSTER, jobAddress, waitAddress } from '../domain/addresses.ts'
import { SINCE } from '../domain/fold-version.ts'
import type { GroupOrder } from '../domain/group-order.ts'
import type { GroupPlan } from '../domain/group-plan.ts'
import { type Instruction, send, spawn } from '../domain/instruction.ts'
import type { On, Stamped } from '../domain/statechart.ts'
import { storedText } from '../domain/stored-text.ts'
import { type StartOptions, startGroup } from '../domain/start-group.ts'
import {
  type JobContext,
  type JobEvent,
  type JobOutcome,
  outcomeIn,
  withOutcome,
  isBeforeRollout,
  phaseOf,
  usesLegacyWaits,
} from './context.ts'
import { acquire, requestFreezeCheck, groupOfLock, lockOf, locksAtStart } from './locks.ts'

type GroupEnded = On<JobEvent, 'GROUP_ENDED'>
type Waiting = On<JobEvent, 'GROUP_WAITING'>
type Join = On<JobEvent, 'JOIN'>
type LockGranted = On<JobEvent, 'LOCK_GRANTED'>
type Waits = Pick<JobContext, 'id' | 'plan' | 'outcomes' | 'hasOwnWaits'>

/** The stored reason of a group that waits for its lock and for a new plan. */
const REPLANNING = 'waiting for a new plan'

/** Indexes each plan's order by group. The index is derived from the plan and is not state. */
const indexes = new WeakMap<readonly GroupOrder[], ReadonlyMap<string, GroupOrder>>()

export function orderOfGroup({ plan }: JobContext, group: string): GroupOrder | undefined {
  if (plan?.order === undefined) return undefined
  const index = indexes.get(plan.order) ?? new Map(plan.order.map(one => [one.group, one]))
  indexes.set(plan.order, index)
  return index.get(group)
}

/** Returns the name in the address of a job's wait. */
export function waitName(job: Pick<JobContext, 'id' | 'hasOwnWaits'>, group: string): string {
  return usesLegacyWaits(job) ? group : `${group}/${job.id}`
}

/** Sends an event to the waits of the groups that have not started. */
export function sendToWaits(
  context: Waits,
  event:
    | { readonly type: 'STOP'; readonly reason: string }
    | { readonly type: 'DISMISS' }
    | { readonly type: 'DISCARD_PLAN'; readonly isNarrowed?: true; readonly lostPaths?: readonly string[] },
): Instruction[] {
  const groups = context.outcomes.filter(one => phaseOf(one) === 'waiting')
  const waiting = new Set([...unstarted(context), ...groups].map(({ group }) => group))
  return [...waiting].map(group => send(waitAddress(waitName(context, group)), { ...event, job: context.id }))
}

/** Returns the order of each group that comes after others, and whose rollout has not started. */
export function unstarted({ plan, outcomes }: Waits): readonly GroupOrder[] {
  return (plan?.order ?? []).filter(({ group }) => isUnstarted(outcomes, group))
}

function isUnstarted(outcomes: readonly JobOutcome[], group: string): boolean {
  const found = outcomeIn(outcomes, group)
  return found !== undefined && isBeforeRollout(found)
}

function upstreamEnded(
  context: JobContext,
  waiting: string,
  { group, revision, outcome }: Omit<JobOutcome, 'reason'>,
): Instruction {
  const event = { type: 'UPSTREAM_ENDED', job: context.id, group, revision, outcome } as const
  return send(waitAddress(waitName(context, waiting)), event)
}

function startOptionsOf({
  id,
  kind,
  immediate,
  passesFreeze,
  ignoresRequests,
  settleMs,
}: JobContext): StartOptions {
  // A `deploy` or `delete-group` job has no rollouts.
  const start = { job: id, kind: kind as StartOptions['kind'], ...(ignoresRequests && { ignoresRequests }) }
  if (immediate === 'undo') return { ...start, restoresAs: 'committed', ...(settleMs && { settleMs }) }
  return { ...start, ...(passesFreeze && { passesFreeze }), ...(immediate && { isUrgent: true }) }
}

export function replanningOutcome(group: string): JobOutcome {
  return { group, revision: null, outcome: 'pending', reason: REPLANNING }
}

/** Spawns a wait for the group's lock only. Without a plan, the wait compiles one when it has the lock. */
export function waitForLock(
  context: JobContext,
  group: string,
  plan: GroupPlan | null = null,
  start: Partial<StartOptions> = {},
): Instruction {
  const name = waitName(context, group)
  return spawn(waitAddress(name), {
    name,
    group,
    upstream: [],
    soakMs: 0,
    plan,
    ...startOptionsOf(context),
    ...start,
  })
}

/** Before fold version 16, a job locks all its groups at its start, and replans all of them together. */
export function legacyHoldsAllLocks(_: JobContext, { at }: Stamped): boolean {
  return at.fold < SINCE.waitsHoldNoLock
}

export const orderGuards = {
  hasUpstreamGroups: (context: JobContext, { group }: Waiting): boolean =>
    orderOfGroup(context, group) !== undefined,
  legacyHoldsAllLocks,
  isNotLegacyRecord: (context: JobContext, event: Stamped): boolean => !legacyHoldsAllLocks(context, event),
  isLockOfUnstartedGroup: ({ outcomes }: JobContext, { resource }: LockGranted): boolean =>
    isUnstarted(outcomes, groupOfLock(resource)),
}

export const orderUpdates = {
  markGroupWaiting: ({ outcomes }: JobContext, { group }: Waiting): Partial<JobContext> => ({
    outcomes: withOutcome(outcomes, {
      group,
      revision: null,
      outcome: 'pending',
      reason: 'waiting for upstream',
    }),
  }),
  markGroupReplanning: ({ outcomes }: JobContext, { group }: Waiting): Partial<JobContext> => ({
    outcomes: withOutcome(outcomes, replanningOutcome(group)),
  }),
  markGatedGroups({ plan, outcomes }: JobContext): Partial<JobContext> {
    if (plan?.gated === undefined) return {}
    const gated = new Set(plan.gated)
    return {
      sharesGroups: true,
      outcomes: outcomes.map(one =>
        one.outcome === 'pending' && gated.has(one.group) ? replanningOutcome(one.group) : one,
      ),
    }
  },
  addGroup: ({ groups }: JobContext, { order }: Join): Partial<JobContext> => ({
    groups: [...new Set([...groups, order.group])].sort(),
  }),
  addGroupToOrder: ({ plan, outcomes }: JobContext, { order }: Join): Partial<JobContext> => ({
    plan: plan && { ...plan, order: [...(plan.order ?? []).filter(one => one.group !== order.group), order] },
    outcomes: [...outcomes.filter(one => one.group !== order.group), replanningOutcome(order.group)],
    sharesGroups: true,
  }),
  setUntestedKeys: (
    { untested = [] }: JobContext,
    { group, keys }: On<JobEvent, 'GROUP_UNTESTED'>,
  ): Partial<JobContext> => ({
    untested: [...untested.filter(one => one.group !== group), ...(keys.length > 0 ? [{ group, keys }] : [])],
  }),
  countReplan: ({ staleCount }: JobContext): Partial<JobContext> => ({ staleCount: staleCount + 1 }),
  legacyMarkGroupDue: ({ due = [] }: JobContext, { group }: Waiting): Partial<JobContext> => ({
    due: [...due, group],
  }),
  markLockedGroupDue: ({ due = [] }: JobContext, { resource }: LockGranted): Partial<JobContext> => ({
    due: [...new Set([...due, groupOfLock(resource)])],
  }),
  clearDueGroups: (): Partial<JobContext> => ({ due: undefined }),
}

export const orderInstructions = {
  /** Starts the rollouts that come after no other group, and a wait for each of the rest. */
  startRollouts(context: JobContext): readonly Instruction[] {
    const start = startOptionsOf(context)
    const gated = new Set(context.plan?.gated)
    return (context.plan?.groups ?? []).map(plan => {
      const order = orderOfGroup(context, plan.group)
      if (order === undefined && gated.has(plan.group)) return waitForLock(context, plan.group)
      if (order === undefined)
        return locksAtStart(context, plan.group)
          ? startGroup(start, plan, context.undoes)
          : waitForLock(context, plan.group, plan)
      const name = waitName(context, plan.group)
      return spawn(waitAddress(name), {
        ...order,
        ...start,
        plan: gated.has(plan.group) ? null : plan,
        ...(!usesLegacyWaits(context) && { name }),
      })
    })
  },
  spawnWaitForNewGroup(context: JobContext, { order }: Join): Instruction {
    const name = waitName(context, order.group)
    return spawn(waitAddress(name), { ...order, ...startOptionsOf(context), name, plan: null })
  },
  replanGroup: (context: JobContext, { group, isPaused }: On<JobEvent, 'GROUP_WITHDRAWN'>): Instruction =>
    waitForLock(context, group, null, {
      ...(context.isGoingBack && { restoresAs: 'rolled-back' }),
      ...(isPaused && { isPaused }),
    }),
  failStaleGroup: ({ id }: JobContext, { group, at }: Waiting): Instruction => {
    const reason = storedText(at).groupKeptChanging
    return send(jobAddress(id), { type: 'GROUP_ENDED', group, revision: null, outcome: 'failed', reason })
  },
  /** An upstream group that is not part of the job counts as unchanged. */
  reportEndedUpstreamToWait: (context: JobContext, { group }: Waiting): readonly Instruction[] =>
    (orderOfGroup(context, group)?.upstream ?? [])
      .map(
        one =>
          outcomeIn(context.outcomes, one.group) ?? { ...one, revision: null, outcome: 'unchanged' as const },
      )
      .filter(({ outcome }) => outcome !== 'pending')
      .map(one => upstreamEnded(context, group, one)),
  reportEndToDownstreamWaits: (context: JobContext, ended: GroupEnded): readonly Instruction[] =>
    unstarted(context)
      .filter(({ upstream }) => upstream.some(({ group }) => group === ended.group))
      .map(({ group }) => upstreamEnded(context, group, ended)),
  lockDueGroup: (context: JobContext, { group }: Waiting): Instruction => acquire(context, lockOf(group)),
  /** One admission serves all groups that become due before it arrives. A rollback must not wait for that one. */
  requestFreezeCheckOnce: (context: JobContext): readonly Instruction[] =>
    context.due?.length === 1 || context.isGoingBack === true ? [requestFreezeCheck(context)] : [],
  cancelDueFreezeCheck: ({ id, due }: JobContext): readonly Instruction[] =>
    due === undefined ? [] : [send(CLUSTER, { type: 'WITHDRAW', job: id })],
  discardDuePlans: (context: JobContext, { at }: Stamped): readonly Instruction[] =>
    (at.fold < SINCE.frozenWaitsReplan ? [] : (context.due ?? [])).map(group =>
      send(waitAddress(waitName(context, group)), { type: 'DISCARD_PLAN', job: context.id }),
    ),
  startDueGroups: (context: JobContext): readonly Instruction[] =>
    (context.due ?? []).map(group =>
      send(waitAddress(waitName(context, group)), { type: 'START', job: context.id }),
    ),
  cancelWaits: (context: JobContext): readonly Instruction[] =>
    sendToWaits(context, { type: 'STOP', reason: 'cancelled' }),
  legacyEndWaits: (context: JobContext): readonly Instruction[] => sendToWaits(context, { type: 'DISMISS' }),
}
