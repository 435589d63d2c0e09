import {
  answered,
  brokeOff,
  excused,
  joined,
  left,
  type Round,
  type RoundResult,
  withAbsence,
  withCount,
  withReturned,
} from './round.ts'
import {
  type Bake,
  withAcknowledgement,
  withConnect,
  withDisconnect,
  withHandover,
  withStop,
} from './bake.ts'
import { withDeath, withReturn, withSurvivor } from './boot-loop-guard.ts'
import { change, type Draft, type InputOf, instanceKey } from './group-state.ts'
import type { Registration } from './group-service.ts'
import {
  hasInstance,
  isRunByAnother,
  lastWords,
  withAnswer,
  withArrived,
  withBrokenOff,
  withFarewell,
  withStatus,
} from './programs.ts'
import { candidateState } from './group-views.ts'

/** What local processes do. */
type ProcessInput = InputOf<'REGISTERED' | 'ACKNOWLEDGED' | 'STATUS' | 'BYE' | 'DISCONNECTED'>

export function takeProcessInput(draft: Draft, input: ProcessInput): void {
  const { registration } = input
  switch (input.type) {
    case 'REGISTERED':
      return takeRegistered(draft, input)
    case 'ACKNOWLEDGED':
      return takeAcknowledged(draft, input)
    case 'STATUS':
      return change(draft, { programs: withStatus(draft.state.programs, registration, input.status) })
    case 'BYE':
      return takeBye(draft, registration)
    case 'DISCONNECTED':
      return takeDisconnected(draft, registration)
  }
}

function takeRegistered(draft: Draft, input: InputOf<'REGISTERED'>): void {
  const { state } = draft
  const { registration, heldActivation } = input
  const key = instanceKey(registration)
  const { process, instance } = registration
  const guard = state.guard === null ? null : withReturn(state.guard, process, instance)
  const applying =
    state.applying === null
      ? null
      : joined(state.applying, key, process, heldActivation === state.applying.activation)
  const away = state.registrations.has(key) ? state.away : withReturned(state.away, process)
  const registrations = new Map(state.registrations).set(key, registration)
  const programs = withArrived(state.programs, registration, draft.now)
  change(draft, { guard, applying, away, registrations, programs })
  const arrival = {
    isReconnect: heldActivation === state.bake?.activation,
    isAwaited: state.programs.missed.has(process),
  }
  changeBake(draft, bake => withConnect(bake, registration, arrival, draft.now))
  if (state.preparing === null) return
  const { candidate, round } = state.preparing
  const next = registration.prepare ? joined(round, key, process, true) : excused(round, process)
  change(draft, { preparing: { candidate, round: next } })
  // It hears now what the others heard when the round was opened.
  if (next.result === null && next.owing.has(key)) {
    const deadlineMs = Math.max(0, next.deadlineMs - draft.now.monotonicMs)
    const served = candidateState(draft.state, candidate, next.activation)
    const event = { event: 'prepare', group: state.record.group, state: served, deadlineMs } as const
    draft.actions.push({ do: 'push', event, to: [key] })
  }
}

function takeAcknowledged(draft: Draft, input: InputOf<'ACKNOWLEDGED'>): void {
  const { activation, phase, outcome, reason } = input.acknowledgement
  const key = instanceKey(input.registration)
  const result: RoundResult = outcome === 'ok' ? { ok: true } : { ok: false, reason: reason ?? 'rejected' }
  const { applying, preparing } = draft.state
  if (phase === 'applied') noteAnswer(draft, input.registration, activation, result)
  if (phase === 'applied' && applying?.activation === activation)
    change(draft, { applying: answered(applying, key, result) })
  if (phase === 'prepare' && preparing?.round.activation === activation)
    change(draft, { preparing: { ...preparing, round: answered(preparing.round, key, result) } })
}

/** Also when no round waits for it: a program that starts later says whether it can live with what is served. */
function noteAnswer(draft: Draft, one: Registration, activation: number, result: RoundResult): void {
  const { record, guard, programs } = draft.state
  const here = programs.here.get(instanceKey(one))
  if (record.active?.activation !== activation || here === undefined) return
  const refusal = result.ok ? undefined : result.reason
  change(draft, { programs: withAnswer(programs, one, record.active, refusal, draft.now) })
  if (guard !== null && result.ok) change(draft, { guard: withSurvivor(guard, one.process, here.cameMs) })
  changeBake(draft, bake => withAcknowledgement(bake, one.process, draft.now))
}

/** It ends in good order, and with it what an earlier life of the agent had pinned of it. */
function takeBye(draft: Draft, registration: Registration): void {
  const { guard, programs } = draft.state
  const here = programs.here.get(instanceKey(registration))
  if (guard !== null && here !== undefined && here.state !== 'refused')
    change(draft, { guard: withSurvivor(guard, registration.process, here.cameMs) })
  withdraw(draft, registration, left)
  change(draft, { programs: withFarewell(programs, registration, draft.now) })
  change(draft, { inherited: withCount(draft.state.inherited, registration.process, -1) })
  if (here !== undefined) leaveBake(draft, registration, withStop)
}

function takeDisconnected(draft: Draft, registration: Registration): void {
  const { guard, registrations, away, programs, record } = draft.state
  if (!registrations.has(instanceKey(registration))) return
  withdraw(draft, registration, brokeOff)
  const { process, instance } = registration
  const nowMs = draft.now.monotonicMs
  change(draft, {
    away: withAbsence(away, process, nowMs),
    programs: withBrokenOff(programs, registration, draft.now),
  })
  // Where another one lives with the values, this one did not die of them.
  const isSpared = record.active !== null && isRunByAnother(programs, registration, record.active.activation)
  if (guard !== null && !isSpared) change(draft, { guard: withDeath(guard, process, instance, nowMs) })
  leaveBake(draft, registration, withDisconnect)
}

/** An instance has just left. `withLastGone` applies if it had no sibling. */
function leaveBake(draft: Draft, gone: Registration, withLastGone: typeof withStop): void {
  const { programs } = draft.state
  changeBake(draft, bake => {
    if (!hasInstance(programs.here, gone.process)) return withLastGone(bake, gone, draft.now)
    return isRunByAnother(programs, gone, bake.activation)
      ? bake
      : withHandover(bake, gone.process, draft.now)
  })
}

function changeBake(draft: Draft, update: (bake: Bake) => Bake): void {
  const { bake } = draft.state
  if (bake !== null) change(draft, { bake: update(bake) })
}

function withdraw(draft: Draft, registration: Registration, end: typeof brokeOff): void {
  const key = instanceKey(registration)
  const registrations = new Map(draft.state.registrations)
  registrations.delete(key)
  change(draft, { registrations })
  eachRound(draft, round => end(round, key, draft.now.monotonicMs))
}

export function eachRound(draft: Draft, turn: (round: Round) => Round): void {
  const { applying, preparing } = draft.state
  if (applying !== null) change(draft, { applying: turn(applying) })
  if (preparing !== null) change(draft, { preparing: { ...preparing, round: turn(preparing.round) } })
}

/** What those said last that are gone. */
export function wordsOf({ state }: Draft): (process: string) => string | undefined {
  return process => lastWords(state.programs, process)
}
