// The job's states and transitions. `statechart.ts` implements the guards and actions.

function finalActions(state: string) {
  const params = { state }
  return [
    'noteFinished',
    'releaseLocks',
    { type: 'announceEnded', params },
    { type: 'endReplaced', params },
  ] as const
}

/** Transitions of the states before the freeze barrier. */
const QUEUED = {
  CANCEL: { target: 'cancelled', actions: 'acknowledge' },
  REPLACED: { target: 'cancelled', actions: 'noteReplaced' },
} as const

/** Transitions of the states at the freeze barrier. */
const AT_BARRIER = {
  FROZEN: { actions: 'noteFrozen' },
  CANCEL: { target: 'cancelled', actions: ['withdraw', 'acknowledge'] },
  REPLACED: { target: 'cancelled', actions: ['withdraw', 'noteReplaced'] },
} as const

export const jobConfig = {
  initial: 'accepted',
  on: {
    STACK_ENDED: { actions: 'noteStack' },
    LOGGED: { actions: 'noteLog' },
    FOLLOW: {
      target: '.following',
      actions: ['withdraw', 'withdrawRollouts', 'releaseLocks', 'handOver', 'noteReplaced'],
    },
    JOIN: { actions: 'addGroup' },
    REPLAN: { actions: ['narrowScope', 'discardPlans'] },
  },
  states: {
    accepted: {
      entry: 'announceAccepted',
      always: [
        { guard: 'isControl', target: 'rolling', actions: ['noteRollback', 'tellRollback'] },
        { guard: 'isOnlyDeploying', target: 'deploying' },
        { guard: 'isNothingToDo', target: 'succeeded' },
        { guard: 'waitsForThaw', target: 'thawing' },
        { target: 'locking' },
      ],
    },
    thawing: {
      description:
        'The job is urgent, and must not interrupt other jobs until it has passed the freeze check.',
      entry: 'enter',
      exit: 'clearReason',
      on: { ...AT_BARRIER, ADMITTED: 'locking' },
    },
    locking: {
      entry: 'askForLock',
      always: { guard: 'hasAllLocks', target: 'compiling' },
      on: {
        ...QUEUED,
        LOCK_GRANTED: [
          { guard: 'isLostLock', actions: 'removeLostLock' },
          { actions: ['noteLock', 'askForLock'] },
        ],
        LOCK_LOST: { actions: 'addLostLock' },
      },
    },
    compiling: {
      always: [
        { guard: 'isDeletion', target: 'admitting' },
        { guard: 'isPlanOfThisRecord', target: 'admitting' },
      ],
      entry: ['clearReason', 'askForPlan'],
      on: {
        ...QUEUED,
        COMPILED: [
          { guard: 'isAnotherPlan', target: 'failed', actions: ['notePlan', 'notePlanMoved'] },
          { target: 'admitting', actions: ['notePlan', 'declareAgain'] },
        ],
        COMPILE_FAILED: { target: 'failed', actions: 'noteError' },
        LOCK_LOST: { target: 'locking', actions: 'addLostLock' },
      },
    },
    admitting: {
      description: 'Waiting for the freeze check, the last step before staging.',
      entry: 'enter',
      on: {
        ...AT_BARRIER,
        ADMITTED: [
          { guard: 'isDeletion', target: 'succeeded', actions: 'deleteGroups' },
          { guard: 'isPlanOfThisRecord', target: 'rolling', actions: ['noteRolling', 'tellRoll'] },
          { target: 'compiling', description: 'The plan expired during the freeze.' },
        ],
        LOCK_LOST: { target: 'locking', actions: ['withdraw', 'clearReason', 'addLostLock'] },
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
        GROUP_WAITING: { actions: ['noteWaiting', 'releaseWaiting', 'tellFinishedUpstream', 'releaseEnded'] },
        GROUP_DUE: [
          { guard: 'locksWhenDue', actions: 'lockDueGroup' },
          { actions: ['noteDue', 'enterOnce'] },
        ],
        LOCK_GRANTED: { guard: 'isLockOfUnstarted', actions: ['addLockedToDue', 'enterOnce'] },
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
        JOIN: { actions: ['addGroup', 'addOrder', 'spawnJoinedWait'] },
        LOCK_LOST: { actions: ['markInterrupted', 'yieldGroup'] },
        GROUP_WITHDRAWN: { target: '.running', actions: ['markReplanning', 'replanGroup'] },
        GROUP_STALE: [
          { guard: 'mayReplanGroup', actions: ['countStale', 'markReplanning', 'replanGroup'] },
          { guard: 'locksWhenDue', actions: 'failStaleGroup' },
          // Before fold version 16, the job replans all its groups.
          { guard: 'isStaleTooOften', target: 'failed', actions: ['dismissWaits', 'noteStaleFailure'] },
          { target: 'compiling', actions: ['dismissWaits', 'noteStale'] },
        ],
        CANCEL: [
          { guard: 'isAbort', actions: ['cancelWaits', 'undoAll', 'abortStacks', 'acknowledge'] },
          { actions: ['cancelWaits', 'acknowledge'] },
        ],
        REPLACED: { guard: 'locksWhenDue', actions: ['withdrawRollouts', 'abortPending', 'noteReplaced'] },
      },
      states: {
        running: { on: { GROUP_PAUSED: { target: 'paused', actions: 'notePaused' } } },
        paused: { exit: 'clearReason', on: { GROUP_RESUMED: 'running' } },
      },
    },
    following: {
      description:
        'A later job replaced a value of this job and took over its other changes. This job ends with it.',
      on: {
        SUCCESSOR_ENDED: [
          { guard: 'hasStacks', target: 'deploying', actions: 'adoptOutcomes' },
          { guard: 'successorSucceeded', target: 'succeeded', actions: 'adoptOutcomes' },
          { guard: 'successorFailed', target: 'failed', actions: 'adoptOutcomes' },
          { target: 'cancelled', actions: 'adoptOutcomes' },
        ],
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
} as const
