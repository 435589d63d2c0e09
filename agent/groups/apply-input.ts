import type { DesiredState } from '../../actors/domain/desired-state.ts'
import type { Generation } from '../../actors/domain/revision.ts'
import {
  type CommittedProof,
  generationsOf,
  type GroupRecord,
  type HeldGeneration,
  refusalOf,
  sameGeneration,
} from '../store/group-record.ts'
import {
  openRound,
  unexpiredAbsences,
  advanceRound,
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
import {
  type BundleProgress,
  candidateOf,
  change,
  committedOf,
  type Draft,
  type GroupState,
  inheritedAcksFor,
  type InputOf,
  oldLoopsAfterFallback,
  toStage,
  instanceKey,
  isUnlisted,
} from './group-state.ts'
import type { GroupInput } from './group-input.ts'
import { obtainFailed, obtainLocally } from './reconcile.ts'
import { desiredStateFromPeer } from './group-proofs.ts'
import {
  restoreProcesses,
  unhealthyProcesses,
  withActivation,
  hasInstance,
  isRunByAnother,
  lastMessageOf,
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
  restoredBake,
  type Bake,
  withAcknowledgement,
  withConnect,
  withCrashesAdded,
  withDisconnect,
  withHandover,
  withLiveness,
  withStop,
} from './bake.ts'
import { newBootLoopGuard, withCrash, withReconnect, withHealthyInstance } from './boot-loop-guard.ts'
import { candidateState, servedState } from './group-views.ts'
import { restoredLoops, withLostConnection, withNewConnection } from './crash-counts.ts'
import { restoredExposure, withArrival } from './exposure.ts'
import { isolationAtStart, isolationFor } from './lease.ts'
import { beginMitigation, excuseStop, mayBeUnhealthy, oldFaultsFor, recordFaults } from './old-faults.ts'
import { isLeaving, queueRestart, withReplacement } from './restart-turns.ts'
import type { Registration } from './group-service.ts'
import { answerRounds } from './failed-round.ts'

/** Inputs from local processes. */
type ProcessInput = InputOf<'REGISTERED' | 'ACKNOWLEDGED' | 'STATUS' | 'ANSWERED' | 'BYE' | 'DISCONNECTED'>

/** Applies one input to the draft. `reconcile` then acts on the new state. */
export function applyInput(draft: Draft, input: GroupInput): void {
  switch (input.type) {
    case 'BOOTED':
      return onBooted(draft, input)
    case 'DESIRED':
      return onDesired(draft, input.desire, input.proof)
    case 'PEER_COMMITTED':
      return onPeerCommitted(draft, input.proof)
    case 'REMOVED':
      return onRemoved(draft)
    case 'LINK_UP':
      return change(draft, { linked: true, isolation: null, bundles: withWaitingFetchesDue(draft) })
    case 'LINK_DOWN':
      return change(draft, {
        linked: false,
        isolation: draft.state.isolation ?? isolationFor(input.isolatedMs ?? 0, draft.now),
      })
    case 'PEER_REACHED':
      return change(draft, { isolation: draft.state.linked ? null : isolationFor(0, draft.now) })
    case 'STOPPING':
      return change(draft, { isStopping: true })
    case 'OBTAINED':
      return onObtained(draft, input)
    case 'OBTAIN_FAILED':
      return obtainFailed(draft, input.digest, input.failure)
    case 'DISK_RECOVERED':
      return change(draft, { bundles: withWaitingFetchesDue(draft) })
    case 'PERSISTED':
      return onPersisted(draft)
    case 'POLLED':
      return changeBake(draft, bake => withLiveness(bake, input.processes, draft.now))
    case 'HUNG':
      draft.actions.push({ do: 'report', isDetail: true })
      return change(draft, { hung: input.processes, unreadableLogs: input.unreadableLogs ?? [] })
    case 'REQUESTS_JUDGED':
      return change(draft, { requests: input.processes })
    case 'WOKEN':
      return onWoken(draft)
    default:
      return applyProcessInput(draft, input)
  }
}

/** Ends the rounds that are due. An instance that has not even sent a deferred acknowledgement is then overdue. */
function onWoken(draft: Draft): void {
  const { state, now } = draft
  const unhealthy = new Map(
    [...unhealthyProcesses(state.programs)].filter(([process]) => !mayBeUnhealthy(state, process)),
  )
  eachRound(draft, before => {
    const isPreparing = before !== state.applying && oldFaultsFor(state, candidateOf(state)).length > 0
    const round = advanceRound(
      before,
      now.monotonicMs,
      lastOutputLookup(draft),
      isPreparing ? undefined : unhealthy,
    )
    const { programs } = draft.state
    const late = round.result === before.result ? [] : [...round.pending.keys()]
    const silent = late.filter(key => programs.connected.get(key)?.heldBack !== round.activation)
    change(draft, { programs: withSilence(programs, silent, { isOverdue: true }) })
    return round
  })
}

/**
 * After a restart, serves the last applied generation. Anything newer waits for central, except a mitigation that
 * broken processes have delayed.
 */
function onBooted(draft: Draft, input: InputOf<'BOOTED'>): void {
  const { active, member, programs, bake, exposure, lease } = draft.state.record
  change(draft, {
    exposure: exposure && restoredExposure(exposure),
    crashes: restoredLoops(draft.state.record, draft.now),
    isolation: isolationAtStart(lease?.isolatedSinceWallMs ?? null, draft.now),
  })
  if (member) change(draft, { programs: restoreProcesses(programs, draft.now) })
  if (!member || active === null) return
  if (input.restarted) change(draft, { absences: withAbsence([], null, draft.now.monotonicMs) })
  const wasApplied = active.outcome === 'applied' || isLastResort(draft.state.record, active)
  if (!input.recovered && wasApplied) {
    if (bake?.activation === active.activation) change(draft, { bake: restoredBake(bake, draft.now) })
    obtainLocally(draft, active)
    return
  }
  if (!input.recovered && active.outcome === 'pending' && oldFaultsFor(draft.state, active).length > 0) {
    change(draft, { applying: openRound(active.activation, Infinity, [], undefined, draft.state.absences) })
    obtainLocally(draft, active)
    return
  }
  const reason = input.recovered ? 'corrupt-state' : 'restart-before-applied'
  change(draft, { falling: { from: active.revision, reason, quarantine: null, unreadable: new Set() } })
}

/** Whether the generation was applied and then crashed its processes, with nothing older to fall back to. */
function isLastResort(record: GroupRecord, active: HeldGeneration): boolean {
  return sameGeneration(active, record.good) && refusalOf(record, active)?.quarantined === true
}

function onDesired(draft: Draft, desire: DesiredState, proof: CommittedProof | undefined): void {
  if (refusesConflict(draft, desire)) return
  const newest = desire.removed ? null : (proof ?? draft.state.proof)
  change(draft, { desire, isFromPeer: false, proof: newest })
  beginMitigation(draft)
  retarget(draft, desire)
}

function onPeerCommitted(draft: Draft, proof: CommittedProof): void {
  const desire = desiredStateFromPeer(draft.state, proof)
  if (desire === undefined || refusesConflict(draft, desire)) return
  change(draft, { desire, isFromPeer: true, proof })
  retarget(draft, desire)
}

function refusesConflict(draft: Draft, desire: DesiredState): boolean {
  const conflicting = conflictOf(draft, desire)
  if (conflicting === undefined) return false
  const fields = { group: desire.group, revision: conflicting.revision, digest: conflicting.digest }
  const message = `rejected revision ${conflicting.revision}: it was announced earlier with different content`
  draft.actions.push({ do: 'warn', code: 'KONOR_AGENT_REVISION_CONFLICT', message, fields })
  return true
}

/** Abandons work for other goals, and retries fetches that were waiting for central. */
function retarget(draft: Draft, desire: DesiredState): void {
  change(draft, { bundles: withWaitingFetchesDue(draft) })
  forgetOtherRefusals(draft)
  const { preparing, prepared } = draft.state
  if (preparing !== null && !sameGeneration(preparing.candidate, desire.candidate))
    change(draft, { preparing: null })
  if (prepared !== null && !sameGeneration(prepared.candidate, desire.candidate))
    change(draft, { prepared: null })
}

/** Retries a bundle that failed to fetch for one revision if another revision has the same content. */
function forgetOtherRefusals(draft: Draft): void {
  const { state } = draft
  const bundles = new Map(state.bundles)
  for (const wanted of [candidateOf(state), committedOf(state)])
    if (
      wanted !== null &&
      refusalOf(state.record, wanted) === undefined &&
      bundles.get(wanted.digest)?.refusal
    )
      bundles.delete(wanted.digest)
  change(draft, { bundles })
}

/** Returns a desired generation whose revision this node knows with different content in the same timeline. */
function conflictOf(draft: Draft, desire: DesiredState): Generation | undefined {
  const { record, desire: before } = draft.state
  const known = generationsOf(record).filter(one => one.timeline === desire.timeline)
  const earlier = before?.timeline === desire.timeline ? [before.committed, before.candidate] : []
  const wanted = [desire.committed, desire.candidate].filter(one => one !== null)
  return wanted.find(one =>
    [...known, ...earlier, ...wanted].some(
      other => other !== null && other.revision === one.revision && other.digest !== one.digest,
    ),
  )
}

function onRemoved(draft: Draft): void {
  const { record, desire } = draft.state
  const { timeline = 0, epoch = 0 } = desire ?? {}
  const nothing = { committed: null, candidate: null, retry: record.retry, removed: true }
  const gone = { group: record.group, timeline, epoch, ...nothing }
  change(draft, { desire: gone, isFromPeer: false, proof: null })
}

function onObtained(draft: Draft, input: InputOf<'OBTAINED'>): void {
  const { isInlined = false } = input
  const ready: BundleProgress = { at: 'ready', failures: 0, retryAtMs: Infinity, refusal: null, isInlined }
  change(draft, { bundles: new Map(draft.state.bundles).set(input.digest, ready) })
}

/** Makes fetches that were waiting for a new desired state, a link or the disk due immediately. */
function withWaitingFetchesDue(draft: Draft): GroupState['bundles'] {
  const retryAtMs = draft.now.monotonicMs
  return new Map(
    [...draft.state.bundles].map(([digest, bundle]) => {
      const waits = bundle.at === 'waiting' && bundle.refusal === null && bundle.retryAtMs === Infinity
      return [digest, waits ? { ...bundle, retryAtMs } : bundle]
    }),
  )
}

/** The apply timeout if central specifies none. */
const APPLY_TIMEOUT_DEFAULT_MS = 30_000

/** Adopts the record that is now durable, and notifies the affected processes. */
function onPersisted(draft: Draft): void {
  const { writing, record: before } = draft.state
  if (writing === null) return
  change(draft, { record: writing.record, writing: null })
  switch (writing.cause) {
    case 'activate':
      change(draft, { superseded: before.active, programs: withActivation(draft.state.programs, draft.now) })
      return notifyActivation(draft, before)
    case 'fall-back':
      change(draft, { programs: withActivation(draft.state.programs, draft.now) })
      change(draft, { superseded: before.active, applying: null, guard: null, falling: null })
      change(draft, { oldLoops: oldLoopsAfterFallback(draft) })
      return pushChange(draft, APPLY_TIMEOUT_DEFAULT_MS)
    case 'reserve':
      return startPrepareRound(draft)
    case 'staged':
      return markStored(draft)
    case 'removed':
      return notifyRemoval(draft)
    default:
      draft.actions.push({ do: 'collect' })
  }
}

/** Requires an acknowledgement from every registered process, and from those pinned before a restart. */
function notifyActivation(draft: Draft, before: GroupRecord): void {
  const { state, now } = draft
  const { active } = state.record
  if (active === null) return
  const applyTimeoutMs = activeTimeoutMs(draft)
  const pinned = [...state.registrations].map(([key, { process }]) => [key, process] as const)
  const deadlineMs = now.monotonicMs + applyTimeoutMs
  const inherited = inheritedAcksFor(before, state)
  const absences = unexpiredAbsences(state.absences, now.monotonicMs)
  const applying = openRound(active.activation, deadlineMs, pinned, inherited, absences)
  change(draft, { applying, guard: newBootLoopGuard(now.monotonicMs), inherited: new Map() })
  recordFaults(draft)
  if (sameGeneration(state.prepared?.candidate ?? null, active)) change(draft, { prepared: null })
  pushChange(draft, applyTimeoutMs)
}

/** Returns how long processes may take to apply the active generation. */
export function activeTimeoutMs({ state: { desire, record } }: Draft): number {
  const source = sameGeneration(desire?.candidate ?? null, record.active) ? desire?.candidate : desire
  return source?.applyTimeoutMs ?? APPLY_TIMEOUT_DEFAULT_MS
}

function pushChange(draft: Draft, deadlineMs: number): void {
  const served = servedState(draft.state)
  const { registrations, record } = draft.state
  if (served === undefined || registrations.size === 0) return
  const event = { event: 'change', group: record.group, state: served, deadlineMs } as const
  draft.actions.push({ do: 'push', event, to: [...registrations.keys()] })
}

/** The record has written its candidate's bundle to disk. */
function markStored(draft: Draft): void {
  const { bundles, record } = draft.state
  const digest = record.candidate?.digest
  const bundle = digest === undefined ? undefined : bundles.get(digest)
  if (digest !== undefined && bundle !== undefined)
    change(draft, { bundles: new Map(bundles).set(digest, { ...bundle, isInlined: false }) })
}

function startPrepareRound(draft: Draft): void {
  const { state, now } = draft
  const candidate = toStage(state)
  // The candidate may have been withdrawn or replaced while its number was being written. That number then stays
  // unused.
  if (candidate === null || !sameGeneration(candidate, state.record.candidate)) return
  if (state.preparing !== null || state.prepared !== null) return
  const timeoutMs = state.desire?.candidate?.prepareTimeoutMs ?? APPLY_TIMEOUT_DEFAULT_MS
  const asked = [...state.registrations].filter(([, registration]) => registration.prepare)
  const pendingAcks = asked.map(([key, { process }]) => [key, process] as const)
  const { activation, group } = state.record
  const round = openRound(activation, now.monotonicMs + timeoutMs, pendingAcks)
  change(draft, { preparing: { candidate, round } })
  const served = candidateState(draft.state, candidate, activation)
  const event = { event: 'prepare', group, state: served, deadlineMs: timeoutMs } as const
  if (asked.length > 0) draft.actions.push({ do: 'push', event, to: asked.map(([key]) => key) })
}

/** Processes retain their configuration and are notified that it is stale. */
function notifyRemoval(draft: Draft): void {
  const { registrations, record } = draft.state
  const gone = {
    preparing: null,
    prepared: null,
    applying: null,
    guard: null,
    falling: null,
    superseded: null,
    mitigation: null,
    programs: { ...draft.state.programs, missed: new Map() },
  }
  change(draft, { ...gone, bundles: new Map() })
  const event = { event: 'stale', group: record.group, sinceMs: draft.now.wallMs } as const
  if (registrations.size > 0) draft.actions.push({ do: 'push', event, to: [...registrations.keys()] })
  draft.actions.push({ do: 'collect' })
}

function applyProcessInput(draft: Draft, input: ProcessInput): void {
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
      return isUnhealthy(draft, registration) && !isLeaving(draft.state, registration)
        ? onUnhealthyBye(draft, registration)
        : onBye(draft, registration)
    case 'DISCONNECTED':
      return onDisconnected(draft, registration)
  }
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
  change(draft, { guard, applying, absences, registrations, programs, crashes })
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
function onUnhealthyBye(draft: Draft, registration: Registration): void {
  const { bake, applying } = draft.state
  const { process } = registration
  const isJudged = bake !== null || (applying?.isLate === false && !mayBeUnhealthy(draft.state, process))
  if (isJudged) return onDisconnected(draft, registration)
  onBye(draft, registration)
  countLoss(draft, registration)
}

function countLoss(draft: Draft, registration: Registration): void {
  const { programs, crashes } = draft.state
  if (!hasInstance(programs.connected, registration.process))
    change(draft, { crashes: withLostConnection(crashes, registration, draft.now) })
}

function onDisconnected(draft: Draft, registration: Registration): void {
  const { guard, registrations, absences, programs, record } = draft.state
  if (!registrations.has(instanceKey(registration))) return
  withdraw(draft, registration, withInstanceDisconnected)
  const { process, instance } = registration
  const nowMs = draft.now.monotonicMs
  change(draft, {
    absences: withAbsence(absences, process, nowMs),
    programs: withDisconnected(programs, registration, draft.now),
  })
  countLoss(draft, registration)
  // If another instance accepted the revision, the configuration did not cause this crash.
  const hasOtherInstance =
    record.active !== null && isRunByAnother(programs, registration, record.active.activation)
  if (guard !== null && !hasOtherInstance)
    change(draft, { guard: withCrash(guard, process, instance, nowMs) })
  leaveBake(draft, registration, bake => withDisconnect(bake, registration, draft.now))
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

function changeBake(draft: Draft, update: (bake: Bake) => Bake): void {
  const { bake } = draft.state
  if (bake !== null) change(draft, { bake: update(bake) })
}

function withdraw(draft: Draft, registration: Registration, end: typeof withInstanceDisconnected): void {
  const key = instanceKey(registration)
  const registrations = new Map(draft.state.registrations)
  registrations.delete(key)
  change(draft, { registrations })
  eachRound(draft, round => end(round, key, draft.now.monotonicMs))
}

function eachRound(draft: Draft, turn: (round: AckRound) => AckRound): void {
  const { applying, preparing } = draft.state
  if (applying !== null) change(draft, { applying: turn(applying) })
  if (preparing !== null) change(draft, { preparing: { ...preparing, round: turn(preparing.round) } })
}

/** Returns a lookup of the last message or output of each process. */
function lastOutputLookup({ state }: Draft): (process: string) => string | undefined {
  return process => lastMessageOf(state.programs, process)
}
