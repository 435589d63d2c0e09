import { orderOfGroup } from '../../../../actors/job/order.ts'
import {
  type JobContext,
  type JobOutcome,
  outcomeIn,
  plannedGroups,
  isBeforeRollout,
  phaseOf,
} from '../../../../actors/job/context.ts'
import {
  alertAddress,
  groupAddress,
  jobAddress,
  policyRunAddress,
  rolloutAddress,
} from '../../../../actors/domain/addresses.ts'
import { stallingNodes } from '../../../../actors/rollout/silence.ts'
import type { GroupOutcome, JobState, JobView, StepView } from '../../../core/contract/views.ts'
import { awaitsUser } from '../../../core/leader/awaits-user.ts'
import { groupNamed, isWaitPaused } from '../../../core/leader/state-queries.ts'
import {
  type ActorRecord,
  contextAt,
  contextOf,
  isDone,
  isInState,
} from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { runAtOnce, type Sliced } from '../../../core/kernel/slices.ts'
import { isoTime } from '../../../lib/text/iso-time.ts'
import { stateText } from './lookup.ts'
import { lockHolderOf, queueWait } from './queue-wait.ts'
import { indexText } from './record-index.ts'
import { frozenJob, explainRolloutWait } from './explain-rollout-wait.ts'
import type { PositionedState } from '../../../core/leader/leader.ts'
import type { ModuleStep } from '../../../core/leader/module.ts'
import { carrierText, holderBefore, waitReason, waitRecordOf } from './wait-view.ts'
import { successorOf } from '../../../core/leader/prepare/versions/baseline.ts'
import { undoOf } from '../../../core/leader/prepare/undo/prepare-undo.ts'
import { type Cause, causeField } from '../../../core/contract/cause.ts'
import { parseCause, parseRejections } from '../../../core/leader/parse-cause.ts'
import { alertedFailure, alreadyFailingText } from '../../../core/leader/suspected-change.ts'
import { excuseNotes } from './excuse-notes.ts'
import { comparisonNotes } from './comparison-notes.ts'
import { requestNotes } from './request-evidence.ts'
import { untestedServiceNotes } from './untested-services.ts'
import { revisionCause } from './rollout-view.ts'
import { requestField } from './published-request.ts'
import type { GroupRevision } from '../../../../actors/group/context.ts'
import { keysText } from '../../../core/leader/committed-values.ts'
import { deliversOutputs, undoAdvice } from '../../../core/leader/output-jobs.ts'

const STATES: Readonly<Record<string, JobState>> = {
  accepted: 'accepted',
  queued: 'queued',
  thawing: 'queued',
  admitting: 'queued',
  locking: 'queued',
  compiling: 'running',
  following: 'running',
  succeeded: 'succeeded',
  failed: 'failed',
  cancelled: 'cancelled',
}

const FROZEN: Cause = { code: 'frozen' }

/** A job as readers get it. */
export function jobView(at: PositionedState, record: ActorRecord<'job'>): JobView {
  return runAtOnce(jobViewSliced(at, record))
}

/** Each slice scans the job's groups a few times. */
export function* jobViewSliced(at: PositionedState, record: ActorRecord<'job'>): Sliced<JobView> {
  const { view } = at
  const job = contextOf(record)
  if (isInState(record, 'following')) return yield* followerView(at, job)
  const state = jobStateOf(at, record)
  const frozen = state === 'paused' ? undefined : frozenJob(view, job)
  const wait = queueWait(view, record)
  const reason = frozen ?? ownReason(at, record, job) ?? wait?.reason
  const cause = frozen === undefined ? (wait?.cause ?? ownCause(record, job)) : FROZEN
  const needsAction = needsManualAction(at, record)
  const orders = moduleSteps(at, job)
  const steps = stepViews(view, job, state)
  yield
  const outcomes = outcomesOf(view, record, state)
  yield
  return {
    id: job.id,
    kind: job.kind,
    state,
    ...(reason === undefined ? {} : { reason, ...causeField(cause) }),
    ...(needsAction ? { needsPerson: true as const } : {}),
    ...(wait?.blockedBy && { blockedBy: wait.blockedBy }),
    plan: {
      digest: job.plan?.digest ?? null,
      steps: [...steps, ...orders.map(({ step }) => step)],
    },
    groups: outcomes.map(one =>
      one.outcome === 'pending' && frozen !== undefined
        ? { reason: frozen, ...(one.reason === undefined && { cause: FROZEN }), ...one }
        : one,
    ),
    ...(orders.length > 0 && { deployments: orders.map(({ outcome }) => outcome) }),
    ...ownFields(at, job),
  }
}

/** A replaced job shows the progress of the job that took it over, in its own groups. */
function* followerView(at: PositionedState, job: JobContext): Sliced<JobView> {
  const record = at.view.get(jobAddress(successorOf(at.view, job.id)?.id ?? ''))
  const {
    groups = [],
    plan,
    needsPerson: needsAction,
  } = record === undefined ? {} : yield* jobViewSliced(at, record)
  const own = new Set(job.groups.map(groupAddress) as string[])
  const orders = moduleSteps(at, job)
  return {
    id: job.id,
    kind: job.kind,
    state: 'running',
    reason: job.reason ?? '',
    ...causeField(parseCause(job.reason)),
    ...(needsAction && { needsPerson: needsAction }),
    plan: {
      digest: job.plan?.digest ?? null,
      steps: [
        ...(plan?.steps ?? []).filter(({ target }) => own.has(target)),
        ...orders.map(({ step }) => step),
      ],
    },
    groups: groups.filter(({ group }) => own.has(groupAddress(group))),
    ...(orders.length > 0 && { deployments: orders.map(({ outcome }) => outcome) }),
    ...ownFields(at, job),
  }
}

/** The fields that do not depend on the job's progress. */
function ownFields({ view, position: { timeline } }: PositionedState, job: JobContext) {
  const undoneBy = undoOf(view, job.id)?.id
  const note = jobNote(view, job)
  return {
    ...supersededBy(job),
    ...(job.immediate === 'urgent' && { urgent: true as const }),
    ...(job.ignoresRequests && { ignoreRequests: true as const }),
    ...(deliversOutputs(view, job.id) && { deliversOutputs: true as const }),
    ...(job.undoes !== undefined && { undoes: job.undoes }),
    ...(undoneBy !== undefined && { undoneBy }),
    ...(note !== undefined && { note }),
    createdAt: isoTime(job.createdAtMs),
    ...(job.finishedAtMs === null ? {} : { finishedAt: isoTime(job.finishedAtMs) }),
    by: job.by,
    ...requestField(view, job.id),
    ...(job.message === undefined ? {} : { message: job.message }),
    ...(job.trace === null ? {} : { traceId: job.trace }),
    index: indexText({ timeline, seq: job.createdSeq }),
  }
}

/** Returns the superseding job. A job that is superseded mid-rollout records this only in its reason. */
function supersededBy({
  supersededBy: known,
  outcomes,
  stackOutcomes = [],
}: JobContext): Pick<JobView, 'supersededBy'> {
  const causes = [...outcomes, ...stackOutcomes].map(({ reason }) => parseCause(reason))
  const by = known ?? causes.flatMap(one => (one?.code === 'superseded' ? one.job : []))[0]
  return by === undefined ? {} : { supersededBy: by }
}

/** A rolling job is paused if any of its groups is paused. */
export function jobStateOf(at: PositionedState, record: ActorRecord<'job'>): JobState {
  if (isInState(record, 'rolling'))
    return haltedGroups(at.view, contextOf(record)).some(({ isPaused }) => isPaused) ? 'paused' : 'running'
  if (isInState(record, 'deploying')) return areOrdersHeld(at, contextOf(record)) ? 'paused' : 'running'
  const text = stateText(record)
  const state = STATES[text]
  if (state === undefined) throw new TypeError(`a job in the state ${text} has no view`)
  return state
}

function ownReason(at: PositionedState, record: ActorRecord, job: JobContext): string | undefined {
  if (isInState(record, 'deploying')) return ordersText(at, job)
  // A job that ends at the freeze barrier keeps the reason for which it waited there.
  if (isDone(record) && parseCause(job.reason)?.code === 'frozen') return undefined
  if (!isInState(record, 'rolling')) return job.reason ?? undefined
  return haltText(job, haltedGroups(at.view, job)) ?? waitingText(at.view, job) ?? windowText(at.view, job)
}

/** The reason of a job in progress describes its groups or deployments, which have their own causes. */
function ownCause(record: ActorRecord, { reason }: JobContext): Cause | undefined {
  return isInState(record, 'rolling') || isInState(record, 'deploying') ? undefined : parseCause(reason)
}

/** Describes the first rollout that waits for its window. */
function windowText(view: StateView, { outcomes }: JobContext): string | undefined {
  for (const { group, revision } of outcomes.filter(one => phaseOf(one) === 'rolling')) {
    const run = view.get(policyRunAddress(group, revision ?? 0))
    const text =
      run && !isDone(run) && contextOf(run).calendar?.open === false
        ? explainRolloutWait(view, run, 0)?.text
        : undefined
    if (text !== undefined) return `${group}: ${text}`
  }
  return undefined
}

/** Describes the first soak or queue. A group that waits for an upstream rollout needs no explanation. */
function waitingText(view: StateView, { id, outcomes }: JobContext): string | undefined {
  const first = outcomes.filter(isBeforeRollout).find(({ group }) => {
    const wait = waitRecordOf(view, id, group)
    return (
      wait !== undefined &&
      (isInState(wait, 'soaking') || isInState(wait, 'stalled') || holderBefore(view, wait) !== undefined)
    )
  })
  if (first === undefined) return undefined
  return (
    carrierText(view, id, first.group) ??
    `${first.group} is next: the change is ${waitReason(view, id, first.group)}`
  )
}

/** Whether a job needs manual action to progress, because all its rollouts are halted or the job ahead of it is. */
function needsManualAction(at: PositionedState, record: ActorRecord<'job'>): boolean {
  const { view } = at
  const job = contextOf(record)
  if (isDone(record)) return false
  if (isInState(record, 'deploying')) return areOrdersHeld(at, job)
  if (frozenJob(view, job) !== undefined) return true
  if (isInState(record, 'rolling')) {
    // A group that waits for an upstream rollout cannot progress on its own either.
    const open = job.outcomes.filter(({ group, outcome }) => {
      const wait = waitRecordOf(view, job.id, group)
      return (
        outcome === 'pending' &&
        (wait === undefined || !isInState(wait, 'waiting') || holderBefore(view, wait) !== undefined)
      )
    })
    const isHalted = ({ group }: JobOutcome): boolean => {
      if (haltedGroup(view, job.id, group) !== undefined) return true
      const wait = waitRecordOf(view, job.id, group)
      const holder = wait && holderBefore(view, wait)
      return holder !== undefined && isHaltedUpTo(view, holder.job, holder.group)
    }
    return open.length > 0 && open.every(isHalted)
  }
  const ahead = isInState(record, 'locking') ? lockHolderOf(view, job) : job.behind?.[0]
  const holder = ahead === undefined ? undefined : view.get(jobAddress(ahead))
  return holder !== undefined && holder !== record && needsManualAction(at, holder)
}

/** Returns the groups that a job concerns, including those that it never rolled out. */
export function groupsOfJob(job: JobContext): ReadonlySet<string> {
  return new Set([...job.groups, ...plannedGroups(job), ...job.outcomes.map(({ group }) => group)])
}

/** Lists the first few nodes that rejected or crashed on a revision that was still committed, with their reasons. */
function rejectionsOf(
  view: StateView,
  group: string,
  revision: number | null,
): Pick<GroupOutcome, 'reason' | 'cause'> {
  const refusals = contextAt(view, rolloutAddress(group, revision ?? 0))?.refusals ?? []
  if (refusals.length === 0) return {}
  return { reason: refusals.join('; '), cause: { code: 'rejected', nodes: parseRejections(refusals) } }
}

/** Returns the revision that a job rolled out before its rollback. The outcome names the rollback's revision. */
export function undoneRevision(
  view: StateView,
  job: string,
  group: string,
  outcome: GroupOutcome['outcome'],
): number | undefined {
  if (outcome !== 'rolled-back' && outcome !== 'aborted') return undefined
  return groupNamed(view, group)?.revisions.find(one => one.job === job && one.outcome === outcome)?.revision
}

function outcomesOf(view: StateView, record: ActorRecord<'job'>, state: JobState): readonly GroupOutcome[] {
  const job = contextOf(record)
  // A job that waited at the freeze barrier plans again, which replaces the outcomes that it shares with other jobs.
  const isStarting = state === 'queued' || isInState(record, 'compiling')
  if (job.outcomes.length > 0 && !isStarting) {
    return job.outcomes.map(({ group, revision, outcome, reason: reported }) => {
      const undone = undoneRevision(view, job.id, group, outcome)
      const reason = waitReason(view, job.id, group) ?? reported
      const own = undone ?? revision
      return {
        group,
        revision,
        outcome,
        ...untestedField(job, group),
        ...brokenRoutesField(view, job.id, group),
        ...(undone === undefined || undone === revision ? {} : { undone }),
        ...(reason === null
          ? rejectionsOf(view, group, own)
          : { reason, ...causeField(revisionCause(view, group, own, reported)) }),
      }
    })
  }
  // The job is not replanned yet or ended before any rollout. Report the groups that it would have rolled out.
  const outcome = state === 'failed' ? 'failed' : state === 'cancelled' ? 'aborted' : 'pending'
  if (job.kind === 'delete-group' || state === 'succeeded') return []
  const cause = causeField(
    state === 'cancelled' ? (parseCause(job.reason) ?? { code: 'cancelled' }) : undefined,
  )
  const groups = new Set([...job.outcomes.map(({ group }) => group), ...plannedGroups(job)])
  return [...groups].map(group => ({
    group,
    revision: null,
    outcome,
    ...cause,
    ...untestedField(job, group),
  }))
}

/** A job of a batch shares the revision of the job that carried it. */
function brokenRoutesField(view: StateView, job: string, group: string): Pick<GroupOutcome, 'brokenRoutes'> {
  const { brokenRoutes: all = [], revisions = [] } = groupNamed(view, group) ?? {}
  const brokenRoutes = all
    .filter(
      one =>
        one.job === job ||
        revisions.find(({ revision }) => revision === one.revision)?.carries?.includes(job),
    )
    .map(({ process, route, before, since, state }) => ({
      process,
      route,
      before,
      since,
      ended: state === 'ended',
    }))
  return brokenRoutes.length === 0 ? {} : { brokenRoutes }
}

function untestedField(job: JobContext, group: string): Pick<GroupOutcome, 'untested'> {
  const restartKeys = job.untested?.find(one => one.group === group)?.keys ?? []
  const untested = [...new Set([...(orderOfGroup(job, group)?.untested ?? []), ...restartKeys])].sort()
  return untested.length === 0 ? {} : { untested }
}

/**
 * Returns one rollout step per planned group, in plan order. A rollback has no plan, so its steps are the groups that
 * it restores. Steps never list nodes.
 */
function stepViews(view: StateView, job: JobContext, state: JobState): readonly StepView[] {
  const groups = job.kind === 'rollback' ? job.groups : plannedGroups(job)
  const halted = state === 'paused' ? haltedGroups(view, job) : []
  const paused = new Set(halted.filter(({ isPaused }) => isPaused).map(({ group }) => group))
  return groups.map(group => {
    const outcome = outcomeIn(job.outcomes, group)
    const isStarted = hasStarted(job, outcome) || carrierText(view, job.id, group) !== undefined
    const stepState = stateOf(isStarted, state, paused.has(group), outcome)
    const error = errorOf(job, stepState, outcome)
    const order = orderOfGroup(job, group)
    return {
      id: `rollout-${group}`,
      kind: 'rollout',
      target: groupAddress(group),
      state: stepState,
      attempts: isStarted ? 1 : 0,
      ...(error === undefined ? {} : { error }),
      ...(order && { after: { groups: order.upstream.map(one => one.group), soakMs: order.soakMs } }),
    }
  })
}

function stateOf(
  isStarted: boolean,
  state: JobState,
  isPaused: boolean,
  outcome: JobOutcome | undefined,
): StepView['state'] {
  switch (outcome?.outcome) {
    case 'committed':
    case 'unchanged':
      return 'succeeded'
    case 'rolled-back':
    case 'failed':
      return 'failed'
    case 'aborted':
      return 'cancelled'
    default:
      // The job ended before this group had an outcome.
      if (state === 'failed' || state === 'cancelled') return 'cancelled'
      if (!isStarted) return 'pending'
      return isPaused ? 'paused' : 'running'
  }
}

/** A rollback starts with its job. Any other rollout starts when its group assigns a revision. */
function hasStarted({ kind }: JobContext, outcome: JobOutcome | undefined): boolean {
  if (outcome === undefined) return false
  return !isBeforeRollout(outcome) || kind === 'rollback'
}

function errorOf(
  job: JobContext,
  state: StepView['state'],
  outcome: JobOutcome | undefined,
): StepView['error'] | undefined {
  if (outcome === undefined) return job.error ?? undefined
  if (state !== 'failed' && state !== 'cancelled') return undefined
  const what = outcome.outcome === 'pending' ? 'cancelled' : outcome.outcome
  return {
    code: 'KONOR_ENGINE_NOT_COMMITTED',
    message: (outcome.reason ?? what) === what ? what : `${what}: ${outcome.reason}`,
  }
}

/** A group whose rollout needs manual action to continue. */
interface HaltedGroup {
  readonly group: string
  /** If true, the rollout or its wait is paused. Otherwise the policy defines the action. */
  readonly isPaused: boolean
  readonly reason: string | undefined
}

/** Returns the job's groups that wait for manual action. The job itself stores only the last message from any group. */
function haltedGroups(view: StateView, { id, outcomes }: JobContext): readonly HaltedGroup[] {
  return outcomes
    .filter(({ outcome }) => outcome === 'pending')
    .flatMap(({ group }) => haltedGroup(view, id, group) ?? [])
}

/** Whether a job is halted in a group, or in an upstream group that it still waits for. */
function isHaltedUpTo(view: StateView, job: string, group: string): boolean {
  const wait = waitRecordOf(view, job, group)
  const upstream = wait && isInState(wait, 'waiting') ? contextOf(wait).upstream : []
  return [{ group }, ...upstream].some(one => haltedGroup(view, job, one.group) !== undefined)
}

function haltedGroup(view: StateView, job: string, name: string): HaltedGroup | undefined {
  const wait = waitRecordOf(view, job, name)
  if (wait !== undefined && isWaitPaused(wait))
    return { group: name, isPaused: true, reason: waitReason(view, job, name) }
  const record = view.get(groupAddress(name))
  if (record === undefined || !isInState(record, 'rolling')) return undefined
  const { holder, candidate, reason } = contextOf(record)
  if (candidate === null || (holder !== job && !candidate.carries?.includes(job))) return undefined
  if (stateText(record) === 'rolling.paused')
    return { group: name, isPaused: true, reason: reason ?? undefined }
  const run = view.get(policyRunAddress(name, candidate.revision))
  const rollout = contextAt(view, rolloutAddress(name, candidate.revision))
  const isStalled = rollout !== undefined && stallingNodes(rollout).length > 0
  if (run === undefined || !(isStalled || awaitsUser(run))) return undefined
  return { group: name, isPaused: false, reason: explainRolloutWait(view, run, 0)?.text }
}

/** Describes why a job waits, per group if it has several. */
function haltText({ groups }: JobContext, halted: readonly HaltedGroup[]): string | undefined {
  const [first] = halted
  if (first === undefined) return undefined
  if (groups.length < 2 && halted.length < 2) return first.reason
  return halted.map(({ group, reason }) => (reason === undefined ? group : `${group}: ${reason}`)).join('; ')
}

function moduleSteps({ registry, view }: PositionedState, job: JobContext): readonly ModuleStep[] {
  return registry.modules.flatMap(module => module.jobSteps?.(view, job) ?? [])
}

/** Whether every unfinished operation of a job waits for manual action. */
function areOrdersHeld(at: PositionedState, job: JobContext): boolean {
  return moduleSteps(at, job).every(({ step }) => step.state !== 'running')
}

/** Describes what the first few open operations of a job wait for. */
function ordersText(at: PositionedState, job: JobContext): string {
  const open = moduleSteps(at, job).flatMap(({ outcome: { path, outcome, reason } }) =>
    outcome === 'pending' ? `${path} ${reason}` : [],
  )
  return [...open.slice(0, 3), ...(open.length > 3 ? [`and ${open.length - 3} more`] : [])].join('; ')
}

/** Returns what a job's state does not show. A note names jobs, groups and nodes, and never a value. */
function jobNote(view: StateView, job: JobContext): string | undefined {
  const notes = [
    replacedNote(view, job),
    batchNote(view, job),
    job.ignoresRequests && 'failed requests are intended, so they stop no wave and raise no alert',
    alreadyFailingNote(view, job),
    ...untestedServiceNotes(view, job),
    ...requestNotes(view, job),
    ...comparisonNotes(view, job),
    ...excuseNotes(view, job),
    candidateNote(view, job),
  ]
  return notes.filter(note => note !== undefined).join('. ') || undefined
}

function replacedNote(view: StateView, { id, supersededBy, narrowedBy }: JobContext): string | undefined {
  const successor = supersededBy === null ? undefined : contextAt(view, jobAddress(supersededBy))
  if (successor?.replaces?.includes(id) === true)
    return `job ${successor.id} replaced a value of this job, and this job has the outcome of that job`
  if (successor?.immediate === 'undo') return `job ${successor.id} undid this job before it finished`
  return (
    narrowedBy &&
    `job ${narrowedBy} replaced a value of this job, and this job delivers only its other changes`
  )
}

/** Names the other jobs of the last rollout that this job shared. */
function batchNote(view: StateView, { id, outcomes }: JobContext): string | undefined {
  const batches = outcomes.flatMap(({ group, revision }) => {
    const own = groupNamed(view, group)?.revisions.find(one => one.revision === revision)
    return own?.carries === undefined ? [] : { group, atMs: own.atMs, jobs: [own.job, ...own.carries] }
  })
  const last = batches.sort((a, b) => a.atMs - b.atMs).at(-1)
  return (
    last &&
    `its rollout in ${last.group} also has these jobs: ${keysText(last.jobs.filter(one => one !== id))}`
  )
}

/** Names the first group that was failing before it rolled the job back. The rollback's alert outlasts the failure. */
function alreadyFailingNote(view: StateView, { id, outcomes }: JobContext): string | undefined {
  for (const { group, outcome } of outcomes) {
    const revision = outcome === 'rolled-back' ? undoneRevision(view, id, group, outcome) : undefined
    const context = revision === undefined ? undefined : groupNamed(view, group)
    if (revision === undefined || context === undefined) continue
    const alert = contextAt(view, alertAddress('failed-rollout', rolloutAddress(group, revision)))
    const text =
      alert?.evidence['alreadyFailing'] ?? alreadyFailingText(alertedFailure(view, context), revision)
    if (typeof text === 'string') return text
  }
  return undefined
}

/** A rollback during a rollout stops the candidate, and leaves the committed change in place. */
function candidateNote(view: StateView, job: JobContext): string | undefined {
  const [end] = job.outcomes
  if (job.kind !== 'rollback' || job.finishedAtMs === null || end?.outcome !== 'committed') return undefined
  const revisions = groupNamed(view, end.group)?.revisions ?? []
  const last = revisions.find(({ revision }) => revision === end.revision)
  const stopped =
    last?.outcome === 'committed' ? revisions.find(one => one.revision === last.revision - 1) : last
  if (stopped === undefined || stopped.outcome === 'committed') return undefined
  const running = revisions.find(one => one.revision < stopped.revision && one.outcome === 'committed')
  if (running === undefined || (last?.outcome === 'committed' && last.restores !== running.revision))
    return undefined
  const origin = originOf(revisions, running)
  const remedy =
    origin.kind === 'apply' || origin.kind === 'retry'
      ? undoAdvice(view, origin.job, ': to undo that too, run')
      : ''
  return `this only stopped revision ${stopped.revision} of job ${stopped.job}. ${end.group} still runs the values of revision ${origin.revision}${remedy}`
}

/** Returns the revision that first had a restored revision's content. */
function originOf(revisions: readonly GroupRevision[], one: GroupRevision): GroupRevision {
  const source = revisions.find(({ revision }) => revision === one.restores)
  return source === undefined ? one : originOf(revisions, source)
}
