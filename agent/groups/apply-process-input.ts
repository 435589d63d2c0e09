import { sameGeneration } from '../store/group-record.ts'
import {
  withAbsence,
  withInstanceDisconnected,
  withAckWaived,
  withInstanceJoined,
  withInstanceExited,
  type AckRound,
  type RoundResult,
  withCount,
  withoutAbsence,
} from './ack-round.ts'
import { change, committedOf, type Draft, type InputOf, instanceKey, isUnlisted } from './group-state.ts'
import {
  hasInstance,
  isRunByAnother,
  withResponse,
  withRestartKeys,
  withConnected,
  withDisconnected,
  withCleanExit,
  withDeferredAck,
  withSilence,
  withStatus,
} from './process-table.ts'
import {
  type Bake,
  withAcknowledgement,
  withConnect,
  withCrashesAdded,
  withDisconnect,
  withHandover,
  withStop,
} from './bake.ts'
import { withCrash, withReconnect, withHealthyInstance } from './boot-loop-guard.ts'
import { candidateState } from './group-views.ts'
import { withLostConnection, withNewConnection } from './crash-counts.ts'
import { withArrival, withRestarting } from './exposure.ts'
import { excuseStop, mayBeUnhealthy } from './old-faults.ts'
import { isLeaving, queueRestart, withReplacement } from './restart-turns.ts'
import type { Registration } from './group-service.ts'
import { answerRounds } from './failed-round.ts'
import { countWorkerFailure, sharesCountedCrash } from './pool-crashes.ts'
import { withEnd } from './process-ends.ts'

/** Inputs from local processes. */
type ProcessInput = InputOf<'REGISTERED' | 'ACKNOWLEDGED' | 'STATUS' | 'ANSWERED' | 'BYE' | 'DISCONNECTED'>

/** Applies an input from a local process to the draft. */
export function applyProcessInput(draft: Draft, input: ProcessInput): void {
  const { registration } = input
  switch (input.type) {
    case 'REGISTERED':
      return onRegistered(draft, input)
    case 'ACKNOWLEDGED':
      recordPassivity(draft, input)
      recordRestartKeys(draft, input)
      return queueRestart(draft, input) ? undefined : onAcknowledged(draft, input)
    case 'STATUS':
      return onStatus(draft, input)
    case 'ANSWERED':
      return onAnswered(draft, input)
    case 'BYE':
      change(draft, { ends: withEnd(draft.state.ends, registration.process, 'clean') })
      if (input.isBehind) awaitRestart(draft, registration)
      return isUnhealthy(draft, registration) && !isLeaving(draft.state, registration)
        ? onUnhealthyBye(draft, registration, input.isBehind)
        : onBye(draft, registration)
    case 'DISCONNECTED':
      recordAbruptEnd(draft, registration)
      if (input.isBehind) awaitRestart(draft, registration)
      return onDisconnected(draft, registration, input.isBehind)
  }
}

/** The stand-in may have ended the process. Its name stays in the record, so that its next start gets the candidate. */
function awaitRestart(draft: Draft, { process, once }: Registration): void {
  const { exposure } = draft.state
  if (exposure !== null && !once) change(draft, { exposure: withRestarting(exposure, process) })
}

/** A candidate or a failed start explains an end. A pool terminates its workers without `bye`. */
function recordAbruptEnd(draft: Draft, registration: Registration): void {
  const { programs, record, ends } = draft.state
  const { process } = registration
  const hasRun = programs.connected.get(instanceKey(registration))?.revision === record.active?.revision
  const isLast = [...programs.connected.values()].filter(one => one.process === process).length === 1
  if (hasRun && isLast && sameGeneration(record.active, committedOf(draft.state)))
    change(draft, { ends: withEnd(ends, process, 'abrupt') })
}

function onRegistered(draft: Draft, input: InputOf<'REGISTERED'>): void {
  const { state } = draft
  const { registration, heldActivation } = input
  const key = instanceKey(registration)
  const { process, instance } = registration
  const guard = state.guard === null ? null : withReconnect(state.guard, process, instance)
  const open = state.applying && withReplacement(state.applying, registration)
  const applying = open && withInstanceJoined(open, key, process, heldActivation === open.activation)
  const absences = state.registrations.has(key) ? state.absences : withoutAbsence(state.absences, process)
  const registrations = new Map(state.registrations).set(key, registration)
  const programs = withConnected(state.programs, registration, draft.now)
  const crashes = withNewConnection(state.crashes, registration, heldActivation !== undefined)
  const readBy = registration.once ? state.readBy : 'service'
  change(draft, { guard, applying, absences, registrations, programs, crashes, readBy })
  const arrival = {
    isReconnect: heldActivation === state.bake?.activation,
    isAwaited: state.programs.missed.has(process),
  }
  changeBake(draft, bake => withConnect(bake, registration, arrival, draft.now))
  if (state.exposure !== null) {
    const { exposure, added } = withArrival(state.exposure, registration, (heldActivation ?? 0) > 0)
    change(draft, { exposure })
    changeBake(draft, bake => withCrashesAdded(bake, process, added))
  }
  if (state.preparing === null) return
  const { candidate, round } = state.preparing
  const next = registration.prepare
    ? withInstanceJoined(round, key, process, true)
    : withAckWaived(round, process)
  change(draft, { preparing: { candidate, round: next } })
  // Send the `prepare` event that the others received when the round opened.
  if (next.result === null && next.pending.has(key)) {
    const deadlineMs = Math.max(0, next.deadlineMs - draft.now.monotonicMs)
    const served = candidateState(draft.state, candidate, next.activation)
    const event = { event: 'prepare', group: state.record.group, state: served, deadlineMs } as const
    draft.actions.push({ do: 'push', event, to: [key] })
  }
}

function onStatus(draft: Draft, { registration, status }: InputOf<'STATUS'>): void {
  change(draft, { programs: withStatus(draft.state.programs, registration, status) })
  if (status.unhealthy === undefined) countDeferredAck(draft, registration)
}

function onAnswered(draft: Draft, { registration, to }: InputOf<'ANSWERED'>): void {
  const silence = { isPolled: false, ...(to === 'revision' && { isOverdue: false }) }
  change(draft, { programs: withSilence(draft.state.programs, [instanceKey(registration)], silence) })
}

/** Counts the deferred acknowledgements of the processes whose fault has proved to be old. */
export function countExcusedAcks(draft: Draft): void {
  const { mitigation, registrations, programs, record } = draft.state
  if (!mitigation?.faults.length) return
  for (const [key, registration] of registrations) {
    const isDeferred = programs.connected.get(key)?.heldBack === record.active?.activation
    if (isDeferred && mayBeUnhealthy(draft.state, registration.process)) countDeferredAck(draft, registration)
  }
}

function countDeferredAck(draft: Draft, registration: Registration): void {
  const activation = draft.state.programs.connected.get(instanceKey(registration))?.heldBack
  if (activation === undefined) return
  const acknowledgement = { activation, phase: 'applied', outcome: 'ok' } as const
  onAcknowledged(draft, { type: 'ACKNOWLEDGED', registration, acknowledgement })
}

function isUnhealthy({ state }: Draft, registration: Registration): boolean {
  return state.programs.connected.get(instanceKey(registration))?.status?.unhealthy !== undefined
}

function recordPassivity(draft: Draft, { registration, acknowledgement }: InputOf<'ACKNOWLEDGED'>): void {
  const { activation, phase, outcome, passive } = acknowledgement
  const { registrations } = draft.state
  const key = instanceKey(registration)
  const known = registrations.get(key)
  const passiveAt = passive && outcome === 'ok' ? activation : undefined
  if (phase === 'applied' && known !== undefined && known.passiveAt !== passiveAt)
    change(draft, { registrations: new Map(registrations).set(key, { ...known, passiveAt }) })
}

function recordRestartKeys(draft: Draft, { registration, acknowledgement }: InputOf<'ACKNOWLEDGED'>): void {
  const { phase, outcome, restartRequired } = acknowledgement
  if (phase === 'applied' && outcome === 'ok')
    change(draft, { programs: withRestartKeys(draft.state.programs, registration, restartRequired) })
}

function onAcknowledged(draft: Draft, input: InputOf<'ACKNOWLEDGED'>): void {
  const { activation, phase, outcome, reason } = input.acknowledgement
  const key = instanceKey(input.registration)
  const result: RoundResult = outcome === 'ok' ? { ok: true } : { ok: false, reason: reason ?? 'rejected' }
  const { programs } = draft.state
  const connected = programs.connected.get(key)
  const mustRecover =
    connected?.status?.unhealthy !== undefined && !mayBeUnhealthy(draft.state, connected.process)
  if (phase === 'applied' && result.ok && mustRecover)
    return change(draft, { programs: withDeferredAck(programs, connected, activation) })
  if (phase === 'applied') recordResponse(draft, input.registration, activation, result)
  answerRounds(draft, key, input.acknowledgement, result)
}

/**
 * Records the response even if no round waits for it, because a process that starts later also accepts or rejects the
 * served generation.
 */
function recordResponse(draft: Draft, one: Registration, activation: number, result: RoundResult): void {
  const { record, guard, programs } = draft.state
  const connected = programs.connected.get(instanceKey(one))
  if (record.active?.activation !== activation || connected === undefined) return
  const refusal = result.ok ? undefined : result.reason
  change(draft, { programs: withResponse(programs, one, record.active, refusal, draft.now) })
  if (guard !== null && result.ok)
    change(draft, { guard: withHealthyInstance(guard, one.process, connected.connectedAtMs) })
  changeBake(draft, bake => withAcknowledgement(bake, one.process, draft.now))
}

/** A clean exit also cancels an acknowledgement that was pinned before an agent restart. */
function onBye(draft: Draft, registration: Registration): void {
  const { guard, programs } = draft.state
  const connected = programs.connected.get(instanceKey(registration))
  if (guard !== null && connected !== undefined && connected.state !== 'refused')
    change(draft, { guard: withHealthyInstance(guard, registration.process, connected.connectedAtMs) })
  if (connected !== undefined) excuseStop(draft, connected)
  withdraw(draft, registration, withInstanceExited)
  change(draft, { programs: withCleanExit(programs, registration, draft.now) })
  change(draft, { inherited: withCount(draft.state.inherited, registration.process, -1) })
  if (connected === undefined) return
  const stop = {
    isUnlisted: isUnlisted(draft.state, registration.process),
    needsRestart: connected.restartRequired !== undefined || isLeaving(draft.state, registration),
    connectedAtMs: connected.connectedAtMs,
  }
  leaveBake(draft, registration, bake => withStop(bake, registration, stop, draft.now))
}

/**
 * A liveness probe or a watchdog stops an unhealthy process gracefully, so that stop counts as a crash. Outside a
 * rollout, the process is not reported as missing, because it may have been retired.
 */
function onUnhealthyBye(draft: Draft, registration: Registration, isBehind = false): void {
  const { bake, applying } = draft.state
  const { process } = registration
  const isJudged = bake !== null || (applying?.isLate === false && !mayBeUnhealthy(draft.state, process))
  if (isJudged) return onDisconnected(draft, registration, isBehind)
  onBye(draft, registration)
  countLoss(draft, registration)
}

function countLoss(draft: Draft, registration: Registration): void {
  const { programs, crashes } = draft.state
  if (!hasInstance(programs.connected, registration.process))
    change(draft, { crashes: withLostConnection(crashes, registration, draft.now) })
}

function onDisconnected(draft: Draft, registration: Registration, isBehind = false): void {
  const { guard, registrations, absences, programs, record } = draft.state
  if (!registrations.has(instanceKey(registration))) return
  withdraw(draft, registration, withInstanceDisconnected)
  const { process, instance } = registration
  const nowMs = draft.now.monotonicMs
  change(draft, {
    absences: withAbsence(absences, process, nowMs),
    programs: withDisconnected(programs, registration, draft.now, isBehind),
  })
  countLoss(draft, registration)
  // If another instance accepted the revision, the configuration did not cause this crash.
  const hasOtherInstance =
    record.active !== null && isRunByAnother(programs, registration, record.active.activation)
  if (guard !== null && !hasOtherInstance && !isBehind)
    change(draft, { guard: withCrash(guard, process, instance, nowMs) })
  const left = programs.connected.get(instanceKey(registration))
  const isCrash = !isBehind && !(left !== undefined && sharesCountedCrash(draft.state, left))
  leaveBake(draft, registration, bake => withDisconnect(bake, registration, draft.now, isCrash))
  if (left?.status?.state === 'failed' && !isBehind && hasInstance(draft.state.programs.connected, process))
    countWorkerFailure(draft, left)
}

/** An instance has just left. `withLastGone` applies if it had no sibling. */
function leaveBake(draft: Draft, gone: Registration, withLastGone: (bake: Bake) => Bake): void {
  const { programs } = draft.state
  changeBake(draft, bake => {
    if (!hasInstance(programs.connected, gone.process)) return withLastGone(bake)
    return isRunByAnother(programs, gone, bake.activation)
      ? bake
      : withHandover(bake, gone.process, draft.now)
  })
}

export function changeBake(draft: Draft, update: (bake: Bake) => Bake): void {
  const { bake } = draft.state
  const next = bake && update(bake)
  if (next !== bake) change(draft, { bake: next })
}

function withdraw(draft: Draft, registration: Registration, end: typeof withInstanceDisconnected): void {
  const key = instanceKey(registration)
  const registrations = new Map(draft.state.registrations)
  registrations.delete(key)
  change(draft, { registrations })
  eachRound(draft, round => end(round, key, draft.now.monotonicMs))
}

export function eachRound(draft: Draft, turn: (round: AckRound) => AckRound): void {
  const { applying, preparing } = draft.state
  if (applying !== null) change(draft, { applying: turn(applying) })
  if (preparing !== null) change(draft, { preparing: { ...preparing, round: turn(preparing.round) } })
}
