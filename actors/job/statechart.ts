import { configSetAddress } from '../vocabulary/address.ts'
import { CLUSTER, groupAddress, lockAddress, stackAddress } from '../vocabulary/addresses.ts'
import { defineStatechart, type On, type Stamped } from '../vocabulary/statechart.ts'
import { SINCE } from '../vocabulary/fold-version.ts'
import { emit, type Stamp, send } from '../vocabulary/instruction.ts'
import { isFailure, type JobContext, type JobEvent, type JobInput, tallyOf, withOutcome } from './context.ts'
import { orderInstructions, orderIn, orderUpdates, toWaits } from './order.ts'
import {
  allStacks,
  compactWidePlan,
  failureOf,
  openStacks,
  pending,
  rollBackPending,
  unchangedGroups,
  withoutGroups,
} from './outcomes.ts'
import { mayRelease, release } from './early-release.ts'
import { storedText } from '../vocabulary/stored-text.ts'

/** Maximum number of finished jobs that stay readable. Older ones remain only in the journal. */
export const JOBS_KEPT_MAX = 2_000
/** Maximum number of times that a job recompiles after a concurrent change to a group. The job then fails. */
const STALE_MAX = 16

type Context = JobContext & { readonly restore: JobInput['restore'] }

/**
 * Tracks a change from acceptance to completion. The job acquires locks in name order, compiles a plan, passes the
 * freeze barrier and runs one rollout per group. It succeeds, fails or is canceled. While it waits, its state shows
 * why.
 */
export const jobStatechart = defineStatechart<Context>()({
  kind: 'job',
  name: 'job@2',
  retain: JOBS_KEPT_MAX,
  initialContext(initial, at) {
    return {
      // Keep the spread after this member. After a leading spread, Node 20 takes microseconds for each added member.
      held: 0,
      ...initial,
      restore: initial.restore,
      planSeq: at.seq,
      outcomes: [],
      staleCount: 0,
      supersededBy: null,
      reason: null,
      error: null,
      createdAtMs: at.wallMs,
      createdSeq: at.seq,
      finishedAtMs: null,
    }
  },
  config: {
    initial: 'accepted',
    on: { STACK_ENDED: { actions: 'noteStack' }, LOGGED: { actions: 'noteLog' } },
    states: {
      accepted: {
        entry: 'announceAccepted',
        always: [
          { guard: 'isControl', target: 'rolling', actions: ['noteRollback', 'tellRollback'] },
          { guard: 'isOnlyDeploying', target: 'deploying' },
          { guard: 'isNothingToDo', target: 'succeeded' },
          { target: 'locking' },
        ],
      },
      locking: {
        entry: 'askForLock',
        on: {
          LOCK_GRANTED: [
            { guard: 'isLastLock', target: 'compiling', actions: 'noteLock' },
            { actions: ['noteLock', 'askForLock'] },
          ],
          CANCEL: { target: 'cancelled', actions: 'acknowledge' },
          REPLACED: { target: 'cancelled', actions: 'noteReplaced' },
        },
      },
      compiling: {
        always: [
          { guard: 'isDeletion', target: 'admitting' },
          { guard: 'isPlanOfThisRecord', target: 'admitting' },
        ],
        entry: ['clearReason', 'askForPlan'],
        on: {
          COMPILED: [
            { guard: 'isAnotherPlan', target: 'failed', actions: ['notePlan', 'notePlanMoved'] },
            { target: 'admitting', actions: ['notePlan', 'declareAgain'] },
          ],
          COMPILE_FAILED: { target: 'failed', actions: 'noteError' },
          CANCEL: { target: 'cancelled', actions: 'acknowledge' },
          REPLACED: { target: 'cancelled', actions: 'noteReplaced' },
        },
      },
      admitting: {
        description: 'Waiting for the freeze check, the last step before staging.',
        entry: 'enter',
        on: {
          ADMITTED: [
            { guard: 'isDeletion', target: 'succeeded', actions: 'deleteGroups' },
            { guard: 'isPlanOfThisRecord', target: 'rolling', actions: ['noteRolling', 'tellRoll'] },
            { target: 'compiling', description: 'The plan expired during the freeze.' },
          ],
          FROZEN: { actions: 'noteFrozen' },
          CANCEL: { target: 'cancelled', actions: ['withdraw', 'acknowledge'] },
          REPLACED: { target: 'cancelled', actions: ['withdraw', 'noteReplaced'] },
        },
      },
      rolling: {
        initial: 'running',
        exit: ['withdrawIfDue', 'clearDue'],
        always: [
          { guard: 'areStacksLeft', target: 'deploying', actions: 'releaseLocks' },
          { guard: 'allCommitted', target: 'succeeded' },
          { guard: 'allEnded', target: 'failed', actions: 'noteFailure' },
        ],
        on: {
          GROUP_STARTED: [
            { guard: 'hasWaited', actions: 'noteOutcome' },
            { actions: ['noteOutcome', 'releaseEnded'] },
          ],
          GROUP_WAITING: { actions: ['noteWaiting', 'tellFinishedUpstream', 'releaseEnded'] },
          GROUP_DUE: { actions: ['noteDue', 'enterOnce'] },
          ADMITTED: { actions: ['startDue', 'clearDue'] },
          GROUP_ENDED: [
            {
              guard: 'takesSiblingsDown',
              actions: ['noteEnd', 'tellDownstream', 'undoSiblings', 'reopenSiblings'],
            },
            // The group settled in the same record in which a sibling failed, before it received the rollback.
            { guard: 'comesTooLate', actions: 'rollBackToo' },
            { actions: ['noteEnd', 'tellDownstream', 'releaseGroup'] },
          ],
          GROUP_STALE: [
            { guard: 'isStaleTooOften', target: 'failed', actions: ['dismissWaits', 'noteStaleFailure'] },
            { target: 'compiling', actions: ['dismissWaits', 'noteStale'] },
          ],
          CANCEL: [
            { guard: 'isAbort', actions: ['cancelWaits', 'undoAll', 'abortStacks', 'acknowledge'] },
            { actions: ['cancelWaits', 'acknowledge'] },
          ],
        },
        states: {
          running: { on: { GROUP_PAUSED: { target: 'paused', actions: 'notePaused' } } },
          paused: { exit: 'clearReason', on: { GROUP_RESUMED: 'running' } },
        },
      },
      deploying: {
        description: 'Waiting for the results of its deployment operations.',
        always: [
          { guard: 'isAllDeployed', target: 'succeeded' },
          { guard: 'isAllCancelled', target: 'cancelled', actions: 'noteStackFailure' },
          { guard: 'haveStacksEnded', target: 'failed', actions: 'noteStackFailure' },
        ],
        on: { CANCEL: { actions: ['abortStacks', 'acknowledge'] } },
      },
      succeeded: { type: 'final', entry: finalActions('succeeded') },
      failed: { type: 'final', entry: finalActions('failed') },
      cancelled: { type: 'final', entry: ['abortStacks', ...finalActions('cancelled')] },
    },
  },
  guards: {
    isControl: ({ kind }) => kind === 'rollback',
    isNothingToDo: ({ locks }) => locks.length === 0,
    isOnlyDeploying: ({ locks, stacks }) => locks.length === 0 && stacks !== undefined,
    areStacksLeft: ({ stacks, outcomes }) => stacks !== undefined && tallyOf(outcomes).pending === 0,
    haveStacksEnded: context => openStacks(context).length === 0,
    isAllDeployed: context => allStacks(context, 'succeeded') && tallyOf(context.outcomes).failed === 0,
    isAllCancelled: context => allStacks(context, 'cancelled') && context.outcomes.length === 0,
    isLastLock: ({ held, locks }) => held + 1 >= locks.length,
    isDeletion: ({ kind }) => kind === 'delete-group',
    isPlanOfThisRecord: ({ plan, planSeq }, { at }: On<JobEvent, 'LOCK_GRANTED'>) =>
      plan !== null && planSeq === at.seq,
    isAnotherPlan: ({ planDigest }, { plan }: On<JobEvent, 'COMPILED'>) =>
      planDigest !== null && plan.digest !== planDigest,
    allEnded: ({ outcomes }) => tallyOf(outcomes).pending === 0,
    allCommitted: ({ outcomes }) => tallyOf(outcomes).pending + tallyOf(outcomes).failed === 0,
    // Fires only once. Each rolled-back sibling also reports a failure, which would notify all the others again.
    takesSiblingsDown: ({ onFailure, isGoingBack }, { outcome }: On<JobEvent, 'GROUP_ENDED'>) =>
      onFailure === 'rollback-all' && isFailure(outcome) && isGoingBack !== true,
    // A non-null `reason` means that the group cannot roll back.
    comesTooLate: ({ onFailure, outcomes }, { outcome, reason }: On<JobEvent, 'GROUP_ENDED'>) =>
      onFailure === 'rollback-all' &&
      outcome === 'committed' &&
      reason === null &&
      tallyOf(outcomes).failed > 0,
    hasWaited: (context, { group }: On<JobEvent, 'GROUP_STARTED'>) => orderIn(context, group) !== undefined,
    isStaleTooOften: ({ staleCount }) => staleCount >= STALE_MAX,
    isAbort: (_, { mode }: On<JobEvent, 'CANCEL'>) => mode === 'abort-and-observe',
  },
  updates: {
    ...orderUpdates,
    noteFrozen: () => ({ reason: 'the cluster is frozen' }),
    noteLock: ({ held }) => ({ held: held + 1 }),
    clearReason: () => ({ reason: null }),
    noteReplaced: (_, { by }: On<JobEvent, 'REPLACED'>) => ({
      supersededBy: by,
      reason: `superseded by job ${by}`,
    }),
    notePlan: (_, { plan, shared, at }: On<JobEvent, 'COMPILED'>) => ({
      plan: withoutGroups(plan, shared),
      planSeq: at.seq,
      supersededBy: shared[0]?.job ?? null,
      outcomes: shared.map(({ group, revision, outcome, reason }) => ({ group, revision, outcome, reason })),
    }),
    notePlanMoved: (_, { at }: Stamped) => ({
      reason: storedText(at).planChanged,
      error: { code: 'KONOR_ENGINE_PLAN_MOVED', message: storedText(at).planDigestDiffers },
    }),
    noteError: (_, { code, message }: On<JobEvent, 'COMPILE_FAILED'>) => ({
      reason: message,
      error: { code, message },
    }),
    noteRolling: ({ plan, outcomes, groups }) => ({
      outcomes: [
        ...outcomes,
        ...(plan?.groups ?? []).map(({ group }) => pending(group)),
        // A group whose declaration changed without new content has nothing to roll out.
        ...unchangedGroups(groups, plan, outcomes),
      ],
    }),
    noteRollback: ({ groups }) => ({ outcomes: groups.map(pending) }),
    noteOutcome: ({ outcomes }, { group, revision }: On<JobEvent, 'GROUP_STARTED'>) => ({
      outcomes: withOutcome(outcomes, { group, revision, outcome: 'pending', reason: null }),
    }),
    noteEnd: ({ outcomes }, { group, revision, outcome, reason }: On<JobEvent, 'GROUP_ENDED'>) => ({
      outcomes: withOutcome(outcomes, { group, revision, outcome, reason }),
    }),
    reopenSiblings: ({ outcomes }, { group, at }: On<JobEvent, 'GROUP_ENDED'>) => ({
      ...((at.fold ?? 0) < SINCE.siblingsRollBackOnce ? {} : { isGoingBack: true as const }),
      outcomes: outcomes.map(one =>
        one.group !== group && one.outcome === 'committed' ? { ...one, outcome: 'pending' as const } : one,
      ),
    }),
    noteStale: ({ staleCount }) => ({
      staleCount: staleCount + 1,
      plan: null,
      outcomes: [],
      isGoingBack: undefined,
    }),
    noteStaleFailure: (_, { at }: Stamped) => ({ reason: storedText(at).groupKeptChanging }),
    notePaused: (_, { reason }: On<JobEvent, 'GROUP_PAUSED'>) => ({ reason }),
    noteFailure: ({ outcomes }, { at }: Stamped) => ({ reason: failureOf(outcomes, storedText(at)) }),
    noteStack: ({ stackOutcomes = [] }, { path, outcome, reason, rollout }: On<JobEvent, 'STACK_ENDED'>) => ({
      stackOutcomes: [...stackOutcomes, { path, outcome, reason, rollout }],
    }),
    noteLog: ({ logs = [] }, { part }: On<JobEvent, 'LOGGED'>) => ({
      logs: logs.some(({ id }) => id === part.id)
        ? logs.map(one => (one.id === part.id ? part : one))
        : [...logs, part],
    }),
    noteStackFailure: ({ outcomes, stackOutcomes = [] }, { at }: Stamped) => {
      const reasons = stackOutcomes.flatMap(one => (one.reason === null ? [] : `${one.path}: ${one.reason}`))
      return {
        reason: [failureOf(outcomes, storedText(at)), ...reasons.slice(0, 5)].filter(Boolean).join('; '),
      }
    },
    noteFinished: (context, { at }: { readonly at: Stamp }) => ({
      finishedAtMs: at.wallMs,
      ...compactWidePlan(context, at),
    }),
  },
  instructions: {
    ...orderInstructions,
    announceAccepted: ({ id, kind, by }) => emit('job.accepted', { job: id, kind, by }),
    acknowledge: () => ({ do: 'reply', body: null }),
    enter: ({ id }) => send(CLUSTER, { type: 'ENTER', job: id }),
    withdraw: ({ id }) => send(CLUSTER, { type: 'WITHDRAW', job: id }),
    askForLock: ({ id, locks, held }) => {
      const resource = locks[held]
      return resource === undefined ? [] : send(lockAddress(resource), { type: 'ACQUIRE', job: id })
    },
    releaseLocks: ({ id, locks, held }) =>
      // Include the next lock, because the job may still be in its queue.
      locks.slice(0, held + 1).map(resource => send(lockAddress(resource), { type: 'RELEASE', job: id })),
    // Release early, so that other jobs need not wait for the slowest group. Until all groups have started, this job
    // may have to replan all of them.
    releaseGroup: (context, { group, at }: On<JobEvent, 'GROUP_ENDED'>) =>
      mayRelease(context, at) ? release(context, group) : [],
    releaseEnded: (context, { at }: On<JobEvent, 'GROUP_STARTED'>) =>
      mayRelease(context, at)
        ? context.outcomes
            .filter(({ outcome }) => outcome !== 'pending')
            .flatMap(({ group }) => release(context, group))
        : [],
    askForPlan: ({ id, kind, plan, planSeq }, { at }: On<JobEvent, 'LOCK_GRANTED'>) =>
      kind === 'delete-group' || (plan !== null && planSeq === at.seq)
        ? []
        : { do: 'effect', key: `job/${id}#compile.${at.seq}`, kind: 'compile', data: { job: id } },
    declareAgain: ({ id, by }, { redeclared = [] }: On<JobEvent, 'COMPILED'>) =>
      redeclared.map(({ path, declare }) =>
        send(configSetAddress(path), { type: 'DECLARE', ...declare, by, job: id }),
      ),
    tellRollback: ({ id, groups, restore }) =>
      groups.map(group =>
        send(groupAddress(group), { type: 'ROLLBACK', job: id, to: restore ?? null, outcome: 'committed' }),
      ),
    undoAll: ({ outcomes }) => rollBackPending(outcomes, 'cancelled'),
    undoSiblings: ({ id, outcomes, plan }, { group, at }: On<JobEvent, 'GROUP_ENDED'>) => [
      ...toWaits({ id, outcomes, plan }, { type: 'STOP', reason: 'sibling-failed' }),
      ...rollBackPending(
        outcomes.filter(one => one.group !== group),
        'sibling-failed',
      ),
      ...outcomes
        .filter(one => one.group !== group && one.outcome === 'committed')
        .map(({ group: sibling, revision }) =>
          (at.fold ?? 0) < SINCE.siblingsKeepManualRollback
            ? send(groupAddress(sibling), { type: 'ROLLBACK', job: id, to: null, outcome: 'rolled-back' })
            : send(groupAddress(sibling), { type: 'REVERT', job: id, revision: revision ?? 0 }),
        ),
    ],
    rollBackToo: ({ id }, { group }: On<JobEvent, 'GROUP_ENDED'>) =>
      send(groupAddress(group), { type: 'ROLLBACK', job: id, to: null, outcome: 'rolled-back' }),
    abortStacks: (context, { mode }: Partial<On<JobEvent, 'CANCEL'>>) =>
      openStacks(context).map(path =>
        send(stackAddress(path), {
          type: 'ABORT',
          by: `the cancellation of job ${context.id}`,
          job: context.id,
          isGentle: mode !== 'abort-and-observe',
        }),
      ),
    deleteGroups: ({ groups }) => groups.map(group => send(groupAddress(group), { type: 'DELETE' })),
    announceEnded: (
      { id, kind, outcomes, reason, stacks },
      _: unknown,
      { state }: { readonly state: string },
    ) =>
      emit('job.ended', {
        job: id,
        kind,
        state,
        reason: reason ?? '',
        groups: outcomes.map(one => ({ ...one })),
        // The reason quotes engine output. The paths hide the event from users without a role on them.
        ...(stacks && { deployments: stacks }),
      }),
  },
})

function finalActions(state: string) {
  return ['noteFinished', 'releaseLocks', { type: 'announceEnded', params: { state } }] as const
}
