// How a job yields to a later job, which replaces its values or is immediate.

import { groupAddress, jobAddress, waitAddress } from '../domain/addresses.ts'
import { type Instruction, send } from '../domain/instruction.ts'
import type { On } from '../domain/statechart.ts'
import type { JobContext, JobEvent, JobOutcome } from './context.ts'
import { groupOfLock } from './locks.ts'
import { sendToWaits, waitName } from './order.ts'

type Replaced = On<JobEvent, 'REPLACED' | 'FOLLOW'>
type Replan = On<JobEvent, 'REPLAN'>
type LockLost = On<JobEvent, 'LOCK_LOST'>
type SuccessorEnded = On<JobEvent, 'SUCCESSOR_ENDED'>

export function supersededReason(by: string): string {
  return `superseded by job ${by}`
}

function withdraw({ id }: JobContext, group: string, reason: string): Instruction {
  return send(groupAddress(group), { type: 'WITHDRAW', job: id, reason })
}

export const supersedingGuards = {
  hasJobsAhead: ({ behind }: JobContext): boolean => behind !== undefined,
  hasNoJobsAhead: ({ behind }: JobContext): boolean => behind === undefined,
  successorSucceeded: (_: JobContext, { state }: SuccessorEnded): boolean => state === 'succeeded',
  successorFailed: (_: JobContext, { state }: SuccessorEnded): boolean => state === 'failed',
}

export const supersedingUpdates = {
  recordNextJob: (
    _: JobContext,
    { by, ownVersions }: On<JobEvent, 'QUEUED_BEHIND'>,
  ): Partial<JobContext> => ({ next: by, ownVersions }),
  removeJobAhead({ behind = [] }: JobContext, { job }: On<JobEvent, 'AHEAD_ENDED'>): Partial<JobContext> {
    const others = behind.filter(one => one !== job)
    return { behind: others.length === 0 ? undefined : others }
  },
  markSuperseded: (_: JobContext, { by }: Replaced): Partial<JobContext> => ({
    supersededBy: by,
    reason: supersededReason(by),
  }),
  markPendingGroupsAborted: ({ outcomes }: JobContext, { by }: Replaced): Partial<JobContext> => ({
    outcomes: outcomes.map(one =>
      one.outcome === 'pending' ? { ...one, outcome: 'aborted', reason: supersededReason(by) } : one,
    ),
  }),
  clearScopeAndProgress: (): Partial<JobContext> => ({
    scope: { paths: [], layers: [] },
    outcomes: [],
    locks: [],
    held: 0,
    lost: undefined,
    hasOwnWaits: undefined,
  }),
  /** A successor that ended in the queue has no outcomes. */
  copySuccessorOutcomes({ groups }: JobContext, { outcomes, state }: SuccessorEnded): Partial<JobContext> {
    const theirs = new Map(outcomes.map(one => [one.group, one]))
    const outcome = state === 'succeeded' ? 'unchanged' : 'aborted'
    return {
      outcomes: groups.map(
        (group): JobOutcome => theirs.get(group) ?? { group, revision: null, outcome, reason: null },
      ),
    }
  },
  narrowScope: (_: JobContext, { scope, by }: Replan): Partial<JobContext> =>
    scope === undefined ? {} : { scope, narrowedBy: by },
  markGroupsShared: (): Partial<JobContext> => ({ sharesGroups: true }),
  removeDueGroup: ({ due }: JobContext, { resource }: LockLost): Partial<JobContext> =>
    due === undefined ? {} : { due: due.filter(group => group !== groupOfLock(resource)) },
}

export const supersedingInstructions = {
  releaseNextJob: ({ id, next }: JobContext): readonly Instruction[] =>
    next === undefined ? [] : [send(jobAddress(next), { type: 'AHEAD_ENDED', job: id })],
  withdrawRolloutsAndEndWaits: (context: JobContext, { by }: Replaced): readonly Instruction[] => [
    ...sendToWaits(context, { type: 'DISMISS' }),
    ...context.outcomes
      .filter(({ outcome }) => outcome === 'pending')
      .map(({ group }) => withdraw(context, group, supersededReason(by))),
  ],
  discardWaitPlansAndWithdrawRollouts: (
    context: JobContext,
    { groups, by, scope, lostPaths }: Replan,
  ): readonly Instruction[] => [
    ...sendToWaits(context, {
      type: 'DISCARD_PLAN',
      ...(scope && { isNarrowed: true }),
      ...(lostPaths && { lostPaths }),
    }),
    ...groups.map(group => withdraw(context, group, supersededReason(by))),
  ],
  withdrawRolloutAndDeferWait(context: JobContext, { resource, to }: LockLost): readonly Instruction[] {
    const group = groupOfLock(resource)
    return [
      send(groupAddress(group), {
        type: 'WITHDRAW',
        job: context.id,
        reason: `interrupted by job ${to}`,
        isInterruption: true,
      }),
      send(waitAddress(waitName(context, group)), { type: 'DEFER', job: context.id }),
    ]
  },
  reportEndToSupersededJobs: (
    { replaces = [], outcomes }: JobContext,
    _: unknown,
    { state }: { readonly state: string },
  ): readonly Instruction[] =>
    replaces.map(job => send(jobAddress(job), { type: 'SUCCESSOR_ENDED', state, outcomes })),
}
