import { configSetAddress } from '../vocabulary/address.ts'
import { CLUSTER, groupAddress, lockAddress, stackAddress } from '../vocabulary/addresses.ts'
import type { CborValue } from '../vocabulary/canonical/cbor-value.ts'
import { defineChart, type On, type Stamped } from '../vocabulary/chart.ts'
import { SINCE } from '../vocabulary/fold-version.ts'
import { emit, type Instruction, type Stamp, tell } from '../vocabulary/instruction.ts'
import {
  isFailure,
  type JobContext,
  type JobEvent,
  type JobInput,
  type JobOutcome,
  type JobPlan,
  plannedGroups,
  tallyOf,
  WIDE_PLAN_GROUPS,
  withOutcome,
} from './context.ts'
import { type StoredText, storedText } from '../vocabulary/stored-text.ts'

/** Ended jobs that stay readable; older ones are in the journal. */
export const JOBS_KEPT_MAX = 2_000
/** How often a job compiles again because a group moved under it, before it gives up. */
export const STALE_MAX = 16

type Context = JobContext & { readonly restore: CborValue | undefined }

/**
 * A change from its acceptance to its end: locks in name order, a compiled plan, the freeze gate, one rollout a group.
 * It ends succeeded, failed or cancelled, or waits in a state that names why.
 */
export const jobChart = defineChart<Context>({
  kind: 'job',
  name: 'job@2',
  retain: JOBS_KEPT_MAX,
  initialContext(input, at) {
    const born = input as unknown as JobInput
    return {
      // Not first: after a leading spread, Node 20 takes microseconds for each member that is added.
      held: 0,
      ...born,
      restore: born.restore,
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
        always: [
          { guard: 'areStacksLeft', target: 'deploying', actions: 'releaseLocks' },
          { guard: 'allCommitted', target: 'succeeded' },
          { guard: 'allEnded', target: 'failed', actions: 'noteFailure' },
        ],
        on: {
          GROUP_STARTED: { actions: ['noteOutcome', 'releaseEnded'] },
          GROUP_ENDED: [
            { guard: 'takesSiblingsDown', actions: ['noteEnd', 'undoSiblings', 'reopenSiblings'] },
            // It settled in the very record in which a sibling failed, and has not heard yet that it is to go back.
            { guard: 'comesTooLate', actions: 'rollBackToo' },
            { actions: ['noteEnd', 'releaseGroup'] },
          ],
          GROUP_STALE: [
            { guard: 'isStaleTooOften', target: 'failed', actions: 'noteStaleFailure' },
            { target: 'compiling', actions: 'noteStale' },
          ],
          CANCEL: [
            { guard: 'isAbort', actions: ['undoAll', 'abortStacks', 'acknowledge'] },
            { actions: 'acknowledge' },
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
      succeeded: { type: 'final', entry: ended('succeeded') },
      failed: { type: 'final', entry: ended('failed') },
      cancelled: { type: 'final', entry: ['abortStacks', ...ended('cancelled')] },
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
    // Only once: each sibling that goes back ends as a failure, too, and would tell all the others again.
    takesSiblingsDown: ({ onFailure, isGoingBack }, { outcome }: On<JobEvent, 'GROUP_ENDED'>) =>
      onFailure === 'rollback-all' && isFailure(outcome) && isGoingBack !== true,
    // With a reason it says why it cannot go back.
    comesTooLate: ({ onFailure, outcomes }, { outcome, reason }: On<JobEvent, 'GROUP_ENDED'>) =>
      onFailure === 'rollback-all' &&
      outcome === 'committed' &&
      reason === null &&
      tallyOf(outcomes).failed > 0,
    isStaleTooOften: ({ staleCount }) => staleCount >= STALE_MAX,
    isAbort: (_, { mode }: On<JobEvent, 'CANCEL'>) => mode === 'abort-and-observe',
  },
  updates: {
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
        // A group whose declaration changed without any new content has nothing to roll out.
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
      ...((at.fold ?? 0) < SINCE.siblingsGoBackOnce ? {} : { isGoingBack: true as const }),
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
      ...namesOnly(context, at),
    }),
  },
  instructions: {
    announceAccepted: ({ id, kind, by }) => emit('job.accepted', { job: id, kind, by }),
    acknowledge: () => ({ do: 'reply', body: null }),
    enter: ({ id }) => tell(CLUSTER, { type: 'ENTER', job: id }),
    withdraw: ({ id }) => tell(CLUSTER, { type: 'WITHDRAW', job: id }),
    askForLock: ({ id, locks, held }) => {
      const resource = locks[held]
      return resource === undefined ? [] : tell(lockAddress(resource), { type: 'ACQUIRE', job: id })
    },
    releaseLocks: ({ id, locks, held }) =>
      // One more than it holds: it may still stand in the queue of the next.
      locks.slice(0, held + 1).map(resource => tell(lockAddress(resource), { type: 'RELEASE', job: id })),
    // Others need not wait for the slowest group. Until all have begun, this job may have to plan every one anew.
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
        tell(configSetAddress(path), { type: 'DECLARE', ...declare, by, job: id }),
      ),
    tellRoll: ({ id, kind, plan }) =>
      (plan?.groups ?? []).map(group =>
        tell(groupAddress(group.group), { type: 'ROLL', job: id, kind, plan: group as unknown as CborValue }),
      ),
    tellRollback: ({ id, groups, restore }) =>
      groups.map(group =>
        tell(groupAddress(group), { type: 'ROLLBACK', job: id, to: restore ?? null, outcome: 'committed' }),
      ),
    undoAll: ({ outcomes }) => undo(outcomes, 'cancelled'),
    undoSiblings: ({ id, outcomes }, { group }: On<JobEvent, 'GROUP_ENDED'>) => [
      ...undo(
        outcomes.filter(one => one.group !== group),
        'sibling-failed',
      ),
      ...outcomes
        .filter(one => one.group !== group && one.outcome === 'committed')
        .map(one =>
          tell(groupAddress(one.group), { type: 'ROLLBACK', job: id, to: null, outcome: 'rolled-back' }),
        ),
    ],
    rollBackToo: ({ id }, { group }: On<JobEvent, 'GROUP_ENDED'>) =>
      tell(groupAddress(group), { type: 'ROLLBACK', job: id, to: null, outcome: 'rolled-back' }),
    abortStacks: (context, { mode }: Partial<On<JobEvent, 'CANCEL'>>) =>
      openStacks(context).map(path =>
        tell(stackAddress(path), {
          type: 'ABORT',
          by: `the cancellation of job ${context.id}`,
          job: context.id,
          isGentle: mode !== 'abort-and-observe',
        }),
      ),
    deleteGroups: ({ groups }) => groups.map(group => tell(groupAddress(group), { type: 'DELETE' })),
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
        // Its reason quotes their engines: the paths keep the event from people without a role there.
        ...(stacks && { deployments: stacks }),
      }),
  },
})

function openStacks({ stacks = [], stackOutcomes = [] }: Context): readonly string[] {
  const closed = new Set(stackOutcomes.map(({ path }) => path))
  return stacks.filter(path => !closed.has(path))
}

function allStacks({ stacks = [], stackOutcomes = [] }: Context, outcome: string): boolean {
  return stackOutcomes.filter(one => one.outcome === outcome).length === stacks.length
}

function ended(state: string) {
  return ['noteFinished', 'releaseLocks', { type: 'announceEnded', params: { state } }]
}

/** Ended jobs stay in the state by the thousand: a wide one leaves what each group was to run to the plan's blob. */
function namesOnly(context: Context, { fold = 0 }: Stamp): Partial<Context> {
  const { plan } = context
  if (fold < SINCE.wideJobsKeepNames || plan === null || plan.groups.length < WIDE_PLAN_GROUPS) return {}
  return { plan: { ...plan, groups: [] }, planned: plannedGroups(context) }
}

function withoutGroups(plan: JobPlan, shared: readonly JobOutcome[]): JobPlan {
  const names = new Set(shared.map(({ group }) => group))
  return { ...plan, groups: plan.groups.filter(({ group }) => !names.has(group)) }
}

function mayRelease({ onFailure, outcomes }: Context, { fold = 0 }: Stamp): boolean {
  return fold >= SINCE.groupsReleasedEarly && onFailure === 'keep' && tallyOf(outcomes).unstarted === 0
}

/** The locks of a job never change, and it looks one up for each group that ends. */
const lockSets = new WeakMap<readonly string[], ReadonlySet<string>>()

function release({ id, locks }: Context, group: string): readonly Instruction[] {
  const resource = `group/${group}`
  const held = lockSets.get(locks) ?? new Set(locks)
  lockSets.set(locks, held)
  return held.has(resource) ? [tell(lockAddress(resource), { type: 'RELEASE', job: id })] : []
}

function pending(group: string): JobOutcome {
  return { group, revision: null, outcome: 'pending', reason: null }
}

function unchangedGroups(
  groups: readonly string[],
  plan: JobContext['plan'],
  outcomes: readonly JobOutcome[],
): readonly JobOutcome[] {
  const known = new Set([
    ...(plan?.groups ?? []).map(({ group }) => group),
    ...outcomes.map(({ group }) => group),
  ])
  return groups
    .filter(group => !known.has(group))
    .map(group => ({ group, revision: null, outcome: 'unchanged', reason: null }))
}

function failureOf(outcomes: readonly JobOutcome[], text: StoredText): string {
  return outcomes
    .filter(({ outcome }) => outcome !== 'committed' && outcome !== 'unchanged')
    .map(
      ({ group, outcome, reason }) =>
        `${group} ${reason === null ? outcome : text.outcomeWithReason(outcome, reason)}`,
    )
    .join(', ')
}

function undo(outcomes: readonly JobOutcome[], reason: string): Instruction[] {
  return outcomes
    .filter(({ outcome }) => outcome === 'pending')
    .map(({ group }) => tell(groupAddress(group), { type: 'UNDO', reason }))
}
