import type { DesiredState } from '../../actors/domain/desired-state.ts'
import type { Generation } from '../../actors/domain/revision.ts'
import {
  type ActiveGeneration,
  type CommittedProof,
  compareGenerations,
  generationsOf,
  type GroupRecord,
  type HeldGeneration,
  refusalOf,
  sameGeneration,
} from '../store/group-record.ts'
import { openRound, unexpiredAbsences, advanceRound, withAbsence } from './ack-round.ts'
import {
  type BundleProgress,
  candidateOf,
  change,
  committedOf,
  type Draft,
  type GroupState,
  inheritedAcksFor,
  type InputOf,
  isUnlisted,
  oldLoopsAfterFallback,
  toStage,
} from './group-state.ts'
import type { GroupInput } from './group-input.ts'
import { obtainFailed, obtainLocally } from './reconcile.ts'
import { desiredStateFromPeer } from './group-proofs.ts'
import {
  restoreProcesses,
  unhealthyProcesses,
  withActivation,
  lastMessageOf,
  withSilence,
} from './process-table.ts'
import { restoredBake, withLiveness, withoutUnlisted } from './bake.ts'
import { BOOT_LOOP_CRASHES, newBootLoopGuard } from './boot-loop-guard.ts'
import { candidateState, servedState } from './group-views.ts'
import { followCandidateCrashes, keepCommittedCrashes } from './candidate-crashes.ts'
import { restoredLoops } from './crash-counts.ts'
import { restoredExposure } from './exposure.ts'
import { isolationAtStart, isolationFor } from './lease.ts'
import { beginMitigation, mayBeUnhealthy, oldFaultsFor, recordFaults } from './old-faults.ts'
import { applyProcessInput, changeBake, eachRound } from './apply-process-input.ts'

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
    case 'WITHHELD':
      return change(draft, { withheld: input.processes })
    case 'PERSISTED':
      return onPersisted(draft)
    case 'POLLED':
      return changeBake(draft, bake => withLiveness(bake, input.processes, draft.now))
    case 'HUNG':
      draft.actions.push({ do: 'report', isDetail: true })
      return change(draft, { hung: input.processes })
    case 'COUNTING_CHANGED':
      return change(draft, { countingGaps: input.gaps })
    case 'TRAFFIC_CHANGED':
      return change(draft, { traffic: input.traffic })
    case 'RAN_ONCE':
      return onRanOnce(draft)
    case 'REQUESTS_JUDGED':
      return change(draft, { requests: input.processes })
    case 'WOKEN':
      return onWoken(draft)
    default:
      return applyProcessInput(draft, input)
  }
}

function onRanOnce(draft: Draft): void {
  if (draft.state.readBy !== null) return
  draft.actions.push({ do: 'report', isDetail: true })
  change(draft, { readBy: 'once', namesDueMs: draft.now.monotonicMs })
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

/** After a restart, serves the last applied generation. Anything newer waits for central, except a mitigation. */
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
  if (!input.recovered && active.outcome === 'pending' && resumeMitigation(draft, active)) {
    obtainLocally(draft, active)
    return
  }
  const reason = input.recovered ? 'corrupt-state' : 'restart-before-applied'
  change(draft, { falling: { from: active.revision, reason, quarantine: null, unreadable: new Set() } })
}

/**
 * Reopens the round of a pending generation if a fallback would lose a mitigation, and returns whether it did. The
 * mitigation may be what crashed the host, so the restarts are limited, unless a process was already broken.
 */
function resumeMitigation(draft: Draft, active: ActiveGeneration): boolean {
  const { record, inherited, absences } = draft.state
  const { activation } = active
  if (oldFaultsFor(draft.state, active).length > 0) {
    change(draft, { applying: openRound(activation, Infinity, [], undefined, absences) })
    return true
  }
  const count = record.resumes + 1
  if (!addsMitigation(record, active) || count >= BOOT_LOOP_CRASHES) return false
  change(draft, {
    applying: openRound(activation, Infinity, [], inherited, absences),
    inherited: new Map(),
    guard: newBootLoopGuard(draft.now.monotonicMs),
    resumed: { activation, count },
  })
  return true
}

/** Whether the generation has a mitigation that the last applied one lacks. */
function addsMitigation({ mitigation, good }: GroupRecord, generation: HeldGeneration): boolean {
  const has = (one: HeldGeneration | null): boolean =>
    mitigation !== null && one !== null && compareGenerations(mitigation.generation, one) <= 0
  return has(generation) && !has(good)
}

/** Whether the generation was applied and then crashed its processes, with nothing older to fall back to. */
function isLastResort(record: GroupRecord, active: HeldGeneration): boolean {
  return sameGeneration(active, record.good) && refusalOf(record, active)?.quarantined === true
}

function onDesired(draft: Draft, desire: DesiredState, proof: CommittedProof | undefined): void {
  if (refusesConflict(draft, desire)) return
  const newest = desire.removed ? null : (proof ?? draft.state.proof)
  change(draft, { desire, isFromPeer: false, proof: newest })
  const { state } = draft
  if (state.bake !== null)
    change(draft, { bake: withoutUnlisted(state.bake, name => isUnlisted(state, name)) })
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
  keepCommittedCrashes(draft)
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
      followCandidateCrashes(draft)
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
  followCandidateCrashes(draft)
  recordFaults(draft)
  if (sameGeneration(state.prepared?.candidate ?? null, active)) change(draft, { prepared: null })
  pushChange(draft, applyTimeoutMs)
}

/** Returns how long processes may take to apply the active generation. */
export function activeTimeoutMs({ state: { desire, record } }: Pick<Draft, 'state'>): number {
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

/** Returns a lookup of the last message or output of each process. */
function lastOutputLookup({ state }: Draft): (process: string) => string | undefined {
  return process => lastMessageOf(state.programs, process)
}
