import { defineStatechart, type On, type Stamped } from '../domain/statechart.ts'
import { changesText, diagnosticText, isDestructive } from '../domain/engine-plan.ts'
import {
  awaitsMerge,
  type DeploymentOperation,
  type DeploymentContext,
  type DeploymentEvent,
  type StoredEnginePlan,
  type DeploymentTask,
  NOTES_KEPT_MAX,
  sponsorsOf,
  totalChanges,
  type DeploymentProblem,
} from './context.ts'
import { inEveryState, replacedState, stateUpdates } from './engine-state.ts'
import {
  clearDriftCheckFailure,
  driftCheckGuards,
  driftCheckInstructions,
  driftCheckUpdates,
  whileIdle,
} from './drift-checks.ts'
import type { CborValue } from '../domain/canonical/cbor-value.ts'
import { digestOf } from '../domain/canonical/digest.ts'
import { isAborted, belongsToJob, deploymentInstructions } from './instructions.ts'
import { clearOutage, recordOutage, showsProgress } from './outage.ts'
import { type StoredText, storedText } from '../domain/stored-text.ts'

/** An apply that is killed this many times, for example for lack of memory, is not retried. */
const APPLY_INTERRUPTIONS_MAX = 3
/** Twice the maximum number of references per operation. */
const SEALED_KEPT_MAX = 128

type Context = DeploymentContext
type Event<Type extends DeploymentEvent['type']> = On<DeploymentEvent, Type>

const NO_OUTPUTS = { keys: [], layered: [], job: null }

/** Until an apply starts, a newer operation replaces the older one, and an abort has no side effects. */
const BEFORE_APPLY = {
  ORDER: [
    { guard: 'isSameOperation', actions: 'joinCurrentOperation' },
    { target: 'choosing', actions: 'queueOperation' },
  ],
  ABORT: {
    guard: 'isForCurrentOperation',
    target: 'choosing',
    actions: ['reportAborted', 'abandonOperation'],
  },
} as const

/** A rejected state push leaves the deployment unchanged. */
const ON_FAILURE = [
  { guard: 'isStatePush', target: 'choosing', actions: ['reportPushFailed', 'clearOperation'] },
  { target: 'choosing', actions: ['recordFailure', 'reportProblem', 'clearOperation'] },
] as const

const ON_LOST_PLAN = { target: 'choosing', actions: 'keepLostPlan' } as const

/**
 * Runs the operations of one deployment: plan on a runner, approval gate, then apply of exactly that plan. An
 * interrupted apply is never repeated. Known results lead to a new plan, and unknown results wait for a user.
 */
export const deploymentStatechart = defineStatechart<Context>()({
  kind: 'stack',
  name: 'stack@1',
  initialContext({ path, order }) {
    const [job = ''] = order.jobs
    return {
      path,
      born: job,
      job,
      declared: order,
      isDeleting: false,
      order: null,
      next: order,
      touched: null,
      applied: null,
      previous: null,
      runner: null,
      lease: 0,
      tasks: 0,
      task: null,
      plan: null,
      cuts: 0,
      state: null,
      trouble: null,
      doubts: [],
      outputs: NO_OUTPUTS,
      seenAtMs: null,
    }
  },
  config: {
    initial: 'choosing',
    on: { ...inEveryState, DELIVERED: { actions: 'setDelivery' } },
    states: {
      choosing: {
        entry: ['reportCurrentSuperseded', 'takeNextOperation'],
        always: [
          { guard: 'hasUnknownChanges', target: 'unknown' },
          { guard: 'hasNoOperation', target: 'idle' },
          { guard: 'isNothingToDestroy', target: 'gone' },
          { target: 'planning' },
        ],
      },
      idle: {
        description: 'The deployment is ready, unless `trouble` is set.',
        entry: 'announceIdle',
        on: {
          ORDER: { target: 'choosing', actions: 'queueOperation' },
          ...whileIdle,
        },
      },
      planning: {
        entry: ['createPlanTask', 'announcePlanning'],
        on: {
          ...BEFORE_APPLY,
          RESOLVED: { actions: 'setResolvedInputs' },
          ASSIGN: { actions: 'assignRunner' },
          PLANNED: [
            {
              guard: 'isCoveredByLostPlan',
              target: 'applying',
              actions: ['inheritApprovals', 'dropLostPlan'],
            },
            {
              guard: 'isDrift',
              target: 'choosing',
              actions: ['recordDriftCheck', 'reportProblem', 'clearOperation'],
            },
            { guard: 'requiresApproval', target: 'paused', actions: ['setPlan', 'dropLostPlan'] },
            { target: 'applying', actions: ['setPlan', 'dropLostPlan'] },
          ],
          FAILED: ON_FAILURE,
          POSTPONED: { actions: ['recordOutage', 'createPlanTask'] },
        },
      },
      paused: {
        description:
          'The plan destroys something, has a note that needs approval, or its Namespace requires approvals.',
        entry: 'announcePaused',
        on: {
          ...BEFORE_APPLY,
          APPROVE: { actions: ['addApproval', 'announcePaused'] },
          PROMOTE: { target: 'applying', actions: 'addApproval' },
        },
      },
      applying: {
        entry: ['createApplyTask', 'announceApplying'],
        on: {
          RESOLVED: {
            guard: 'isTaskUnassigned',
            target: 'choosing',
            actions: 'setResolvedInputs',
            description: 'A referenced output has changed since the plan.',
          },
          ASSIGN: [
            {
              guard: 'isOtherRunner',
              target: 'choosing',
              description: 'The runner that holds the plan was lost.',
            },
            { actions: 'assignRunner' },
          ],
          ORDER: [
            { guard: 'isSameOperation', actions: 'joinCurrentOperation' },
            { guard: 'isTaskUnassigned', target: 'choosing', actions: 'queueOperation' },
            { guard: 'isSameAsNext', actions: 'joinNextOperation' },
            {
              guard: 'isDelivering',
              actions: ['reportNextSuperseded', 'queueOperation', 'abortForNewerOperation'],
            },
            { actions: ['reportNextSuperseded', 'queueOperation'] },
          ],
          ABORT: [
            { guard: 'isTaskUnassigned', target: 'choosing', actions: ['reportAborted', 'abandonOperation'] },
            { actions: ['reportNextAborted', 'recordAbort'] },
          ],
          DONE: [
            {
              guard: 'areOutputsRejected',
              target: 'choosing',
              actions: ['recordRejectedOutputs', 'reportProblem', 'clearOperation'],
            },
            { guard: 'isLastDestroy', target: 'gone' },
            { target: 'choosing', actions: ['recordSuccess', 'reportSucceeded', 'clearOperation'] },
          ],
          FAILED: [
            {
              guard: 'isAborted',
              target: 'choosing',
              actions: ['recordStoppedApply', 'reportProblem', 'clearOperation'],
            },
            ...ON_FAILURE,
          ],
          POSTPONED: [
            { guard: 'hasNextOperation', target: 'choosing' },
            { actions: ['recordOutage', 'createApplyTask'] },
          ],
          PROPOSED: [
            {
              guard: 'isAborted',
              target: 'choosing',
              actions: ['recordAbortedProposal', 'reportProblem', 'clearOperation'],
            },
            { guard: 'hasNextOperation', target: 'choosing' },
            { target: 'merging' },
          ],
          PUSHED: {
            target: 'choosing',
            actions: ['installPushedState', 'reportSucceeded', 'clearOperation'],
          },
          OUTPUTS_MISSING: {
            target: 'choosing',
            actions: 'setMissingOutputs',
            description: 'Groups keep their outputs until a publisher approves the next plan.',
          },
          CUT_OFF: [
            {
              guard: 'isLastInterruption',
              target: 'choosing',
              actions: ['recordInterruption', 'recordStoppedApply', 'reportProblem', 'clearOperation'],
            },
            { target: 'choosing', actions: 'recordInterruption' },
          ],
          LOST: { actions: ['markRunnerLost', 'announceUnknown'] },
          PROMOTE: [
            {
              guard: 'isRunnerLostAndAborted',
              target: 'choosing',
              actions: ['recordStoppedApply', 'reportProblem', 'clearOperation'],
            },
            { guard: 'isRunnerLost', target: 'choosing' },
          ],
        },
      },
      merging: {
        description: 'The apply has pushed a branch. After its merge, the same plan is applied again.',
        entry: ['createWatchTask', 'announceMerging'],
        on: {
          ...BEFORE_APPLY,
          MERGED: { target: 'applying' },
          FAILED: { target: 'choosing', actions: ['recordFailure', 'reportProblem', 'clearOperation'] },
          ASSIGN: { ...ON_LOST_PLAN, description: 'Another runner takes over.' },
          CUT_OFF: { ...ON_LOST_PLAN, description: 'The runner no longer has the plan.' },
        },
      },
      unknown: {
        description: 'A user must check whether the changes in `doubts` were applied.',
        entry: 'announceUnknown',
        on: { ...BEFORE_APPLY, PROMOTE: { target: 'choosing', actions: 'markChangesReviewed' } },
      },
      gone: { type: 'final', entry: ['reportSucceeded', 'deleteDocument'] },
    },
  },
  guards: {
    hasUnknownChanges: ({ doubts }) => doubts.length > 0,
    hasNoOperation: ({ order }) => order === null,
    isNothingToDestroy: ({ order, touched }) => order?.to === 'destroy' && touched === null,
    isLastDestroy: ({ order, next }) => order?.to === 'destroy' && next === null,
    isSameOperation: ({ order, next, task }, event: Event<'ORDER'>) =>
      isSame(order, event.order) && next === null && (task?.abortedBy ?? null) === null,
    isSameAsNext: ({ next }, { order }: Event<'ORDER'>) => isSame(next, order),
    isForCurrentOperation: ({ order }, { job }: Event<'ABORT'>) => belongsToJob(order, job),
    ...driftCheckGuards,
    requiresApproval: (_, { plan: { counts, needed, notes = [] } }: Event<'PLANNED'>) =>
      counts.replace + counts.destroy + needed > 0 || notes.some(note => note.needsApproval),
    isCoveredByLostPlan,
    hasNextOperation: ({ next }) => next !== null,
    isStatePush: ({ order }) => order?.to === 'push',
    areOutputsRejected: (_, { refused }: Event<'DONE'>) => refused !== null,
    isOtherRunner: ({ runner }, { node }: Event<'ASSIGN'>) => runner?.node !== node,
    isTaskUnassigned: ({ task }) => task?.isAssigned === false,
    // A stuck sync must not block the commit that repairs it.
    isDelivering: ({ order }) => order?.options?.deliver !== undefined && order.to !== 'destroy',
    isAborted,
    isLastInterruption: context => isAborted(context) || context.cuts + 1 >= APPLY_INTERRUPTIONS_MAX,
    isRunnerLost: ({ task }) => task?.isLost === true,
    isRunnerLostAndAborted: context => context.task?.isLost === true && isAborted(context),
  },
  updates: {
    queueOperation: ({ declared, isDeleting }, { order }: Event<'ORDER'>) => ({
      next: order,
      job: order.jobs[0] ?? '',
      declared: order.to === 'destroy' || order.to === 'push' ? declared : order,
      isDeleting: order.to === 'push' ? isDeleting : order.to === 'destroy',
    }),
    joinCurrentOperation: ({ order }, event: Event<'ORDER'>) => ({ order: mergeJobs(order, event.order) }),
    joinNextOperation: ({ next }, { order }: Event<'ORDER'>) => ({ next: mergeJobs(next, order) }),
    takeNextOperation: context => ({
      task: null,
      ...clearOutage(context),
      ...(context.next !== null && { order: context.next, next: null, cuts: 0 }),
      ...(context.next?.flags?.adopt !== undefined && { hasAdopted: true as const }),
      ...(context.next?.to === 'change' && replacedState(context, context.next)),
    }),
    clearOperation: () => ({ order: null }),
    abandonOperation: (context, { by, at }: Event<'ABORT'>) => ({
      order: null,
      plan: null,
      isDeleting: context.order?.to === 'push' && context.isDeleting,
      trouble: problemAfterAbort(context, by, storedText(at)),
    }),
    createPlanTask: context => ({ ...newTask(context, 'plan'), plan: null }),
    createApplyTask: context => newTask(context, 'apply'),
    createWatchTask: context => ({ ...newTask(context, 'watch'), ...clearOutage(context) }),
    recordOutage,
    keepLostPlan: ({ plan }) => ({ lostPlan: plan }),
    dropLostPlan: ({ lostPlan }) => (lostPlan ? { lostPlan: null } : {}),
    inheritApprovals: (context, { plan }: Event<'PLANNED'>) => ({
      ...clearOutage(context),
      plan: { ...plan, approvals: context.lostPlan?.approvals ?? [] },
      task: null,
    }),
    assignRunner: (
      { runner, lease, task, order, touched, plan },
      { node, groups, offer }: Event<'ASSIGN'>,
    ) => ({
      runner: { node, groups, ...(offer && { offer }) },
      lease: runner?.node === node ? lease : lease + 1,
      task: task && { ...task, isAssigned: true },
      touched: task?.do === 'apply' ? order : touched,
      ...(task?.do === 'apply' &&
        plan?.outputs && { unfinished: { ...plan.outputs, sponsors: sponsorsOf(plan) } }),
    }),
    setResolvedInputs: (
      { order, declared, sealed: before = [] },
      { values, inputs, given, sealed }: Event<'RESOLVED'>,
    ) => ({
      order: order && { ...order, values, inputs, given },
      declared: declared.follows === undefined ? declared : { ...declared, follows: given },
      sealed: [...before.filter(old => !sealed.some(({ text }) => text === old.text)), ...sealed].slice(
        -SEALED_KEPT_MAX,
      ),
    }),
    ...stateUpdates,
    setMissingOutputs: (_, { keys }: Event<'OUTPUTS_MISSING'>) => ({ missingOutputs: keys }),
    setDelivery: (context, { delivery }: Event<'DELIVERED'>) => ({
      delivery,
      ...(showsProgress(context, delivery) && clearOutage(context)),
    }),
    abortForNewerOperation: ({ task }, { order, at }: Event<'ORDER'>) => ({
      task: task && { ...task, abortedBy: task.abortedBy ?? storedText(at).newerOperation(order.by) },
    }),
    setPlan: (context, { plan }: Event<'PLANNED'>) => ({ plan, task: null, ...clearOutage(context) }),
    addApproval: ({ plan }, { by }: Event<'APPROVE' | 'PROMOTE'>) => ({
      plan: plan && { ...plan, approvals: [...new Set([...plan.approvals, by])] },
    }),
    ...driftCheckUpdates,
    recordSuccess: ({ order, applied, previous, ...rest }, { outputs, at }: Event<'DONE'>) => ({
      ...clearDriftCheckFailure(rest),
      ...(rest.missingOutputs && { missingOutputs: [] }),
      ...(rest.unfinished && { unfinished: null }),
      ...(rest.newerState && { newerState: null }),
      ...(rest.kept && order?.to === 'destroy' && { kept: null }),
      ...(order?.to === 'destroy'
        ? { applied: null, previous: null, touched: null, state: null }
        : {
            applied: order,
            touched: order,
            previous: order?.digest === applied?.digest ? previous : applied,
          }),
      outputs,
      trouble: null,
      seenAtMs: at.wallMs,
    }),
    recordRejectedOutputs: (_, { refused, at }: Event<'DONE'>) => ({
      trouble: failure(storedText(at).outputsRejected(String(refused))),
    }),
    recordFailure: (_, { diagnostics }: Event<'FAILED'>) => ({
      trouble: {
        is: diagnostics.some(({ isConflict }) => isConflict) ? ('conflict' as const) : ('failed' as const),
        reason: diagnostics.slice(0, 3).map(diagnosticText).join('; '),
        diagnostics,
      },
    }),
    recordStoppedApply: ({ task, plan }, { at }: Stamped) => ({
      trouble: stopped(task, plan, storedText(at)),
    }),
    recordAbortedProposal: ({ task, delivery }, { at }: Stamped) => ({
      trouble: leftOpen(task?.abortedBy ?? '', delivery?.proposal?.branch ?? '', storedText(at)),
    }),
    recordInterruption: ({ cuts }, { unknown, at }: Event<'CUT_OFF'>) => ({
      cuts: cuts + 1,
      doubts: unknown,
      trouble: { ...failure(storedText(at).applyInterrupted), is: 'stopped' as const },
    }),
    recordAbort: ({ task, order, next }, { by, job, isGentle }: Event<'ABORT'>) => ({
      ...(belongsToJob(next, job) && { next: null, isDeleting: order?.to === 'destroy' }),
      ...(task !== null &&
        belongsToJob(order, job) &&
        isGentle !== true && { task: { ...task, abortedBy: by } }),
    }),
    markRunnerLost: ({ task }, { at }: Stamped) => ({
      task: task && { ...task, isLost: true },
      trouble: { ...failure(storedText(at).runnerLost), is: 'stopped' as const },
    }),
    markChangesReviewed: () => ({ doubts: [] }),
  },
  instructions: { ...driftCheckInstructions, ...deploymentInstructions },
})

export function planText({ changes, counts }: Pick<StoredEnginePlan, 'changes' | 'counts'>): string {
  return changesText(changes, totalChanges(counts))
}

function isSame(one: DeploymentOperation | null, other: DeploymentOperation): boolean {
  const optionsOf = ({ flags, state }: DeploymentOperation): string =>
    digestOf([flags ?? null, state?.digest ?? null] as CborValue)
  // A repeated request joins an urgent operation, but an urgent request must not join an ordinary one.
  if (other.urgentMessage !== undefined && one?.urgentMessage === undefined) return false
  return one?.digest === other.digest && one.to === other.to && optionsOf(one) === optionsOf(other)
}

function mergeJobs(
  order: DeploymentOperation | null,
  { jobs }: DeploymentOperation,
): DeploymentOperation | null {
  return order && { ...order, jobs: [...order.jobs, ...jobs] }
}

/** The ID includes the job, because a restored journal reuses task numbers. */
function newTask({ path, order, tasks }: Context, what: DeploymentTask['do']): Partial<Context> {
  const id = `${order?.jobs[0]}.${tasks + 1}${path}`
  // A watch continues on the runner of its apply.
  const isAssigned = what === 'watch'
  return { tasks: tasks + 1, task: { id, do: what, isAssigned, abortedBy: null, isLost: false } }
}

/** Returns whether a new plan for the same operation has nothing that needs approval beyond the lost plan. */
function isCoveredByLostPlan({ lostPlan, order, touched }: Context, { plan }: Event<'PLANNED'>): boolean {
  if (!lostPlan || order?.jobs[0] !== touched?.jobs[0] || order?.inputs !== touched?.inputs) return false
  const risksOf = ({ changes, notes = [] }: StoredEnginePlan): readonly string[] =>
    [...changes.filter(isDestructive), ...notes.filter(note => note.needsApproval)].map(one =>
      digestOf(one as unknown as CborValue),
    )
  // The context has only the first changes and notes of a large plan.
  const isListed =
    plan.changes.filter(isDestructive).length === plan.counts.replace + plan.counts.destroy &&
    (plan.notes ?? []).filter(note => note.needsApproval).length < NOTES_KEPT_MAX
  const approved = risksOf(lostPlan)
  return isListed && plan.needed <= lostPlan.needed && risksOf(plan).every(risk => approved.includes(risk))
}

/** A pushed branch outlives its operation, and someone may still merge it. */
function problemAfterAbort(context: Context, by: string, text: StoredText): DeploymentProblem | null {
  const { trouble, touched, delivery, outage, task, plan } = context
  // The host may have applied a push just before its outage.
  if (outage && task?.do === 'apply') return stopped({ ...task, abortedBy: by }, plan, text)
  if (delivery?.proposal !== undefined && (trouble === null || awaitsMerge(context)))
    return leftOpen(by, delivery.proposal.branch, text)
  return trouble ?? (touched === null ? failure(text.abortedBeforeApply(by)) : null)
}

function leftOpen(by: string, branch: string, text: StoredText): DeploymentProblem {
  return { ...failure(text.abortedBeforeMerge(by, branch)), is: 'stopped' }
}

function failure(reason: string): DeploymentProblem {
  return { is: 'failed', reason, diagnostics: [] }
}

function stopped(
  task: DeploymentTask | null,
  plan: StoredEnginePlan | null,
  text: StoredText,
): DeploymentProblem {
  const left = plan === null ? '' : text.possiblyApplied(planText(plan))
  const abortedBy = task?.abortedBy ?? null
  if (abortedBy === null) return failure(text.applyKilled(APPLY_INTERRUPTIONS_MAX) + left)
  return { ...failure(text.abortedDuringApply(abortedBy) + left), is: 'stopped' }
}
