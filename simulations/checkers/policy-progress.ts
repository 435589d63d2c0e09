import type { Behaviour } from '../cluster/simulated-process.ts'
import { type JournalEvent, PROMPT_MS, timeOf } from './change-history.ts'
import { asViolations, type Evidence, type Violation } from './evidence.ts'
import { calendarOpensAt, needsPromotion, reachOf } from './policy-terms.ts'
import type { Period } from './process-runs.ts'
import {
  activePeriods,
  hasWaves,
  isAdvance,
  optionMs,
  RolloutHistory,
  type Step,
  stepName,
} from './rollout-history.ts'
import { CLOCK_TOLERANCE } from './soak-history.ts'

type ActivePeriod = ReturnType<typeof activePeriods>[number]

/** A policy decides within this time after its wait has ended. */
const DECISION_MS = 2 * PROMPT_MS
/** A policy that watches requests repeats an early verdict after this time. */
const VERDICT_MS = 5_000
/** Behaviours that fail no node. */
const HARMLESS_BEHAVIOURS: readonly Behaviour[] = ['accept', 'errors', 'mute']

/**
 * Guarantee 20: a change that harms no node advances on time. Every pause and every rollback has a cause. Boundary
 * drills test the sizes of waves, budgets and quorums.
 */
export function policyProgress(evidence: Evidence): Violation[] {
  // A boundary drill states its own outcome and deadline, which `exact-limits.ts` checks.
  if (evidence.boundaryRuns.length > 0) return []
  const history = new RolloutHistory(evidence)
  const checks = [lateAdvance, exceededTimeout, stoppedWithoutCause]
  const problems = history.steps
    .filter(step => !followsLostWaves(history, step))
    .flatMap(step =>
      activePeriods(step)
        .filter(period => history.isUndisturbed({ fromMs: step.start.atMs, toMs: period.toMs }))
        .flatMap(period => checks.flatMap(check => check(history, step, period) ?? []))
        .map(problem => `${stepName(step)} ${problem}`),
    )
  return asViolations(20, problems)
}

/** After two values that each cost nodes, a rollout waits for a person. Guarantee 24 requires that. */
function followsLostWaves(history: RolloutHistory, step: Step): boolean {
  const losing = history.evidence.drillValues.filter(
    ({ harm, readers }) => harm !== undefined && readers.some(({ revision }) => revision < step.revision),
  )
  return step.wave === 1 && losing.length >= 2
}

function failsRequests({ evidence }: RolloutHistory, step: Step): boolean {
  return evidence.drillValues.some(
    ({ harm, readers }) =>
      harm?.effect === 'fail-requests' && readers.some(({ revision }) => revision === step.revision),
  )
}

/** Returns the nodes whose processes may have failed on the candidate. */
function possiblyFailedNodes(history: RolloutHistory, step: Step): Set<string> {
  const harmed = history.reactionsIn(step).filter(({ behaviour }) => !HARMLESS_BEHAVIOURS.includes(behaviour))
  const unsteady = history.unsteadyNodes(step.group.name, { fromMs: step.start.atMs, toMs: step.toMs })
  return new Set([...harmed.map(({ node }) => node), ...unsteady])
}

/** Returns whether the group is steady, and all its nodes accepted the candidate. */
function isAcceptable(history: RolloutHistory, step: Step, { toMs }: Period): boolean {
  return (
    history.isSteady(step.group.name, { fromMs: step.start.atMs, toMs }) &&
    !failsRequests(history, step) &&
    possiblyFailedNodes(history, step).size === 0
  )
}

function lateAdvance(history: RolloutHistory, step: Step, period: ActivePeriod): string | undefined {
  if (
    !isAcceptable(history, step, period) ||
    isEmptyWave(history, step) ||
    mayAwaitNodes(history, step, period)
  )
    return undefined
  const behaviours = new Set(history.reactionsIn(step).map(({ behaviour }) => behaviour))
  const isFailing = step.policy.with.checks !== undefined && behaviours.has('errors')
  if (!isFailing && (needsPromotion(step) || mayLackData(history, step))) return undefined
  const bakedMs =
    period.fromMs +
    optionMs(step, 'bake', 0) +
    optionMs(step, 'every', 0) +
    (step.policy.with.watchRequests ? VERDICT_MS : 0)
  // The calendar may close while the policy decides.
  const opensMs = calendarOpensAt(step, bakedMs + DECISION_MS)
  const allowedMs = opensMs > bakedMs + DECISION_MS ? opensMs : calendarOpensAt(step, bakedMs)
  const dueMs = (isFailing ? bakedMs : allowedMs) + DECISION_MS
  return period.toMs > dueMs
    ? `had not ended ${timeOf(dueMs)}, although nothing was left to wait for`
    : undefined
}

/** A wave by label may match no node. */
function isEmptyWave(history: RolloutHistory, step: Step): boolean {
  return typeof reachOf(step) === 'object' && history.reactionsIn(step).length === 0
}

/** A change of an override may affect only nodes that are offline. Its wave then pauses at the timeout. */
function mayAwaitNodes(history: RolloutHistory, step: Step, { toMs }: Period): boolean {
  const { group, from } = step
  if (group.overrides === undefined || history.reactionsIn({ ...step, toMs }).length > 0) return false
  return history
    .ofType('subscription.joined')
    .some(one => one.group === group.name && history.isOfflineAt(String(one.data['node']), from.seq))
}

function mayLackData(history: RolloutHistory, step: Step): boolean {
  const reactions = history.reactionsIn(step)
  const isUnresponsive = reactions.length === 0 || reactions.some(({ behaviour }) => behaviour === 'mute')
  return step.policy.with.checks !== undefined && isUnresponsive
}

/** The shortest time after which a step may time out. */
function timeoutMs(step: Step): number {
  const names = ['progressTimeout', 'silenceTimeout', 'stageTimeout'] as const
  return Math.min(...names.map(name => optionMs(step, name) || Infinity))
}

/** Whatever nodes do, a step that waits for neither a person nor the calendar ends or pauses within its timeouts. */
function exceededTimeout(
  history: RolloutHistory,
  step: Step,
  { fromMs, toMs }: ActivePeriod,
): string | undefined {
  const { windows, freezes, checks, watchRequests } = step.policy.with
  if (windows || freezes || checks || needsPromotion(step) || optionMs(step, 'silenceTimeout', 0) > 0)
    return undefined
  // Unclear requests have their own timeout.
  const confirmMs = watchRequests ? timeoutMs(step) + VERDICT_MS : 0
  // A wave applies, bakes, and has another bake and timeout for processes that restarted.
  const rebakeMs = hasWaves(step.policy) ? 2 * optionMs(step, 'bake') + timeoutMs(step) : 0
  const dueMs =
    Math.max(fromMs, refilledAtMs(history, step, toMs)) + timeoutMs(step) + rebakeMs + confirmMs + DECISION_MS
  return toMs > dueMs ? `had neither ended nor paused ${timeOf(dueMs)}` : undefined
}

/** A node that takes the place of another gets a whole bake. Returns 0 if no node of the wave has left. */
function refilledAtMs(history: RolloutHistory, step: Step, toMs: number): number {
  const reactions = history.reactionsIn({ ...step, toMs })
  const nodes = [...new Set(reactions.map(({ node }) => node))]
  const hasLeft = (node: string): boolean =>
    history.hasDeparted(node, step.to?.seq ?? Infinity) || history.mayHaveVacated(step, node, toMs)
  if (!hasWaves(step.policy) || !nodes.some(hasLeft)) return 0
  return reactions.find(({ node }) => node === nodes.at(-1))?.atMs ?? 0
}

function stoppedWithoutCause(history: RolloutHistory, step: Step, period: ActivePeriod): string | undefined {
  const { end } = period
  if (end === undefined || end.type === 'group.deleted' || history.isRequested(end)) return undefined
  const isPause = end.type === 'rollout.paused'
  if (!isPause && isAdvance(end)) return undefined
  const hasCause = isPause ? mayPause(history, step, period) : mayRollBack(history, step, period, end)
  return hasCause ? undefined : `${isPause ? 'paused' : 'rolled back'} ${timeOf(period.toMs)} without a cause`
}

function hasTimedOut(history: RolloutHistory, step: Step, period: Period): boolean {
  const isWaiting =
    !isAcceptable(history, step, period) || isEmptyWave(history, step) || mayAwaitNodes(history, step, period)
  return isWaiting && period.toMs - period.fromMs >= timeoutMs(step) * CLOCK_TOLERANCE
}

function mayPause(history: RolloutHistory, step: Step, period: Period): boolean {
  const { uses, with: options } = step.policy
  const pauses = uses === 'strong' ? options.onStageTimeout === 'pause' : options.onTimeout !== 'rollback'
  // A paused rollout that another job interrupted starts again, and stays paused.
  const isRestart =
    period.toMs === step.start.atMs && history.eventsOf({ id: step.start.job }, 'rollout.undone').length > 0
  // Missing requests never roll back, and a process that is down serves none.
  const mayLackRequests = options.watchRequests === true && !history.isSteady(step.group.name, period)
  return (
    isRestart ||
    ((pauses || mayLackRequests || mayAwaitNodes(history, step, period)) &&
      hasTimedOut(history, step, period))
  )
}

function mayRollBack(history: RolloutHistory, step: Step, period: Period, end: JournalEvent): boolean {
  const { uses, with: options } = step.policy
  const { size } = possiblyFailedNodes(history, step)
  const isSteady = history.isSteady(step.group.name, { fromMs: step.start.atMs, toMs: period.toMs })
  const hasErrors = history.reactionsIn(step).some(({ behaviour }) => behaviour === 'errors')
  const isInconclusive = options.onInconclusive === 'rollback' && (!isSteady || mayLackData(history, step))
  const onTimeout =
    uses === 'strong' ? (options.onStageTimeout === 'pause' ? 'pause' : 'rollback') : options.onTimeout
  // With `rollback-all`, a failure in another group ends or interrupts this rollout. So does an immediate job.
  const hasFailedSibling = history
    .ofType('rollout.undone', 'rollout.stopped')
    .some(({ job, group, seq }) => group !== end.group && seq <= end.seq && history.isAtomicAt(job, end.seq))
  const isInterrupted = history.jobs.some(
    ({ id, seq, endSeq }) => history.immediate.has(id) && seq <= end.seq && endSeq >= end.seq,
  )
  return (
    size > 0 ||
    (options.watchRequests === true && failsRequests(history, step)) ||
    (options.checks !== undefined && (hasErrors || isInconclusive)) ||
    (hasTimedOut(history, step, period) && onTimeout === 'rollback') ||
    hasFailedSibling ||
    hasInheritedFailure(history, step.start.job, end) ||
    isInterrupted
  )
}

/** A group that has rolled the same content back fails a `rollback-all` job without another rollout. */
function hasInheritedFailure(history: RolloutHistory, id: string, end: JournalEvent): boolean {
  const started = new Set(history.eventsOf({ id }, 'rollout.started').map(({ group }) => group))
  const outcomes = history.evidence.jobs.find(job => job.id === id)?.groups ?? []
  const failed = outcomes.filter(({ group, outcome }) => outcome === 'rolled-back' && !started.has(group))
  const undone = history.ofType('rollout.undone').filter(({ seq }) => seq < end.seq)
  return (
    history.isAtomicAt(id, end.seq) && failed.some(one => undone.some(({ group }) => group === one.group))
  )
}
