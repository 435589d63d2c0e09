/*
 * Keeps every policy from advancing while its rollout waits for nodes. A custom policy may advance on a timer alone, so
 * guards are not enough. While the gate is closed, it defers each event on which the policy would advance. All other
 * events pass, so the policy's own timeouts, rollbacks and pauses still work.
 */
import { rolloutAddress } from '../../actors/domain/addresses.ts'
import { durationMs, isDuration } from '../../actors/domain/duration.ts'
import { SINCE } from '../../actors/domain/fold-version.ts'
import { type ActorEvent, type Instruction, send } from '../../actors/domain/instruction.ts'
import type { Losses } from '../../actors/domain/places.ts'
import type { StepControl } from '../../actors/domain/statechart.ts'
import type { ClosedGate, Facts, PolicyContext } from '../vocabulary/context.ts'
import { bakeRulesOf } from './bake-options.ts'

type Run = StepControl<PolicyContext>

/** The gate's own timers. As in XState's IDs, the third part names the delay. */
export const GATE_TIMERS = { rebake: 'gate.after.bake', timeout: 'gate.after.progressTimeout' } as const

const ADVANCES: readonly string[] = ['OFFER', 'STAGE', 'ACTIVATE', 'COMMIT', 'PROCEED']
const STOPS: readonly string[] = ['ROLL_BACK', 'HOLD']
/** Allows for the time between two waves. */
const OUTLIVE_MARGIN_MS = 10_000
const TIMED_OUT = 'progress-timeout'

/** The `intercept` of every policy's statechart. */
export function passLossGate(run: Run, event: ActorEvent): void {
  if (event.type === 'FACTS') return observeLosses(run, event as unknown as Facts)
  if (event.type === GATE_TIMERS.rebake) return endRebake(run)
  if (event.type === GATE_TIMERS.timeout) return timeOut(run)
  deliver(run, event)
}

/** Returns whether only a lost node, a new node or a user can end the wait. */
export function isStopped(losses: Losses | undefined): boolean {
  return losses?.status === 'lost' || awaitsFirstWave(losses)
}

function awaitsFirstWave(losses: Losses | undefined): boolean {
  return losses?.status === 'held' || losses?.status === 'offline'
}

function isClear(losses: Losses | undefined): boolean {
  return losses === undefined || losses.status === 'clear'
}

/** How the losses in new facts differ from the earlier ones. */
interface LossChange {
  /** More processes have stopped late, so this wave must outlive them. */
  readonly isOutliving: boolean
  /** The agents cannot measure the bake that is now needed. */
  readonly isUnmeasured: boolean
  /** The other nodes can finish the bake. */
  readonly isMinor: boolean
  /** The wait for the first wave is over. */
  readonly hasStarted: boolean
  /** A node has taken an open place. */
  readonly isRefilled: boolean
}

function lossChangeOf(context: PolicyContext, facts: Facts): LossChange {
  const [before, losses] = [context.losses, facts.losses]
  const isOutliving = before !== undefined && (losses?.lateExits ?? 0) > (before.lateExits ?? 0)
  const isUnmeasured = isOutliving || hasLostLastProcess(context, facts)
  return {
    isOutliving,
    isUnmeasured,
    isMinor: losses?.isMinor === true && !isUnmeasured && !awaitsFirstWave(losses),
    hasStarted: before?.status === 'held' || (before?.status === 'offline' && losses?.status !== 'offline'),
    isRefilled: !isClear(before) && facts.isRefilled === true,
  }
}

function observeLosses(run: Run, facts: Facts): void {
  const [before, losses] = [run.context.losses, facts.losses]
  const change = lossChangeOf(run.context, facts)
  const { isOutliving, isUnmeasured, isMinor, hasStarted, isRefilled } = change
  const hasBegun = isClear(before) && (!isClear(losses) || isUnmeasured)
  const hasGrown = !isClear(before) && before?.isMinor === true && !isMinor
  if (hasBegun || hasGrown) close(run, isMinor)
  if (isOutliving) extendBake(run)
  if (before !== losses) run.update({ losses })
  // A node that takes a place gets the whole timeout and the whole bake, unless the other nodes can finish it.
  if (hasStarted || (isRefilled && !isMinor))
    for (const { id, delayMs } of run.stateTimers()) run.setTimer(id, delayMs)
  deliver(run, facts as unknown as ActorEvent)
  const recovery = recoveryOf(before, losses, change)
  if (recovery !== 'none' && run.context.gate?.isTimedOut === true) deliver(run, { type: 'RESUME' })
  if (recovery === 'complete') openOrRebake(run, facts)
}

function recoveryOf(
  before: Losses | undefined,
  losses: Losses | undefined,
  { isUnmeasured, hasStarted, isRefilled }: LossChange,
): 'none' | 'partial' | 'complete' {
  if ((isClear(before) && !isUnmeasured) || isStopped(losses)) return 'none'
  if (isClear(losses)) return 'complete'
  const hasShrunk = (losses?.left ?? 0) < (before?.left ?? 0)
  return hasStarted || isRefilled || isStopped(before) || hasShrunk ? 'partial' : 'none'
}

function openOrRebake(run: Run, facts: Facts): void {
  const { options, gate } = run.context
  const doAgentsMeasure = bakeRulesOf(options) !== undefined && (facts.offered?.programs?.known ?? 0) > 0
  // A policy with a deferred event has shown that it does not wait for the agents.
  if (!gate?.rebakeMs || (doAgentsMeasure && gate.deferred.length === 0 && !gate.isOutliving)) open(run)
  else if (gate.isRebaking !== true) run.setTimer(GATE_TIMERS.rebake, gate.rebakeMs)
}

/** A minor loss may keep the gate closed for longer. */
function endRebake(run: Run): void {
  const { gate, losses } = run.context
  if (gate?.isRebaking === true && !isClear(losses)) run.update({ gate: { ...gate, rebakeMs: 0 } })
  else open(run)
}

/** A process that stops before the activation leaves its agent no bake to measure. The gate then times one. */
function hasLostLastProcess({ offered, offeredPrograms }: PolicyContext, facts: Facts): boolean {
  if (facts.losses === undefined || facts.offered === undefined || !offered) return false
  const hadProcess = (offeredPrograms?.known ?? 0) > 0 && offered.activated + offered.applied === 0
  return hadProcess && (facts.offered.programs?.known ?? 0) === 0
}

/** This wave began one bake after the last. After one more, its processes are older than those that stopped. */
function extendBake(run: Run): void {
  close(run, false)
  const { gate } = run.context
  if (gate) run.update({ gate: { ...gate, isOutliving: true, rebakeMs: bakeMsOf(run) + OUTLIVE_MARGIN_MS } })
}

function close(run: Run, isMinor: boolean): void {
  const gate = run.context.gate ?? { rebakeMs: 0, deferred: [], isTimedOut: false }
  if (isMinor) return run.update({ gate: gate.rebakeMs > 0 ? { ...gate, isRebaking: true } : gate })
  run.setTimer(GATE_TIMERS.rebake, null)
  run.update({ gate: { ...gate, isRebaking: undefined, rebakeMs: Math.max(gate.rebakeMs, bakeMsOf(run)) } })
}

/** Without the option `bake`, the bake is the longest running delay that neither pauses nor rolls back. */
function bakeMsOf(run: Run): number {
  const bakeMs = optionMs(run.context, 'bake')
  if (bakeMs !== undefined) return bakeMs
  const bakes = run
    .stateTimers()
    .filter(({ id, delay }) => delay !== 'calendar' && !sendsAny(run.preview({ type: id }), STOPS))
  return Math.max(0, ...bakes.map(({ delayMs }) => delayMs))
}

function open(run: Run): void {
  const { gate, counts } = run.context
  for (const id of Object.values(GATE_TIMERS)) run.setTimer(id, null)
  run.update({ gate: undefined })
  // Guards that the gate kept false are evaluated only on an event.
  run.deliver(gate?.facts ?? { type: 'FACTS', counts: { ...counts } })
  for (const event of gate?.deferred ?? []) run.deliver(event)
}

function deliver(run: Run, event: ActorEvent): void {
  const { gate, losses, pauseReason } = run.context
  if (gate === undefined) return void run.deliver(event)
  if (event.type === 'PROMOTE') return promote(run, event)
  if (run.deliver(event, instructions => !sendsAny(instructions, ADVANCES))) {
    const isPaused = run.context.pauseReason === TIMED_OUT
    const isTimedOut = isPaused && (gate.isTimedOut || pauseReason === undefined)
    if (isTimedOut !== gate.isTimedOut || (event.type === 'FACTS' && gate.facts !== undefined))
      run.update({ gate: { ...gate, isTimedOut, ...(event.type === 'FACTS' && { facts: undefined }) } })
  } else if (!isBystander(run, event)) defer(run, gate, event)
  // A rollout that has not started cannot time out.
  if (losses?.status === 'held') for (const { id } of run.stateTimers()) run.setTimer(id, null)
}

/** An `always` transition that the gate holds back would fire on any event, even on one that the state ignores. */
function isBystander(run: Run, { type }: ActorEvent): boolean {
  return run.fold >= SINCE.gateIgnoresBystanders && type !== 'FACTS' && !run.listensTo(type)
}

function defer(run: Run, gate: ClosedGate, { expectsReply, ...event }: ActorEvent): void {
  const { group, revision } = run.context
  if (expectsReply === true) run.instruct({ do: 'reply', body: null })
  // No node can take a place in a paused rollout.
  if (event.type === 'RESUME') run.instruct(send(rolloutAddress(group, revision), { type: 'CONTINUE' }))
  if (!gate.hasDeferred && gate.deferred.length === 0 && gate.facts === undefined) startTimeout(run)
  const others = gate.deferred.filter(({ type }) => type !== event.type)
  run.update({
    gate: {
      ...gate,
      ...(run.fold >= SINCE.lossTimeoutStartsOnce && { hasDeferred: true }),
      ...(event.type === 'FACTS' ? { facts: event } : { deferred: [...others, event] }),
    },
  })
}

/** A promotion skips a bake, but it is no decision about lost nodes. */
function promote(run: Run, event: ActorEvent): void {
  const { group, losses } = run.context
  const isRefused = awaitsFirstWave(losses) || (losses?.status === 'lost' && losses.lost > 0)
  if (!isRefused) return void run.deliver(event)
  const cause =
    losses?.status === 'offline'
      ? 'offline nodes: to continue without a test'
      : 'lost nodes: if the change is not the cause'
  const message = `the rollout of group ${group} is waiting for ${cause}, run konor rollout resume ${group}`
  run.instruct({ do: 'refuse', refusal: { code: 'KONOR_ENGINE_NOT_POSSIBLE', message, details: { group } } })
}

/** A policy with a deferred event may have no timer left, so the gate applies `onTimeout: rollback` for it. */
function startTimeout(run: Run): void {
  const timeoutMs = optionMs(run.context, 'progressTimeout')
  if (timeoutMs !== undefined && run.context.options['onTimeout'] === 'rollback')
    run.setTimer(GATE_TIMERS.timeout, timeoutMs)
}

function timeOut(run: Run): void {
  const { group, revision, losses, pauseReason } = run.context
  if (isClear(losses) || awaitsFirstWave(losses) || pauseReason !== undefined) startTimeout(run)
  else run.instruct(send(rolloutAddress(group, revision), { type: 'UNDO', reason: TIMED_OUT }))
}

function optionMs({ options }: PolicyContext, name: 'bake' | 'progressTimeout'): number | undefined {
  const option = options[name]
  return typeof option === 'string' && isDuration(option) ? durationMs(option) : undefined
}

function sendsAny(instructions: readonly Instruction[], types: readonly string[]): boolean {
  return instructions.some(one => one.do === 'tell' && types.includes(one.event.type))
}
