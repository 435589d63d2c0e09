import {
  reportToWaitingJobs,
  reportCommitted,
  reportRestoreResult,
  outcomeOf,
  rollBackJobRevision,
  spawnRestoreRollout,
  spawnRollout,
  sendToJob,
  undoRollout,
  waitingJob,
  withdrawRollout,
  yieldLock,
} from './messages.ts'
import { jobAddress, policyRunAddress, rolloutAddress } from '../domain/addresses.ts'
import { defineStatechart, type On } from '../domain/statechart.ts'
import { SINCE } from '../domain/fold-version.ts'
import { emit, send } from '../domain/instruction.ts'
import {
  type GroupContext,
  type GroupEvent,
  groupSpecOf,
  recountNodes,
  recountProcessNodes,
} from './context.ts'
import {
  createCandidate,
  commitCandidate,
  recordRolloutRollbackAndSetRestoreTarget,
  restoreContent,
  isNodeAhead,
  highestRevisionOnNode,
  isPlausiblyAhead,
  detachCandidateFromJob,
} from './revisions.ts'
import { storedText } from '../domain/stored-text.ts'
import {
  prepareRestoreOfLastRun,
  isNodeReturningToUntestedChange,
  spawnRetryJob,
  trackSilence,
} from './returning-nodes.ts'
import { watcherInstructions, watcherUpdates } from './watchers.ts'
import { awaitsRetry, batchInstructions, cancelRetry, isCarried, splitField } from './batches.ts'
import { crashGuards, crashInstructions, crashUpdates } from './crashes.ts'
import { havePausesChanged, pauseUpdates } from './pauses.ts'
import { interruptsStalled, setStalled, stallInstructions } from './stalled-mitigations.ts'
import { factUpdates } from './remembered-facts.ts'
import { verdictUpdates } from './verdicts.ts'
import { trackSurvivors } from './lost-waves.ts'
import { recordStartedProcesses, recountGroupServices, trackTurnover } from './broken-services.ts'
import { recountOnsets, recountRunning, withRunTime } from './run-time.ts'
import { acceptedFailures, keepBaselines, keepUrgentOnsets, recountFailedBefore } from './request-flags.ts'

/** Maximum number of deleted groups whose last revision number is retained, in case the group is recreated. */
const GROUPS_KEPT_MAX = 1_000

type RollEvent = On<GroupEvent, 'ROLL'>
type UndoneEvent = On<GroupEvent, 'ROLLOUT_UNDONE'>
type SubscriptionChanged = On<GroupEvent, 'SUB_CHANGED'>
type RollbackEvent = On<GroupEvent, 'ROLLBACK'>

const ROLL = [
  { guard: 'havePausesChanged', actions: 'reportStalePlan' },
  {
    guard: 'isPlanBaseCurrent',
    target: 'rolling',
    actions: ['createCandidate', 'notifyCarriedJobs', 'spawnRollout'],
  },
  { actions: 'reportStalePlan' },
] as const
const RESTORE = [
  { guard: 'isPlanBaseCurrent', target: 'restoring', actions: ['prepareRestoreOfPlan', 'restoreContent'] },
  { actions: 'reportStalePlan' },
] as const

const RESUME_FOR_RETURNING_NODE = {
  guard: 'isNodeReturningToUntestedChange',
  target: 'restoring',
  actions: ['updateNodeCounts', 'spawnRetryJob', 'prepareRestoreOfLastRun', 'restoreContent'],
} as const
const START_RESTORE = [
  'supersedePreviousRollout',
  'spawnRestoreRollout',
  'announceCommitted',
  'notifyWatchers',
] as const

/**
 * Tracks a group's committed and candidate revisions. The group numbers revisions, starts rollouts and restores
 * earlier content as a new revision. Its policy decides whether and when a candidate commits. The group also counts
 * nodes, so that a rollout starts with the right denominator.
 *
 * Up to two rollouts report at once: the candidate's and the committed revision's. Each report therefore names its
 * revision, and guards match on it. `GroupContext` lists the invariants of each state.
 */
export const groupStatechart = defineStatechart<GroupContext>()({
  kind: 'group',
  name: 'group@1',
  retain: GROUPS_KEPT_MAX,
  initialContext(spec) {
    // A recreated group continues the deleted group's numbering, so revision numbers are never reused.
    return {
      ...spec,
      retry: 0,
      committed: null,
      previous: null,
      candidate: null,
      tracked: null,
      superseded: null,
      revisions: [],
      nodes: 0,
      offline: 0,
      holder: null,
      restoreTo: null,
      waiting: [],
      attempt: null,
      reason: null,
    }
  },
  config: {
    initial: 'steady',
    entry: 'announceDeclared',
    on: {
      RESPEC: { actions: ['setSpec', 'announceDeclared'] },
      RECORD_LAYER_EDITS: { actions: 'recordLayerEdits' },
      RECORD_REFUSED_TOKEN: { actions: 'recordRefusedToken' },
      WAS_BUSY: { actions: 'recordBusyTimes' },
      NODE_WORKS: { actions: 'closeVacancy' },
      NODE_ENDED: { actions: 'recordNodeEnd' },
      VACANCIES_SETTLED: { actions: 'settleVacancies' },
      FORGET_VACANCIES: { actions: 'forgetVacancies' },
      CLAIM: { actions: 'recordNonOperatorChange' },
      REKEY: { actions: 'advanceKeyGeneration' },
      RETRY: { actions: 'advanceRetryNumber' },
      SHOWN: { actions: 'recordTakeoverReportAndRaiseLastRevision' },
      USER_RESUMED: { actions: 'clearPauses' },
      REVERT: { actions: 'rollBackJobRevision' },
      WATCH: { actions: ['addWatcher', 'notifyNewWatcher'] },
      RESTARTS_CHANGED: { actions: ['markMayNeedRestart', 'notifyWatchers'] },
      CRASHED: [
        { guard: 'isCrashOnCandidate', actions: 'holdCrash' },
        { guard: 'isCrashOnFailedRevision' },
        { actions: 'notifyOfCrash' },
      ],
      ROUTES_JUDGED: { actions: ['setBrokenRoutes', 'markHarmedByRoutes', 'notifyIfRunTimeChanged'] },
      ROLLOUT_JUDGED: { actions: 'storeVerdict' },
      HARMED: { actions: 'markHarmed' },
      LOCK_WANTED: { actions: 'forwardLockWanted' },
      ROLLOUT_STALLED: { actions: 'setStalled' },
      UNWATCH: { actions: 'removeWatcher' },
      DELETE: { target: '.deleted', actions: ['notifyOfDeletion', 'reportFailureToJobAndStopGroupChildren'] },
      SUB_CHANGED: { actions: ['updateNodeCounts', 'forwardNodeChange', 'notifyIfRunTimeChanged'] },
    },
    states: {
      steady: {
        description: 'Every node that responded has applied the committed revision.',
        entry: 'notifyWatchers',
        on: {
          ROLL,
          ROLLBACK: [
            { guard: 'hasNoRollbackTarget', actions: 'reportNoRollbackTarget' },
            { target: 'restoring', actions: ['prepareRollback', 'restoreContent'] },
          ],
          RESTORE,
          REISSUE: { target: 'restoring', actions: 'restoreContent' },
          ROLLOUT_SETTLED: {
            guard: 'hasSettledWithRejections',
            target: 'degraded',
            actions: 'setDegradedReason',
          },
          ROLLOUT_TRACKED: { guard: 'isCommittedRejected', target: 'degraded', actions: 'setDegradedReason' },
          SUB_CHANGED: [
            {
              guard: 'mustReissueForNodeAhead',
              target: 'restoring',
              actions: ['updateNodeCounts', 'raiseLastRevision', 'restoreContent'],
            },
            RESUME_FOR_RETURNING_NODE,
            {
              actions: [
                'updateNodeCounts',
                'raiseLastRevision',
                'forwardNodeChange',
                'notifyIfRunTimeChanged',
              ],
            },
          ],
        },
      },
      rolling: {
        initial: 'advancing',
        entry: 'reportStarted',
        exit: 'clearHeldCrashes',
        on: {
          ROLLOUT_COMMITTED: {
            guard: 'isForCandidate',
            actions: [
              'commitCandidate',
              'supersedePreviousRollout',
              'announceCommitted',
              'notifyIfCommittedNotRunning',
              'notifyOfHeldCrashes',
            ],
          },
          ROLLOUT_SETTLED: [
            {
              guard: 'isCurrentRolloutRejected',
              target: 'degraded',
              actions: ['setDegradedReason', 'reportToCarriedJobs', 'reportCommitted', 'clearCurrentJob'],
            },
            {
              guard: 'isCurrentRollout',
              target: 'steady',
              actions: ['reportToCarriedJobs', 'reportCommitted', 'clearCurrentJob'],
            },
          ],
          ROLLOUT_UNDONE: [
            {
              guard: 'mustRestore',
              target: 'restoring',
              actions: [
                'recordRolloutRollbackAndSetRestoreTarget',
                'yieldLock',
                'makeJobWaitForRestore',
                'restoreContent',
              ],
            },
            {
              guard: 'wasActivated',
              target: 'degraded',
              actions: [
                'recordRolloutRollbackAndSetRestoreTarget',
                'setFirstRevisionFailedReason',
                'reportRolledBack',
                'clearCurrentJob',
                'clearWaitingJobs',
              ],
            },
            {
              target: 'steady',
              actions: [
                'recordRolloutRollbackAndSetRestoreTarget',
                'reportRolledBack',
                'clearCurrentJob',
                'clearWaitingJobs',
                'requestRejectionCount',
              ],
            },
          ],
          ROLLBACK: { actions: ['prepareRollback', 'undoRolloutForRollback'] },
          UNDO: { guard: 'isForCurrentJob', actions: 'undoCurrentRollout' },
          WITHDRAW: [
            { guard: 'interruptsStalled', actions: 'endStalled' },
            {
              guard: 'isCandidateOfJob',
              actions: ['reportWithdrawn', 'detachCandidateFromJob', 'withdrawRollout'],
            },
            { guard: 'isForCurrentJob', actions: 'withdrawRollout' },
          ],
          LEAVE_BATCH: {
            guard: 'isCarried',
            actions: ['reportWithdrawn', 'detachCandidateFromJob', 'withdrawRollout'],
          },
          // The previous holder's rollout has not ended yet. Before fold version 16, the group ignores the event.
          ROLL: { guard: 'isNotLegacyRecord', actions: 'reportStalePlan' },
          RESTORE: { actions: 'reportStalePlan' },
          SUB_CHANGED: [
            {
              guard: 'isNodeAhead',
              actions: [
                'updateNodeCounts',
                'raiseLastRevision',
                'forwardNodeChange',
                'undoRolloutForNodeAhead',
              ],
            },
            { actions: ['updateNodeCounts', 'forwardNodeChange', 'notifyIfRunTimeChanged'] },
          ],
        },
        states: {
          advancing: {
            on: { ROLLOUT_PAUSED: { target: 'paused', actions: ['setPauseReason', 'reportPaused'] } },
          },
          paused: {
            exit: ['retainPauseIfDisplaced', 'clearReason'],
            on: {
              USER_PAUSED: { actions: 'markPausedByUser' },
              ROLLOUT_RESUMED: { target: 'advancing', actions: 'reportResumed' },
            },
          },
        },
      },
      restoring: {
        description: 'A rollback committed earlier content as a new revision. Live nodes are applying it.',
        entry: START_RESTORE,
        exit: ['reportRestoreResult', 'clearWaitingJobs'],
        on: {
          ROLLOUT_SETTLED: [
            { guard: 'isCommittedRejected', target: 'degraded', actions: 'setDegradedReason' },
            { guard: 'isForCommitted', target: 'steady' },
          ],
          ROLL,
          ROLLBACK: [
            { guard: 'hasNoRollbackTarget', actions: 'reportNoRollbackTarget' },
            { target: 'restoring', reenter: true, actions: ['prepareRollback', 'restoreContent'] },
          ],
          UNDO: { guard: 'awaitsRetry', actions: 'cancelRetry' },
          // Stays in the state, so that an earlier undo ends only when nodes have applied this content.
          RESTORE: [
            {
              guard: 'isPlanBaseCurrent',
              actions: ['prepareRestoreOfPlan', 'restoreContent', ...START_RESTORE],
            },
            { actions: 'reportStalePlan' },
          ],
          REISSUE: { target: 'restoring', reenter: true, actions: 'restoreContent' },
          SUB_CHANGED: [
            {
              guard: 'isNodeAhead',
              target: 'restoring',
              reenter: true,
              actions: ['updateNodeCounts', 'raiseLastRevision', 'restoreContent'],
            },
            { ...RESUME_FOR_RETURNING_NODE, reenter: true },
            { actions: ['updateNodeCounts', 'forwardNodeChange', 'notifyIfRunTimeChanged'] },
          ],
        },
      },
      degraded: {
        description: 'A node rejected the committed revision, or no earlier revision exists to roll back to.',
        entry: 'notifyWatchers',
        exit: 'clearReason',
        on: {
          ROLL,
          ROLLBACK: [
            { guard: 'hasNoRollbackTarget', actions: 'reportNoRollbackTarget' },
            { target: 'restoring', actions: ['prepareRollback', 'restoreContent'] },
          ],
          RESTORE,
          REISSUE: { target: 'restoring', actions: 'restoreContent' },
          ROLLOUT_TRACKED: [
            { guard: 'hasCommittedRecovered', target: 'steady' },
            { actions: 'notifyOfRejections' },
          ],
          SUB_CHANGED: [
            {
              guard: 'mustReissueForNodeAhead',
              target: 'restoring',
              actions: ['updateNodeCounts', 'raiseLastRevision', 'restoreContent'],
            },
            RESUME_FOR_RETURNING_NODE,
            {
              actions: [
                'updateNodeCounts',
                'raiseLastRevision',
                'forwardNodeChange',
                'notifyIfRunTimeChanged',
              ],
            },
          ],
        },
      },
      deleted: { type: 'final' },
    },
  },
  guards: {
    ...crashGuards,
    awaitsRetry,
    isCarried,
    interruptsStalled,
    havePausesChanged,
    // The plan was compiled against the committed revision, or against the one that it reissues.
    isPlanBaseCurrent: ({ committed }, { plan, at }: On<GroupEvent, 'ROLL' | 'RESTORE'>) =>
      plan.base === (committed?.revision ?? null) ||
      (at.fold >= SINCE.waitsHoldNoLock && plan.base === committed?.restores),
    isNotLegacyRecord: (_, { at }: RollEvent) => at.fold >= SINCE.waitsHoldNoLock,
    isForCurrentJob: ({ holder }, { job, at }: On<GroupEvent, 'UNDO'>) =>
      job === undefined || job === holder || at.fold < SINCE.waitsHoldNoLock,
    isCandidateOfJob: ({ holder, candidate }, { job }: On<GroupEvent, 'WITHDRAW'>) =>
      job === holder && candidate !== null,
    isForCandidate: ({ candidate }, { revision }: On<GroupEvent, 'ROLLOUT_COMMITTED'>) =>
      candidate?.revision === revision,
    // The rollback has no target, and the committed revision has no predecessor.
    hasNoRollbackTarget: ({ previous }, { to }: RollbackEvent) => to === null && previous === null,
    // The holder's rollout has committed and is settling. The previous rollout may also settle while a candidate rolls
    // out.
    isCurrentRollout: ({ candidate, tracked }, { revision }: On<GroupEvent, 'ROLLOUT_SETTLED'>) =>
      candidate === null && tracked === revision,
    isCurrentRolloutRejected: (
      { candidate, tracked },
      { revision, rejected }: On<GroupEvent, 'ROLLOUT_SETTLED'>,
    ) => candidate === null && tracked === revision && rejected > 0,
    // The report concerns the committed revision.
    isForCommitted: ({ tracked }, { revision }: On<GroupEvent, 'ROLLOUT_SETTLED'>) => tracked === revision,
    isCommittedRejected: ({ tracked }, { revision, rejected }: On<GroupEvent, 'ROLLOUT_TRACKED'>) =>
      tracked === revision && rejected > 0,
    // Earlier content may still be reaching nodes when the following change is rolled back.
    hasSettledWithRejections: ({ tracked }, { revision, rejected, at }: On<GroupEvent, 'ROLLOUT_SETTLED'>) =>
      at.fold >= SINCE.degradedOutlastsUndo && tracked === revision && rejected > 0,
    hasCommittedRecovered: ({ tracked }, { revision, rejected }: On<GroupEvent, 'ROLLOUT_TRACKED'>) =>
      tracked === revision && rejected === 0,
    mustRestore: (
      { restoreTo, committed, previous },
      { activated, committed: wasCommitted, reason }: UndoneEvent,
    ) =>
      restoreTo !== null ||
      // An agent is ahead. Reissue the committed content above its number, even if no node activated this revision.
      (reason === 'overtaken' && committed !== null) ||
      (activated && (wasCommitted ? previous : committed) !== null),
    // Evaluated after `mustRestore`. Nodes may run the rolled-back revision, and no earlier one exists.
    wasActivated: (_, { activated }: UndoneEvent) => activated,
    // A node reports a revision above `lastRevision`, which means that central was restored from a backup.
    isNodeAhead,
    isNodeReturningToUntestedChange,
    mustReissueForNodeAhead: (context, event: SubscriptionChanged) =>
      context.committed !== null && isNodeAhead(context, event),
  },
  updates: {
    ...watcherUpdates,
    ...crashUpdates,
    ...pauseUpdates,
    ...factUpdates,
    ...verdictUpdates,
    cancelRetry,
    setStalled,
    setSpec: (_, event: On<GroupEvent, 'RESPEC'>) => groupSpecOf(event),
    recordNonOperatorChange: (_, { at }: On<GroupEvent, 'CLAIM'>) => ({ claimedSeq: at.seq }),
    advanceKeyGeneration: ({ rekeyed = 0 }) => ({ rekeyed: rekeyed + 1 }),
    advanceRetryNumber: (context, event: On<GroupEvent, 'RETRY'>) => ({
      retry: context.retry + 1,
      ...acceptedFailures(context, event),
    }),
    setBrokenRoutes: (context, { routes, at }: On<GroupEvent, 'ROUTES_JUDGED'>) =>
      withRunTime(context, { brokenRoutes: routes }, at),
    updateNodeCounts,
    raiseLastRevision: (context, event: SubscriptionChanged) =>
      isNodeAhead(context, event) ? { lastRevision: highestRevisionOnNode(event) } : {},
    recordTakeoverReportAndRaiseLastRevision: (
      { lastRevision },
      { highest, shown }: On<GroupEvent, 'SHOWN'>,
    ) => ({
      shown,
      lastRevision: isPlausiblyAhead(lastRevision, highest) ? highest : lastRevision,
    }),
    createCandidate,
    commitCandidate,
    recordRolloutRollbackAndSetRestoreTarget,
    restoreContent,
    detachCandidateFromJob,
    prepareRestoreOfLastRun,
    prepareRestoreOfPlan: ({ waiting }, event: On<GroupEvent, 'RESTORE'>) => ({
      waiting: [...waiting, waitingJob(event)],
      restoreTo: event.plan,
    }),
    prepareRollback: ({ waiting, candidate, previous }, event: RollbackEvent) => ({
      waiting: [...waiting, waitingJob(event)],
      // The default target is the committed revision before the commit, and the previous revision after it.
      restoreTo: event.to ?? (candidate === null ? previous : null),
    }),
    makeJobWaitForRestore: (context, event: UndoneEvent) => ({
      holder: null,
      waiting: [...context.waiting, ...resultForHolder(context, event)],
    }),
    setDegradedReason: (_, { rejected, at }: On<GroupEvent, 'ROLLOUT_SETTLED' | 'ROLLOUT_TRACKED'>) => ({
      reason: storedText(at).committedRejected(rejected),
    }),
    setFirstRevisionFailedReason: (_, { reason, at }: UndoneEvent) => ({
      reason: storedText(at).firstRevisionFailed(reason),
    }),
    setPauseReason: (_, { reason }: On<GroupEvent, 'ROLLOUT_PAUSED'>) => ({ reason }),
    clearReason: () => ({ reason: null }),
    clearCurrentJob: () => ({ holder: null }),
    clearWaitingJobs: () => ({ waiting: [] }),
  },
  instructions: {
    ...watcherInstructions,
    ...batchInstructions,
    ...crashInstructions,
    ...stallInstructions,
    rollBackJobRevision,
    announceDeclared: ({ name, sets, policy }) => emit('group.declared', { group: name, sets, policy }),
    spawnRollout,
    spawnRestoreRollout,
    spawnRetryJob,
    withdrawRollout,
    yieldLock,
    supersedePreviousRollout: ({ name, superseded }) =>
      superseded === null ? [] : send(rolloutAddress(name, superseded), { type: 'SUPERSEDED' }),
    announceCommitted: ({ name, committed }) =>
      emit('group.committed', {
        group: name,
        revision: committed?.revision ?? 0,
        digest: committed?.digest ?? '',
        kind: committed?.kind ?? '',
        job: committed?.job ?? '',
      }),
    forwardNodeChange: (
      { name, candidate, tracked },
      { node, before, after, departure }: SubscriptionChanged,
    ) => {
      const event = {
        type: 'SUB_CHANGED',
        node,
        before: before && { ...before },
        after: after && { ...after },
        ...(departure && { departure }),
      } as const
      return [candidate?.revision, tracked]
        .filter(revision => revision !== undefined && revision !== null)
        .map(revision => send(rolloutAddress(name, revision), event))
    },
    undoCurrentRollout: (context, { reason }: On<GroupEvent, 'UNDO'>) => undoRollout(context, reason),
    undoRolloutForRollback: context => undoRollout(context, 'rolled-back'),
    undoRolloutForNodeAhead: context => undoRollout(context, 'overtaken'),
    reportStarted: ({ name, candidate, holder }) =>
      sendToJob(holder, { type: 'GROUP_STARTED', group: name, revision: candidate?.revision ?? 0 }),
    reportWithdrawn: ({ name, holder, reason }) =>
      sendToJob(holder, { type: 'GROUP_WITHDRAWN', group: name, ...(reason !== null && { isPaused: true }) }),
    reportStalePlan: ({ name }, { job }: On<GroupEvent, 'ROLL' | 'RESTORE'>) =>
      send(jobAddress(job), { type: 'GROUP_STALE', group: name }),
    reportPaused: ({ name, holder }, { reason }: On<GroupEvent, 'ROLLOUT_PAUSED'>) => [
      ...sendToJob(holder, { type: 'GROUP_PAUSED', group: name, reason }),
      emit('rollout.paused', { group: name, reason }),
    ],
    reportResumed: ({ name, holder }) => [
      ...sendToJob(holder, { type: 'GROUP_RESUMED', group: name }),
      emit('rollout.resumed', { group: name }),
    ],
    // If a node rejected the committed revision before or during this rollout, the group must become degraded.
    requestRejectionCount: ({ name, tracked }, { at }: UndoneEvent) =>
      tracked === null || at.fold < SINCE.degradedOutlastsUndo
        ? []
        : send(rolloutAddress(name, tracked), { type: 'RECALL' }),
    reportCommitted,
    reportNoRollbackTarget: ({ name, committed }, { job, at }: RollbackEvent) =>
      sendToJob(job, {
        type: 'GROUP_ENDED',
        group: name,
        revision: committed?.revision ?? null,
        outcome: 'committed',
        reason: storedText(at).noEarlierRevision,
      }),
    reportRolledBack: (context, event: UndoneEvent) =>
      reportToWaitingJobs(
        context.name,
        [...resultForHolder(context, event), ...context.waiting],
        context.lastRevision,
      ),
    reportRestoreResult,
    reportFailureToJobAndStopGroupChildren: ({ name, holder, candidate }) => [
      ...sendToJob(holder, {
        type: 'GROUP_ENDED',
        group: name,
        revision: null,
        outcome: 'failed',
        reason: 'group-deleted',
      }),
      ...(candidate === null
        ? []
        : [{ do: 'stop' as const, address: policyRunAddress(name, candidate.revision) }]),
      { do: 'stop-below', prefix: `rollout/${name}/` },
      { do: 'stop-below', prefix: `sub/${name}/` },
      emit('group.deleted', { group: name }),
    ],
  },
})

function resultForHolder(context: GroupContext, event: UndoneEvent): GroupContext['waiting'] {
  const [job, reason] = [context.holder, event.reason]
  return job === null ? [] : [{ job, outcome: outcomeOf(reason), reason, ...splitField(context, event) }]
}

/** Applies the change of one node to every count of the group. */
function updateNodeCounts(
  context: GroupContext,
  event: On<GroupEvent, 'SUB_CHANGED'>,
): Partial<GroupContext> {
  const { before, after, at } = event
  const counts = {
    ...recountNodes(context, before, after),
    ...recountProcessNodes(context, before, after),
    ...recountRunning(context, before, after),
    ...recountOnsets(context, 'requests', before, after),
    ...recountOnsets(context, 'service', before, after),
    ...recountGroupServices(context, before, after),
    ...trackTurnover(context, event),
    ...recountFailedBefore(context, before, after),
    ...keepBaselines(context, event),
    ...keepUrgentOnsets(context, event),
    ...recordStartedProcesses(context, event),
    ...trackSilence(context, event),
    ...trackSurvivors(context, event),
  }
  return (counts.running ?? counts.requests ?? counts.service ?? counts.services ?? counts.failedBefore) ===
    undefined
    ? counts
    : withRunTime(context, counts, at)
}
