/*
 * Silence is no rejection. If a mitigation still waits after 15 s, central looks for silent nodes
 * (`runtime/core/leader/waves/find-silent-nodes.ts`). This file schedules those checks, and acts on their results.
 * The timer is no `after` of the statechart, because other rollouts and older records must not have it.
 */
import { groupAddress, policyRunAddress, rolloutAddress } from '../domain/addresses.ts'
import { SINCE } from '../domain/fold-version.ts'
import { type ActorEvent, emit, type Instruction, send } from '../domain/instruction.ts'
import type { On, Stamped, StepControl } from '../domain/statechart.ts'
import type { RolloutContext, RolloutEvent, Silence } from './context.ts'
import { nodesText } from './judge-losses.ts'
import { countAwaitedNodes } from './judged-status.ts'
import { isUndoTolerated } from './mitigation.ts'

export const SILENCE_MS = 15_000
export const RECHECK_MS = 5_000
export const SILENCE_TIMER = 'rollout.after.silence'

type Rollout = StepControl<RolloutContext>
type Checked = On<RolloutEvent, 'SILENCE_CHECKED'>

/** The `intercept` of the rollout's statechart. */
export function watchSilence(rollout: Rollout, event: ActorEvent): void {
  const before = rollout.context
  if (before.silence === undefined && event.type !== 'WATCH_SILENCE') return void rollout.deliver(event)
  const victims = victimsAtGiveWay(before, event)
  if (victims !== undefined) rollBack(rollout, victims)
  else if (event.type === 'GIVE_WAY') commitWithoutSilentNodes(rollout, event)
  else rollout.deliver(event)
  if (rollout.listensTo('SILENCE_CHECKED')) scheduleCheck(rollout, event)
  else {
    rollout.setTimer(SILENCE_TIMER, null)
    rollout.update({ silence: undefined })
  }
  reportStall(rollout, before)
}

function scheduleCheck(rollout: Rollout, event: ActorEvent): void {
  const { silence, paused, undo } = rollout.context
  // A pause withholds the candidate, so nodes get the whole time again after it.
  if (silence === undefined || paused || event.type === 'CONTINUE' || event.type === 'START')
    return setTimer(rollout, { waitedMs: 0 }, paused ? undefined : SILENCE_MS)
  const { waitedMs, timerMs } = silence
  if (event.type === SILENCE_TIMER) {
    const awaited = undo && { awaited: silence.awaited ?? countAwaitedNodes(rollout.context) }
    return requestCheck(rollout, { ...silence, ...awaited, waitedMs: waitedMs + (timerMs ?? 0) })
  }
  if (event.type === 'LOCK_WANTED' && waitedMs > 0) return requestCheck(rollout, silence)
  if (timerMs !== undefined) return
  if (event.type === 'SUB_CHANGED' && undo === undefined) setTimer(rollout, silence, RECHECK_MS)
  if (event.type === 'SILENCE_CHECKED') setTimer(rollout, silence, event['recheckMs'] as number | undefined)
}

function setTimer(rollout: Rollout, silence: Silence, timerMs: number | undefined): void {
  rollout.setTimer(SILENCE_TIMER, timerMs ?? null)
  rollout.update({ silence: { ...silence, timerMs } })
}

function requestCheck(rollout: Rollout, silence: Silence): void {
  const { group, revision } = rollout.context
  setTimer(rollout, silence, undefined)
  const key = `${rolloutAddress(group, revision)}#silence`
  rollout.instruct({ do: 'effect', key, kind: 'silence', data: { group, revision } })
}

/** Returns the silent nodes for which an urgent change waits, once all others have answered. */
export function stallingNodes({ silence, committed }: RolloutContext): readonly string[] {
  return committed ? [] : (silence?.stalling ?? [])
}

/** Other interrupted changes start again. A second attempt would skip the victims as offline, and commit. */
function endsIfInterrupted(context: RolloutContext): boolean {
  if (context.silence?.victims !== undefined) return !context.committed
  const { rejected = 0, missing = 0 } = context.mitigation?.counts ?? {}
  return stallingNodes(context).length > 0 && rejected + missing === 0
}

function reportStall(rollout: Rollout, before: RolloutContext): void {
  const { group, revision } = before
  const isStalled = stallingNodes(rollout.context).length > 0
  if (isStalled !== stallingNodes(before).length > 0)
    rollout.instruct(send(policyRunAddress(group, revision), { type: 'STALLED', isStalled }))
  const mayEnd = endsIfInterrupted(rollout.context)
  if (mayEnd !== endsIfInterrupted(before))
    rollout.instruct(send(groupAddress(group), { type: 'ROLLOUT_STALLED', revision, mayEnd }))
}

function victimsAtGiveWay({ silence }: RolloutContext, event: ActorEvent): Silence['victims'] {
  if (event.type === 'GIVE_WAY') return silence?.victims
  return event.type === 'SILENCE_CHECKED' && event['mustGiveWay'] === true
    ? (event['victims'] as Silence['victims'])
    : undefined
}

function rollBack(rollout: Rollout, victims: readonly string[]): void {
  const reason = `apply-failure: ${nodesText(victims)} became unreachable while applying the change`
  rollout.deliver({ type: 'UNDO', reason })
}

/** An undo never waits, and its interruption would remove the urgent values from the nodes that run them. */
function commitWithoutSilentNodes(rollout: Rollout, event: ActorEvent): void {
  rollout.instruct(announce(rollout.context, stallingNodes(rollout.context)))
  rollout.update({ gaveWay: true })
  rollout.deliver({ type: 'COMMIT' })
  rollout.deliver({ ...event, type: 'WITHDRAW' })
}

function announce({ group, revision }: RolloutContext, nodes: readonly string[]): Instruction {
  return emit('rollout.silent', { group, revision, nodes })
}

export const silenceGuards = {
  mustGiveWay: (_: RolloutContext, { mustGiveWay }: Checked): boolean => mustGiveWay === true,
  awaitsFewerNodes(context: RolloutContext): boolean {
    const awaited = countAwaitedNodes(context)
    return awaited > 0 && awaited < (context.silence?.awaited ?? 0) && !isUndoTolerated(context)
  },
}

export const silenceUpdates = {
  markGaveWay: (): Partial<RolloutContext> => ({ gaveWay: true }),
  setStallingNodes: (
    { silence }: RolloutContext,
    { stalling, victims }: Checked,
  ): Partial<RolloutContext> => ({
    silence: silence && { ...silence, stalling, victims },
  }),
  recordAwaitedNodes: (context: RolloutContext): Partial<RolloutContext> => ({
    silence: context.silence && { ...context.silence, awaited: countAwaitedNodes(context) },
  }),
}

export const silenceInstructions = {
  watchSilence: (
    { group, revision, mitigation, policy, undo }: RolloutContext,
    { at }: Stamped,
  ): Instruction | [] =>
    at.fold >= SINCE.silenceHoldsNoMitigation && mitigation?.counts.nodes && (policy ?? undo)
      ? send(rolloutAddress(group, revision), { type: 'WATCH_SILENCE' })
      : [],
  announceSilentNodes: (context: RolloutContext, { result }: Checked): Instruction | [] =>
    result?.census.silent?.length ? announce(context, result.census.silent) : [],
}
