import type { Desire } from '../../actors/vocabulary/desire.ts'
import type { Generation } from '../../actors/vocabulary/revision.ts'
import {
  type CommittedProof,
  generationsOf,
  type GroupRecord,
  type HeldGeneration,
  refusalOf,
  sameGeneration,
} from '../store/group-record.ts'
import { openRound, stillAway, ticked, withAbsence } from './round.ts'
import {
  type BundleProgress,
  candidateOf,
  change,
  committedOf,
  type Draft,
  type GroupState,
  inheritedFor,
  type InputOf,
  toStage,
} from './group-state.ts'
import type { GroupInput } from './group-input.ts'
import { obtainFailed, obtainLocally } from './reconcile.ts'
import { desireOfPeer } from './group-proofs.ts'
import { rememberedPrograms, withActivation } from './programs.ts'
import { eachRound, takeProcessInput, wordsOf } from './take-process-input.ts'
import { restoredBake } from './bake.ts'
import { guardFrom } from './boot-loop-guard.ts'
import { candidateState, servedState } from './group-views.ts'

/** Takes one input into the draft; what follows from the new state is `reconcile`'s business. */
export function takeInput(draft: Draft, input: GroupInput): void {
  switch (input.type) {
    case 'BOOTED':
      return takeBooted(draft, input)
    case 'DESIRED':
      return takeDesired(draft, input.desire, input.proof)
    case 'PEER_COMMITTED':
      return takePeerCommitted(draft, input.proof)
    case 'REMOVED':
      return takeRemoved(draft)
    case 'LINK_UP':
      return change(draft, { linked: true, bundles: wakingWaiters(draft) })
    case 'LINK_DOWN':
      return change(draft, { linked: false })
    case 'OBTAINED':
      return takeObtained(draft, input)
    case 'OBTAIN_FAILED':
      return obtainFailed(draft, input.digest, input.failure)
    case 'PERSISTED':
      return takePersisted(draft)
    case 'WOKEN':
      return eachRound(draft, round => ticked(round, draft.now.monotonicMs, wordsOf(draft)))
    default:
      return takeProcessInput(draft, input)
  }
}

/** A restart serves what was applied here last; anything newer is an open question until central speaks. */
function takeBooted(draft: Draft, input: InputOf<'BOOTED'>): void {
  const { active, member, programs, bake } = draft.state.record
  if (member) change(draft, { programs: rememberedPrograms(programs, draft.now) })
  if (!member || active === null) return
  if (input.restarted) change(draft, { away: withAbsence([], null, draft.now.monotonicMs) })
  const wasApplied = active.outcome === 'applied' || isAllThereIs(draft.state.record, active)
  if (!input.recovered && wasApplied) {
    if (bake?.activation === active.activation) change(draft, { bake: restoredBake(bake, draft.now) })
    obtainLocally(draft, active)
    return
  }
  const reason = input.recovered ? 'corrupt-state' : 'restart-before-applied'
  change(draft, { falling: { from: active.revision, reason, quarantine: null, unreadable: new Set() } })
}

/** It was applied here, processes die of it since, and there was nothing older to go back to. */
function isAllThereIs(record: GroupRecord, active: HeldGeneration): boolean {
  return sameGeneration(active, record.good) && refusalOf(record, active)?.quarantined === true
}

function takeDesired(draft: Draft, desire: Desire, proof: CommittedProof | undefined): void {
  if (refusesConflict(draft, desire)) return
  const newest = desire.removed ? null : (proof ?? draft.state.proof)
  change(draft, { desire, isFromPeer: false, proof: newest })
  pursue(draft, desire)
}

function takePeerCommitted(draft: Draft, proof: CommittedProof): void {
  const desire = desireOfPeer(draft.state, proof)
  if (desire === undefined || refusesConflict(draft, desire)) return
  change(draft, { desire, isFromPeer: true, proof })
  pursue(draft, desire)
}

function refusesConflict(draft: Draft, desire: Desire): boolean {
  const conflicting = conflictOf(draft, desire)
  if (conflicting === undefined) return false
  const fields = { group: desire.group, revision: conflicting.revision, digest: conflicting.digest }
  const message = `rejected revision ${conflicting.revision}: it was announced earlier with different content`
  draft.actions.push({ do: 'warn', code: 'KONOR_AGENT_REVISION_CONFLICT', message, fields })
  return true
}

/** What was under way for another goal is over, and what waited for a word of central is tried anew. */
function pursue(draft: Draft, desire: Desire): void {
  change(draft, { bundles: wakingWaiters(draft) })
  forgetOtherRefusals(draft)
  const { preparing, prepared } = draft.state
  if (preparing !== null && !sameGeneration(preparing.candidate, desire.candidate))
    change(draft, { preparing: null })
  if (prepared !== null && !sameGeneration(prepared.candidate, desire.candidate))
    change(draft, { prepared: null })
}

/** A bundle that could not be had for one revision is tried anew for another one that has the same content. */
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

/** A wanted generation whose revision this node knows with another content, in the same timeline. */
function conflictOf(draft: Draft, desire: Desire): Generation | undefined {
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

function takeRemoved(draft: Draft): void {
  const { record, desire } = draft.state
  const { timeline = 0, epoch = 0 } = desire ?? {}
  const nothing = { committed: null, candidate: null, retry: record.retry, removed: true }
  const gone = { group: record.group, timeline, epoch, ...nothing }
  change(draft, { desire: gone, isFromPeer: false, proof: null })
}

function takeObtained(draft: Draft, input: InputOf<'OBTAINED'>): void {
  const { isCarried = false } = input
  const ready: BundleProgress = { at: 'ready', failures: 0, retryAtMs: Infinity, refusal: null, isCarried }
  change(draft, { bundles: new Map(draft.state.bundles).set(input.digest, ready) })
}

/** A new word of central, or a new link, is a reason to try again at once what waited for one. */
function wakingWaiters(draft: Draft): GroupState['bundles'] {
  const retryAtMs = draft.now.monotonicMs
  return new Map(
    [...draft.state.bundles].map(([digest, bundle]) => {
      const waits = bundle.at === 'waiting' && bundle.refusal === null && bundle.retryAtMs === Infinity
      return [digest, waits ? { ...bundle, retryAtMs } : bundle]
    }),
  )
}

/** How long processes may take to apply what central names no time for. */
const APPLY_TIMEOUT_DEFAULT_MS = 30_000

/** The record is on disk: it is the truth now, and the processes that it concerns are told. */
function takePersisted(draft: Draft): void {
  const { writing, record: before } = draft.state
  if (writing === null) return
  change(draft, { record: writing.record, writing: null })
  switch (writing.cause) {
    case 'activate':
      change(draft, { superseded: before.active, programs: withActivation(draft.state.programs, draft.now) })
      return tellActivation(draft, before)
    case 'fall-back':
      change(draft, { programs: withActivation(draft.state.programs, draft.now) })
      change(draft, { superseded: before.active, applying: null, guard: null, falling: null })
      return pushChange(draft, APPLY_TIMEOUT_DEFAULT_MS)
    case 'reserve':
      return askToPrepare(draft)
    case 'staged':
      return noteStored(draft)
    case 'removed':
      return tellRemoval(draft)
    default:
      draft.actions.push({ do: 'collect' })
  }
}

/**
 * Pins every process that is registered now: it owes an acknowledgement. So does one that was pinned before a restart.
 */
function tellActivation(draft: Draft, before: GroupRecord): void {
  const { state, now } = draft
  const { active } = state.record
  if (active === null) return
  const candidate = state.desire?.candidate ?? null
  const isCandidate = sameGeneration(candidate, active)
  const timeoutMs = isCandidate ? candidate?.applyTimeoutMs : state.desire?.applyTimeoutMs
  const applyTimeoutMs = timeoutMs ?? APPLY_TIMEOUT_DEFAULT_MS
  const pinned = [...state.registrations].map(([key, { process }]) => [key, process] as const)
  const deadlineMs = now.monotonicMs + applyTimeoutMs
  const inherited = inheritedFor(before, state)
  const away = stillAway(state.away, now.monotonicMs)
  const applying = openRound(active.activation, deadlineMs, pinned, inherited, away)
  change(draft, { applying, guard: guardFrom(now.monotonicMs), inherited: new Map() })
  if (sameGeneration(state.prepared?.candidate ?? null, active)) change(draft, { prepared: null })
  pushChange(draft, applyTimeoutMs)
}

function pushChange(draft: Draft, deadlineMs: number): void {
  const served = servedState(draft.state)
  const { registrations, record } = draft.state
  if (served === undefined || registrations.size === 0) return
  const event = { event: 'change', group: record.group, state: served, deadlineMs } as const
  draft.actions.push({ do: 'push', event, to: [...registrations.keys()] })
}

/** The record has taken the bundle of its candidate to disk. */
function noteStored(draft: Draft): void {
  const { bundles, record } = draft.state
  const digest = record.candidate?.digest
  const bundle = digest === undefined ? undefined : bundles.get(digest)
  if (digest !== undefined && bundle !== undefined)
    change(draft, { bundles: new Map(bundles).set(digest, { ...bundle, isCarried: false }) })
}

function askToPrepare(draft: Draft): void {
  const { state, now } = draft
  const candidate = toStage(state)
  // It may have been withdrawn or replaced while its number was written: the number is never used then.
  if (candidate === null || !sameGeneration(candidate, state.record.candidate)) return
  if (state.preparing !== null || state.prepared !== null) return
  const timeoutMs = state.desire?.candidate?.prepareTimeoutMs ?? APPLY_TIMEOUT_DEFAULT_MS
  const asked = [...state.registrations].filter(([, registration]) => registration.prepare)
  const owing = asked.map(([key, { process }]) => [key, process] as const)
  const { activation, group } = state.record
  const round = openRound(activation, now.monotonicMs + timeoutMs, owing)
  change(draft, { preparing: { candidate, round } })
  const served = candidateState(draft.state, candidate, activation)
  const event = { event: 'prepare', group, state: served, deadlineMs: timeoutMs } as const
  if (asked.length > 0) draft.actions.push({ do: 'push', event, to: asked.map(([key]) => key) })
}

/** Processes keep what they hold and learn that nobody keeps it fresh any more. */
function tellRemoval(draft: Draft): void {
  const { registrations, record } = draft.state
  const gone = {
    preparing: null,
    prepared: null,
    applying: null,
    guard: null,
    falling: null,
    superseded: null,
    programs: { ...draft.state.programs, missed: new Map() },
  }
  change(draft, { ...gone, bundles: new Map() })
  const event = { event: 'stale', group: record.group, sinceMs: draft.now.wallMs } as const
  if (registrations.size > 0) draft.actions.push({ do: 'push', event, to: [...registrations.keys()] })
  draft.actions.push({ do: 'collect' })
}
