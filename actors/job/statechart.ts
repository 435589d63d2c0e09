import { configSetAddress } from '../domain/address.ts'
import { groupAddress, deploymentStateAddress } from '../domain/addresses.ts'
import { defineStatechart, type On, type Stamped } from '../domain/statechart.ts'
import { SINCE } from '../domain/fold-version.ts'
import { emit, type Instruction, type Stamp, send } from '../domain/instruction.ts'
import {
  isFailure,
  type JobContext,
  type JobEvent,
  type JobInput,
  type JobOutcome,
  tallyOf,
  withOutcome,
} from './context.ts'
import {
  orderGuards,
  orderInstructions,
  orderUpdates,
  replanningOutcome,
  sendToWaits,
  waitForLock,
  legacyHoldsAllLocks,
} from './order.ts'
import {
  allDeploymentsEndedAs,
  compactWidePlan,
  failureText,
  outcomesWithSkipped,
  unfinishedDeployments,
  pendingOutcome,
  rollBackPending,
  unchangedGroups,
  withoutGroups,
} from './outcomes.ts'
import { blockingInstructions, blockingUpdates } from './blocking.ts'
import { lockGuards, lockInstructions, lockUpdates } from './locks.ts'
import { supersedingGuards, supersedingInstructions, supersedingUpdates } from './superseding.ts'
import { storedText } from '../domain/stored-text.ts'

/** This many of the newest finished jobs stay readable, and as many real changes. The journal has the rest. */
export const JOBS_KEPT_MAX = 2_000
/** Maximum number of times that a job recompiles after a concurrent change to a group. The job then fails. */
const REPLANS_MAX = 16

type Context = JobContext & { readonly restore: JobInput['restore'] }

/** Transitions of the states before the freeze barrier. */
const QUEUED = {
  CANCEL: { target: 'cancelled', actions: 'replyToCaller' },
  REPLACED: { target: 'cancelled', actions: 'markSuperseded' },
} as const

/** Transitions of the states at the freeze barrier. */
const AT_BARRIER = {
  FROZEN: { actions: 'setFrozenReason' },
  CANCEL: { target: 'cancelled', actions: ['cancelFreezeCheck', 'replyToCaller'] },
  REPLACED: { target: 'cancelled', actions: ['cancelFreezeCheck', 'markSuperseded'] },
} as const

/**
 * Tracks a change from acceptance to completion. The job acquires locks in name order, compiles a plan, passes the
 * freeze barrier and runs one rollout per group. It succeeds, fails or is canceled. While it waits, its state shows
 * why.
 */
export const jobStatechart = defineStatechart<Context>()({
  kind: 'job',
  name: 'job@2',
  retain: JOBS_KEPT_MAX,
  isMinor: ({ isEmpty }) => isEmpty === true,
  initialContext({ needsNewPlan, ...initial }, at) {
    return {
      // Keep the spread after this member. After a leading spread, Node 20 takes microseconds for each added member.
      held: 0,
      ...initial,
      restore: initial.restore,
      planSeq: needsNewPlan ? 0 : at.seq,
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
    on: {
      STACK_ENDED: { actions: 'recordDeploymentOutcome' },
      LOGGED: { actions: 'recordLogPart' },
      FOLLOW: {
        target: '.following',
        actions: [
          'cancelFreezeCheck',
          'withdrawRolloutsAndEndWaits',
          'releaseLocks',
          'clearScopeAndProgress',
          'markSuperseded',
        ],
      },
      QUEUED_BEHIND: { actions: 'recordNextJob' },
      JOIN: { actions: 'addGroup' },
      REPLAN: { actions: ['narrowScope', 'discardWaitPlansAndWithdrawRollouts', 'wakeWaitsIfNarrowed'] },
      WAIT_BLOCKED: { actions: 'addBlockedWait' },
      WAIT_UNBLOCKED: { actions: 'removeBlockedWait' },
    },
    states: {
      accepted: {
        entry: 'announceAccepted',
        always: [
          { guard: 'isRollback', target: 'rolling', actions: ['initRollbackOutcomes', 'startRollbacks'] },
          { guard: 'hasJobsAhead', target: 'queued' },
          { guard: 'hasOnlyDeployments', target: 'deploying' },
          { guard: 'hasNothingToRollOut', target: 'succeeded' },
          { guard: 'needsFreezeCheckFirst', target: 'thawing' },
          { target: 'locking', meta: { isNormal: true } },
        ],
      },
      queued: {
        description:
          'Its keys were replaced too often, so the jobs that deliver their earlier values end first.',
        always: { guard: 'hasNoJobsAhead', target: 'locking' },
        on: { ...QUEUED, AHEAD_ENDED: { actions: 'removeJobAhead' } },
      },
      thawing: {
        description:
          'The job is urgent, and must not interrupt other jobs until it has passed the freeze check.',
        entry: 'requestFreezeCheck',
        exit: 'clearReason',
        on: { ...AT_BARRIER, ADMITTED: 'locking' },
      },
      locking: {
        entry: 'requestNextLock',
        always: { guard: 'hasAllLocks', target: 'compiling' },
        on: {
          ...QUEUED,
          LOCK_GRANTED: [
            { guard: 'isLostLock', actions: 'removeLostLock' },
            { actions: ['countGrantedLock', 'requestNextLock'] },
          ],
          LOCK_LOST: { actions: 'addLostLock' },
        },
      },
      compiling: {
        always: [
          { guard: 'isGroupDeletion', target: 'admitting' },
          { guard: 'isPlanCurrent', target: 'admitting' },
        ],
        entry: ['clearReason', 'requestPlan'],
        on: {
          ...QUEUED,
          COMPILED: [
            {
              guard: 'differsFromExpectedPlan',
              target: 'failed',
              actions: ['setPlanAndSharedOutcomes', 'setPlanMismatchError'],
            },
            { target: 'admitting', actions: ['setPlanAndSharedOutcomes', 'redeclareConfigSets'] },
          ],
          COMPILE_FAILED: { target: 'failed', actions: 'setCompileError' },
          LOCK_LOST: { target: 'locking', actions: 'addLostLock' },
        },
      },
      admitting: {
        description: 'Waiting for the freeze check, the last step before staging.',
        entry: 'requestFreezeCheck',
        on: {
          ...AT_BARRIER,
          ADMITTED: [
            { guard: 'isGroupDeletion', target: 'succeeded', actions: 'deleteGroups' },
            {
              guard: 'isPlanCurrent',
              target: 'rolling',
              actions: [
                'enableGroupSharingWithOtherJobs',
                'initGroupOutcomes',
                'markGatedGroups',
                'startRollouts',
                'wakeWaitsOfEndedGroups',
              ],
            },
            { target: 'compiling', description: 'The plan expired during the freeze.' },
          ],
          LOCK_LOST: { target: 'locking', actions: ['cancelFreezeCheck', 'clearReason', 'addLostLock'] },
        },
      },
      rolling: {
        initial: 'running',
        exit: ['cancelDueFreezeCheck', 'clearDueGroups'],
        always: [
          { guard: 'areOnlyDeploymentsLeft', target: 'deploying', actions: 'releaseLocks' },
          { guard: 'allGroupsSucceeded', target: 'succeeded', meta: { isNormal: true } },
          { guard: 'allGroupsEnded', target: 'failed', actions: 'setGroupFailureReason' },
        ],
        on: {
          GROUP_STARTED: [
            { guard: 'hasUpstreamGroups', actions: 'recordGroupRevision' },
            { actions: ['recordGroupRevision', 'releaseEndedGroupLocks'] },
          ],
          GROUP_WAITING: {
            actions: [
              'markGroupWaiting',
              'releaseWaitingGroupLock',
              'reportEndedUpstreamToWait',
              'releaseEndedGroupLocks',
            ],
          },
          GROUP_BLOCKED: {
            actions: ['markGroupsShared', 'releaseBlockedGroupLock', 'releaseEndedGroupLocks'],
          },
          WORKLOADS_PAUSED: { actions: 'recordPausedNodes' },
          GROUP_UNTESTED: { actions: 'setUntestedKeys' },
          GROUP_DUE: [
            { guard: 'legacyHoldsAllLocks', actions: ['legacyMarkGroupDue', 'requestFreezeCheckOnce'] },
            { actions: 'lockDueGroup' },
          ],
          LOCK_GRANTED: {
            guard: 'isLockOfUnstartedGroup',
            actions: ['markLockedGroupDue', 'requestFreezeCheckOnce'],
          },
          FROZEN: { actions: 'discardDuePlans' },
          ADMITTED: { actions: ['startDueGroups', 'clearDueGroups'] },
          GROUP_ENDED: [
            {
              guard: 'mustRollBackOtherGroups',
              actions: [
                'recordGroupOutcome',
                'reportEndToDownstreamWaits',
                'rollBackOtherGroups',
                'markGoingBackAndReopenCommitted',
                'wakeWaits',
              ],
            },
            // The group settled in the same record in which a sibling failed, before it received the rollback.
            { guard: 'committedAfterOtherGroupFailed', actions: 'rollBackLateGroup' },
            {
              actions: [
                'recordGroupOutcome',
                'reportEndToDownstreamWaits',
                'releaseGroupLock',
                'wakeWaitsOfGroup',
              ],
            },
          ],
          JOIN: { actions: ['addGroup', 'addGroupToOrder', 'spawnWaitForNewGroup'] },
          LOCK_LOST: { actions: ['markGroupsShared', 'removeDueGroup', 'withdrawRolloutAndDeferWait'] },
          LOCK_WANTED: { actions: 'forwardLockWanted' },
          GROUP_WITHDRAWN: { target: '.running', actions: ['markGroupReplanning', 'replanGroup'] },
          GROUP_STALE: [
            {
              guard: 'legacyMayReplanJob',
              target: 'compiling',
              actions: ['legacyEndWaits', 'legacyResetForReplan'],
            },
            {
              guard: 'legacyHoldsAllLocks',
              target: 'failed',
              actions: ['legacyEndWaits', 'legacySetReplanLimitReason'],
            },
            { guard: 'mayReplanGroup', actions: ['countReplan', 'markGroupReplanning', 'replanGroup'] },
            { actions: 'failStaleGroup' },
          ],
          CANCEL: [
            {
              guard: 'isAbort',
              actions: ['cancelWaits', 'rollBackPendingGroups', 'abortDeployments', 'replyToCaller'],
            },
            { actions: ['cancelWaits', 'replyToCaller'] },
          ],
          REPLACED: {
            guard: 'isNotLegacyRecord',
            actions: ['withdrawRolloutsAndEndWaits', 'markPendingGroupsAborted', 'markSuperseded'],
          },
        },
        states: {
          running: { on: { GROUP_PAUSED: { target: 'paused', actions: 'setPauseReason' } } },
          paused: { exit: 'clearReason', on: { GROUP_RESUMED: 'running' } },
        },
      },
      following: {
        description:
          'A later job replaced a value of this job and took over its other changes. This job ends with it.',
        entry: ['releaseNextJob', 'wakeWaits'],
        on: {
          SUCCESSOR_ENDED: [
            { guard: 'hasDeployments', target: 'deploying', actions: 'copySuccessorOutcomes' },
            { guard: 'successorSucceeded', target: 'succeeded', actions: 'copySuccessorOutcomes' },
            { guard: 'successorFailed', target: 'failed', actions: 'copySuccessorOutcomes' },
            { target: 'cancelled', actions: 'copySuccessorOutcomes' },
          ],
        },
      },
      deploying: {
        description: 'Waiting for the results of its deployment operations.',
        entry: ['releaseNextJob', 'wakeWaits'],
        always: [
          { guard: 'allDeploymentsAndGroupsSucceeded', target: 'succeeded' },
          {
            guard: 'hasOnlyCancelledDeployments',
            target: 'cancelled',
            actions: 'setDeploymentFailureReason',
          },
          { guard: 'allDeploymentsEnded', target: 'failed', actions: 'setDeploymentFailureReason' },
        ],
        on: { CANCEL: { actions: ['abortDeployments', 'replyToCaller'] } },
      },
      succeeded: { type: 'final', entry: finalActions('succeeded') },
      failed: { type: 'final', entry: finalActions('failed') },
      cancelled: { type: 'final', entry: ['abortDeployments', ...finalActions('cancelled')] },
    },
  },
  guards: {
    ...lockGuards,
    ...orderGuards,
    ...supersedingGuards,
    isRollback: ({ kind }) => kind === 'rollback',
    hasNothingToRollOut: hasNoRollout,
    hasOnlyDeployments: context => hasNoRollout(context) && context.stacks !== undefined,
    needsFreezeCheckFirst: ({ immediate, passesFreeze }) => immediate !== undefined && passesFreeze !== true,
    hasDeployments: ({ stacks }) => stacks !== undefined,
    areOnlyDeploymentsLeft: ({ stacks, outcomes }) => stacks !== undefined && tallyOf(outcomes).pending === 0,
    allDeploymentsEnded: context => unfinishedDeployments(context).length === 0,
    allDeploymentsAndGroupsSucceeded: context =>
      allDeploymentsEndedAs(context, 'succeeded') &&
      tallyOf(context.outcomes).failed === 0 &&
      context.pausedNodes === undefined,
    hasOnlyCancelledDeployments: context =>
      allDeploymentsEndedAs(context, 'cancelled') && context.outcomes.length === 0,
    isGroupDeletion: ({ kind }) => kind === 'delete-group',
    isPlanCurrent: ({ plan, planSeq }, { at }: Stamped) => plan !== null && planSeq === at.seq,
    differsFromExpectedPlan: ({ planDigest }, { plan }: On<JobEvent, 'COMPILED'>) =>
      planDigest !== null && plan.digest !== planDigest,
    allGroupsEnded: ({ outcomes }) => tallyOf(outcomes).pending === 0,
    allGroupsSucceeded: ({ outcomes, skipped, pausedNodes }) =>
      (skipped ?? pausedNodes) === undefined && tallyOf(outcomes).pending + tallyOf(outcomes).failed === 0,
    // Fires only once. Each rolled-back sibling also reports a failure, which would notify all the others again.
    mustRollBackOtherGroups: ({ onFailure, isGoingBack }, { outcome }: On<JobEvent, 'GROUP_ENDED'>) =>
      onFailure === 'rollback-all' && isFailure(outcome) && isGoingBack !== true,
    // A non-null `reason` means that the group cannot roll back.
    committedAfterOtherGroupFailed: (
      { onFailure, outcomes },
      { outcome, reason }: On<JobEvent, 'GROUP_ENDED'>,
    ) =>
      onFailure === 'rollback-all' &&
      outcome === 'committed' &&
      reason === null &&
      tallyOf(outcomes).failed > 0,
    legacyMayReplanJob: (context, event: Stamped) =>
      legacyHoldsAllLocks(context, event) && context.staleCount < REPLANS_MAX,
    mayReplanGroup: ({ staleCount, groups }) => staleCount < REPLANS_MAX + groups.length,
    isAbort: (_, { mode }: On<JobEvent, 'CANCEL'>) => mode === 'abort-and-observe',
  },
  updates: {
    ...blockingUpdates,
    ...lockUpdates,
    ...orderUpdates,
    ...supersedingUpdates,
    setFrozenReason: () => ({ reason: 'the cluster is frozen' }),
    clearReason: () => ({ reason: null }),
    setPlanAndSharedOutcomes: (_, { plan, shared, at }: On<JobEvent, 'COMPILED'>) => ({
      plan: withoutGroups(plan, shared),
      planSeq: at.seq,
      supersededBy: shared.find(({ job }) => job !== undefined)?.job ?? null,
      outcomes: shared.map(({ group, revision, outcome, reason }) => ({ group, revision, outcome, reason })),
    }),
    setPlanMismatchError: (_, { at }: Stamped) => ({
      reason: storedText(at).planChanged,
      error: { code: 'KONOR_ENGINE_PLAN_MOVED', message: storedText(at).planDigestDiffers },
    }),
    setCompileError: (_, { code, message }: On<JobEvent, 'COMPILE_FAILED'>) => ({
      reason: message,
      error: { code, message },
    }),
    enableGroupSharingWithOtherJobs: (context, event: Stamped) =>
      legacyHoldsAllLocks(context, event)
        ? {}
        : { hasOwnWaits: true, ...(context.plan?.order && { sharesGroups: true }) },
    initGroupOutcomes: ({ plan, outcomes, groups }) => ({
      outcomes: [
        ...outcomes,
        ...(plan?.groups ?? []).map(({ group }) => pendingOutcome(group)),
        // A group whose declaration changed without new content has nothing to roll out.
        ...unchangedGroups(groups, plan, outcomes),
      ],
    }),
    initRollbackOutcomes: ({ groups }) => ({ outcomes: groups.map(pendingOutcome) }),
    recordGroupRevision: ({ outcomes }, { group, revision }: On<JobEvent, 'GROUP_STARTED'>) => ({
      outcomes: withOutcome(outcomes, { group, revision, outcome: 'pending', reason: null }),
    }),
    recordGroupOutcome: (
      { outcomes },
      { group, revision, outcome, reason }: On<JobEvent, 'GROUP_ENDED'>,
    ) => ({
      outcomes: withOutcome(outcomes, { group, revision, outcome, reason }),
    }),
    markGoingBackAndReopenCommitted: (
      { outcomes, sharesGroups },
      { group, at }: On<JobEvent, 'GROUP_ENDED'>,
    ) => ({
      ...(at.fold < SINCE.siblingsRollBackOnce ? {} : { isGoingBack: true as const }),
      outcomes: outcomes.map(one => {
        if (one.group === group || one.outcome !== 'committed') return one
        return sharesGroups === true ? replanningOutcome(one.group) : { ...one, outcome: 'pending' as const }
      }),
    }),
    legacyResetForReplan: ({ staleCount }) => ({
      staleCount: staleCount + 1,
      plan: null,
      outcomes: [],
      isGoingBack: undefined,
    }),
    legacySetReplanLimitReason: (_, { at }: Stamped) => ({ reason: storedText(at).groupKeptChanging }),
    setPauseReason: (_, { reason }: On<JobEvent, 'GROUP_PAUSED'>) => ({ reason }),
    setGroupFailureReason(context, { at }: Stamped) {
      const outcomes = outcomesWithSkipped(context)
      return { outcomes, reason: failureText({ ...context, outcomes }, storedText(at)) }
    },
    recordPausedNodes: ({ pausedNodes = [] }, { group, nodes }: On<JobEvent, 'WORKLOADS_PAUSED'>) => ({
      pausedNodes: [...pausedNodes.filter(one => one.group !== group), { group, nodes }],
    }),
    recordDeploymentOutcome: (
      { stackOutcomes = [] },
      { path, outcome, reason, rollout }: On<JobEvent, 'STACK_ENDED'>,
    ) => ({
      stackOutcomes: [...stackOutcomes, { path, outcome, reason, rollout }],
    }),
    recordLogPart: ({ logs = [] }, { part }: On<JobEvent, 'LOGGED'>) => ({
      logs: logs.some(({ id }) => id === part.id)
        ? logs.map(one => (one.id === part.id ? part : one))
        : [...logs, part],
    }),
    setDeploymentFailureReason: (context, { at }: Stamped) => {
      const { stackOutcomes = [] } = context
      const reasons = stackOutcomes.flatMap(one => (one.reason === null ? [] : `${one.path}: ${one.reason}`))
      return {
        reason: [failureText(context, storedText(at)), ...reasons.slice(0, 5)].filter(Boolean).join('; '),
      }
    },
    markFinishedAndCompact: (context, { at }: { readonly at: Stamp }) => ({
      finishedAtMs: at.wallMs,
      ...(context.scope && { scope: undefined }),
      ...(context.blocks && { blocks: undefined }),
      ...compactWidePlan(context, at),
    }),
  },
  instructions: {
    ...blockingInstructions,
    ...lockInstructions,
    ...orderInstructions,
    ...supersedingInstructions,
    announceAccepted: ({ id, kind, by }) => emit('job.accepted', { job: id, kind, by }),
    replyToCaller: () => ({ do: 'reply', body: null }),
    requestPlan: ({ id, kind, plan, planSeq }, { at }: Stamped) =>
      kind === 'delete-group' || (plan !== null && planSeq === at.seq)
        ? []
        : { do: 'effect', key: `job/${id}#compile.${at.seq}`, kind: 'compile', data: { job: id } },
    redeclareConfigSets: ({ id, by }, { redeclared = [] }: On<JobEvent, 'COMPILED'>) =>
      redeclared.map(({ path, declare }) =>
        send(configSetAddress(path), { type: 'DECLARE', ...declare, by, job: id }),
      ),
    startRollbacks: ({ id, groups, restore, settleMs, failureBudget }) =>
      groups.map(group =>
        send(groupAddress(group), {
          type: 'ROLLBACK',
          job: id,
          to: restore ?? null,
          outcome: 'committed',
          ...(settleMs && { settleMs }),
          ...(failureBudget !== undefined && { failureBudget }),
        }),
      ),
    rollBackPendingGroups: ({ id, outcomes }) => rollBackPending(id, outcomes, 'cancelled'),
    rollBackOtherGroups(context, { group, at }: On<JobEvent, 'GROUP_ENDED'>) {
      const { id } = context
      const siblings = context.outcomes.filter(one => one.group !== group)
      const revert = ({ group: sibling, revision }: JobOutcome): Instruction => {
        // Other jobs may have changed the group since, so only this job's keys can be restored.
        if (context.sharesGroups === true)
          return waitForLock(context, sibling, null, { restoresAs: 'rolled-back' })
        return at.fold < SINCE.siblingsKeepManualRollback
          ? send(groupAddress(sibling), { type: 'ROLLBACK', job: id, to: null, outcome: 'rolled-back' })
          : send(groupAddress(sibling), { type: 'REVERT', job: id, revision: revision ?? 0 })
      }
      return [
        ...sendToWaits(context, { type: 'STOP', reason: 'sibling-failed' }),
        ...rollBackPending(id, siblings, 'sibling-failed'),
        ...siblings.filter(({ outcome }) => outcome === 'committed').map(revert),
      ]
    },
    rollBackLateGroup: ({ id }, { group }: On<JobEvent, 'GROUP_ENDED'>) =>
      send(groupAddress(group), { type: 'ROLLBACK', job: id, to: null, outcome: 'rolled-back' }),
    abortDeployments: (context, { mode }: Partial<On<JobEvent, 'CANCEL'>>) =>
      unfinishedDeployments(context).map(path =>
        send(deploymentStateAddress(path), {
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

/** A job locks no group at its start if every group waits for upstream groups. */
function hasNoRollout({ locks, plan, skipped }: JobContext): boolean {
  return skipped === undefined && locks.length === 0 && plan?.order === undefined
}

function finalActions(state: string) {
  const params = { state }
  return [
    'wakeWaits',
    'markFinishedAndCompact',
    'releaseLocks',
    { type: 'announceEnded', params },
    { type: 'reportEndToSupersededJobs', params },
    'releaseNextJob',
  ] as const
}
