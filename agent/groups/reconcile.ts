import {
  type ActiveGeneration,
  type GroupRecord,
  type HeldGeneration,
  emptyRecord,
  refusalOf,
  sameGeneration,
  sameProof,
  withRefusal,
} from '../store/group-record.ts'
import type { Digest } from '../../actors/domain/canonical/digest.ts'
import type { Generation } from '../../actors/domain/revision.ts'
import {
  isFailure,
  mergeOutcomes,
  type OutcomeCode,
  type ProcessOutcome,
} from '../../actors/domain/process-outcome.ts'
import { backoffMs } from '../../runtime/lib/io/backoff.ts'
import { bakeFailure, HUNG_AFTER_POLLS } from './bake.ts'
import { loopingProcess } from './boot-loop-guard.ts'
import {
  areCrashesStored,
  areSafeguardsStored,
  excusedLoops,
  type BundleProgress,
  candidateOf,
  change,
  committedOf,
  type Draft,
  type FailedRound,
  type GroupState,
  isUnlisted,
  leaseMsOf,
  pinnedAcks,
  toActivate,
  toStage,
  write,
} from './group-state.ts'
import { hasInstance, lastOutputOf, rejectionReason, unhealthyProcesses } from './process-table.ts'
import { type AckRound, clipReason, reopenRound, type RoundResult } from './ack-round.ts'
import { crashingProcesses } from './crash-counts.ts'
import { wasCrashing } from './old-faults.ts'
import type { ObtainFailure } from './group-input.ts'
import { outcomesOfRound, persistOutcomes } from './failed-round.ts'

const STEPS = [
  joinOrLeave,
  settleApplying,
  settlePreparing,
  guardAgainstLoops,
  checkBake,
  fallBack,
  refuseHostCrashes,
  enforceLease,
  applyRetry,
  retryMissedRevision,
  refuse,
  stage,
  activate,
  persistOutcomes,
  persistProof,
  persistProcesses,
]

/**
 * Moves the group one durable step toward its desired state. It is level-triggered: it reads only the state, so
 * reordered or lost inputs do not matter. No step starts while a record is being written.
 */
export function reconcile(draft: Draft): void {
  for (const step of STEPS) {
    if (draft.state.writing !== null) return
    step(draft)
  }
}

function joinOrLeave(draft: Draft): void {
  const { desire, record } = draft.state
  if (desire === null || desire.removed !== record.member) return
  const fresh = emptyRecord(record.group, record.activation)
  write(draft, { ...fresh, member: !desire.removed }, desire.removed ? 'removed' : 'joined')
}

function settleApplying(draft: Draft): void {
  const { applying, record } = draft.state
  const { active } = record
  if (active === null || applying === null || applying.result === null) return
  if (applying.isLate) return settleLateAcks(draft, applying, active)
  if (!applying.result.ok) {
    change(draft, { applying: reopenRound(applying) })
    const rejected = { ...record, active: { ...active, outcome: 'rejected' as const }, pinned: null }
    return writeFailedRound(
      draft,
      rejected,
      { generation: active, phase: 'applied', round: applying },
      applying.result,
    )
  }
  change(draft, { applying: null })
  writeApplied(draft, record, active)
}

/**
 * Handles late acknowledgements from all processes that had rejected or timed out. They clear the rejection only for
 * the committed revision, because a rollout has already judged its candidate and may be rolling back.
 */
function settleLateAcks(draft: Draft, round: AckRound, active: ActiveGeneration): void {
  const { record } = draft.state
  if (round.result?.ok !== true) return change(draft, { applying: reopenRound(round) })
  const refusal = refusalOf(record, active)
  if (!sameGeneration(committedOf(draft.state), active) || refusal?.quarantined === true) return
  change(draft, { applying: null })
  const refused = record.refused.filter(one => one !== refusal)
  writeApplied(draft, { ...record, refused }, active)
}

function writeApplied(draft: Draft, record: GroupRecord, active: ActiveGeneration): void {
  const { revision, digest, sizeBytes, timeline } = active
  const previous = sameGeneration(record.good, active) ? record.previous : record.good
  const good = { revision, digest, sizeBytes, timeline }
  const applied = { ...active, outcome: 'applied' as const }
  write(draft, { ...record, active: applied, good, previous, pinned: null }, 'applied')
}

function settlePreparing(draft: Draft): void {
  const { preparing, record } = draft.state
  if (preparing === null || preparing.round.result === null) return
  const { candidate, round } = preparing
  const { result } = preparing.round
  change(draft, { preparing: null })
  if (result.ok) return change(draft, { prepared: { candidate, activation: round.activation } })
  writeFailedRound(draft, record, { generation: candidate, phase: 'prepare', round }, result)
}

function writeFailedRound(
  draft: Draft,
  record: GroupRecord,
  failed: Omit<FailedRound, 'atMs'>,
  { reason, timeouts }: Extract<RoundResult, { readonly ok: false }>,
): void {
  const failedRound = { ...failed, atMs: draft.now.monotonicMs }
  const rejection = { reason, outcomes: outcomesOfRound(draft, failedRound) }
  change(draft, { failedRound })
  write(draft, withRefusal(record, failed.generation, rejection, false, timeouts && {}), 'rejected')
}

function guardAgainstLoops(draft: Draft): void {
  const { guard, record, falling, programs } = draft.state
  if (guard === null || falling !== null || record.active === null) return
  // A connected instance has yet to acknowledge or reject the revision.
  const isExempt = (process: string): boolean =>
    hasInstance(programs.connected, process) ||
    wasCrashing(draft.state, process) ||
    excusedLoops(draft.state).includes(process)
  const process = loopingProcess(guard, draft.now.monotonicMs, isExempt)
  if (process === undefined) return
  const output = lastOutputOf(programs, process) ?? 'exited repeatedly after the change'
  quarantine(draft, process, 'crash-loop', `${process}: ${output}`)
}

function checkBake(draft: Draft): void {
  const { bake, record, programs } = draft.state
  const failure = bake === null ? undefined : bakeFailure(bake, draft.now)
  if (failure === undefined || record.active === null) return
  const { process } = failure
  if (failure.is === 'hung') {
    const details = `${process} hung during the bake: it served requests, and then did not answer for ${HUNG_AFTER_POLLS} s`
    return quarantine(draft, process, 'unhealthy', details)
  }
  if (failure.is !== 'crash-loop') {
    // Until the activation is applied, its round enforces the same deadline.
    if (failure.is === 'unacknowledged' && record.active.outcome !== 'applied') return
    const why = unhealthyProcesses(programs).get(process)
    if (why !== undefined)
      return quarantine(draft, process, 'unhealthy', `${process} did not recover during the bake: ${why}`)
    return quarantine(draft, process, failure.is, `${process} started and did not acknowledge in time`)
  }
  const output = lastOutputOf(programs, process) ?? draft.state.crashes.get(process)?.workers?.said
  const details = output === undefined ? '' : `: ${output}`
  quarantine(draft, process, failure.is, crashText(process, failure.crashes) + details)
}

/** Returns every process that has failed the bake. The fallback leaves the outcome of the others unknown. */
function bakeFailures({ state: { bake, programs }, now }: Draft): readonly ProcessOutcome[] {
  if (bake === null) return []
  const unhealthy = unhealthyProcesses(programs)
  return [...bake.processes].flatMap((entry): ProcessOutcome | [] => {
    const failure = bakeFailure({ ...bake, processes: new Map([entry]) }, now)
    if (failure === undefined) return []
    const { process, is: code } = failure
    const isUnhealthy = code === 'hung' || (code !== 'crash-loop' && unhealthy.has(process))
    return { process, code: isUnhealthy ? 'unhealthy' : code }
  })
}

function crashText(process: string, crashes: number): string {
  return `${process} crashed ${crashes === 1 ? 'once' : `${crashes} times`} during the bake`
}

/** A candidate that crashes the host before it is applied is not active after the reboot, so no bake rejects it. */
function refuseHostCrashes(draft: Draft): void {
  const { exposure, record, falling } = draft.state
  if (exposure === null || falling !== null || sameGeneration(record.active, exposure.candidate)) return
  const looping = [...exposure.crashes].filter(([, crashes]) => crashes > exposure.rules.maxRestarts)
  if (looping[0] === undefined) return
  const inherited = draft.state.desire?.candidate?.inherited
  const output = inherited?.said === undefined ? '' : `: ${inherited.said}`
  const how = inherited === undefined ? 'together with its host or agent' : `across containers${output}`
  const verdict = {
    reason: clipReason(`crash-loop: ${crashText(...looping[0])}, ${how}`),
    outcomes: mergeOutcomes(looping.map(([process]) => ({ process, code: 'host-crash' }))),
  }
  if (sameGeneration(candidateOf(draft.state), exposure.candidate))
    change(draft, { preparing: null, prepared: null })
  write(draft, withRefusal(record, exposure.candidate, verdict, true), 'rejected')
}

/**
 * Returns to the committed revision when the candidate's lease expires. The candidate stays if the node has no usable
 * committed revision, because it may be the fix.
 */
function enforceLease(draft: Draft): void {
  const { desire, record, falling, isolation } = draft.state
  const isExpired = isolation?.is === 'expired' && leaseMsOf(draft.state) !== undefined
  if (falling !== null || (!isExpired && desire?.candidate?.leaseMs === undefined)) return
  const committed = committedOf(draft.state)
  if (committed === null || refusalOf(record, committed) !== undefined) return
  // A node that joined during the rollout lacks the committed bundle, and must fetch it while it has a link.
  if (!obtain(draft, committed) || !isExpired || record.active === null) return
  const activation = record.activation + 1
  const active = { ...committed, activation, outcome: 'applied' as const }
  const previous =
    [record.good, record.previous].find(
      one => !sameGeneration(one, committed) && !sameGeneration(one, record.active),
    ) ?? null
  const fallback = { from: record.active.revision, reason: 'cut-off' }
  write(
    draft,
    { ...record, activation, active, good: committed, previous, pinned: null, fallback },
    'fall-back',
  )
  // The node waits for a new desired state, as after a restart.
  change(draft, { desire: null })
}

/** Rejects the active generation, and falls back to the one before it. Only new crashes rule out a retry. */
function quarantine(draft: Draft, process: string, reason: OutcomeCode, details: string): void {
  const { record, bake, desire, brokenAtActivation } = draft.state
  const { active } = record
  if (active === null) return
  // A new node has run no other values, so nothing shows that its crashes are new.
  const isFirst = [record.good, record.previous].every(one => one === null || sameGeneration(one, active))
  const mayRetry =
    reason !== 'crash-loop' || isFirst || desire?.excused === true || brokenAtActivation.includes(process)
  const retry = mayRetry ? { ...(bake && { bake: bake.rules }) } : undefined
  const earlier = refusalOf(record, active)?.outcomes?.filter(isFailure) ?? []
  const outcomes = mergeOutcomes([{ process, code: reason }, ...bakeFailures(draft), ...earlier])
  const verdict = { reason: clipReason(`${reason}: ${details}`), outcomes }
  const falling = {
    from: active.revision,
    reason,
    quarantine: active,
    verdict,
    retry,
    unreadable: new Set<never>(),
  }
  change(draft, { guard: null, bake: null, failedBake: bake, applying: null, falling })
}

/**
 * Falls back to the newest readable generation that was applied on this node. This is a local decision and is reported
 * as a fallback.
 */
function fallBack(draft: Draft): void {
  const { falling, record } = draft.state
  if (falling === null) return
  const { from, reason, quarantine, verdict = { reason, outcomes: [] }, retry, unreadable } = falling
  const refusing =
    quarantine === null ? record : { ...withRefusal(record, quarantine, verdict, true, retry), pinned: null }
  const usable = [record.good, record.previous].filter(
    one => one !== null && !sameGeneration(one, quarantine) && !unreadable.has(one.digest),
  )
  const target = usable.find(one => one !== null && refusalOf(record, one)?.quarantined !== true) ?? null
  if (target !== null && !obtainLocally(draft, target)) return
  if (target === null && quarantine !== null) {
    // With no older generation, a bad configuration is better than none. Report the rejection to central.
    const active = record.active === null ? null : { ...record.active, outcome: 'rejected' as const }
    change(draft, { falling: null })
    return write(draft, { ...refusing, active }, 'rejected')
  }
  const activation = record.activation + 1
  const active = target === null ? null : { ...target, activation, outcome: 'applied' as const }
  const previous = usable.find(one => one !== target) ?? null
  write(
    draft,
    { ...refusing, activation, active, good: target, previous, fallback: { from, reason } },
    'fall-back',
  )
}

/** A retry clears all rejections. */
function applyRetry(draft: Draft): void {
  const { desire, record, falling, isFromPeer } = draft.state
  // The record of a group that the node has left stores no retry counter, so it would be rewritten forever.
  if (desire === null || !record.member || isFromPeer || falling !== null) return
  if (desire.timeline === record.retryTimeline && desire.retry <= record.retry) return
  const notRefused = [...draft.state.bundles].filter(([, bundle]) => bundle.refusal === null)
  const isRefused = rejectionReason(draft.state.programs) !== undefined
  if (record.refused.length > 0 || isRefused) {
    change(draft, { bundles: new Map(notRefused) })
    // After a cleared rejection, all processes must acknowledge again.
    const asked = record.active === null ? null : { ...record.active, outcome: 'rejected' as const }
    write(draft, { ...record, refused: [], active: isRefused ? asked : record.active }, 'retried')
  }
}

/** Retries once a committed revision that the node missed through a timeout or an old fault. */
function retryMissedRevision(draft: Draft): void {
  const { desire, record, falling } = draft.state
  const committed = committedOf(draft.state)
  if (desire === null || committed === null || falling !== null) return
  const refusal = refusalOf(record, committed)
  if (refusal?.retry === undefined || sameGeneration(record.retried, committed)) return
  // While the revision is served, a late acknowledgement clears its timeout.
  if (sameGeneration(record.active, committed) && !refusal.quarantined) return
  if (!haveProcessesRecovered(draft.state)) return
  if (sameGeneration(record.active, committed) && !haveLoopsEnded(draft.state, refusal.outcomes)) return
  const refused = record.refused.filter(one => one !== refusal)
  write(draft, { ...record, refused, retried: { ...committed, ...refusal.retry } }, 'retried')
}

/** Whether each process that was in a crash loop stays up, even an unlisted one. */
function haveLoopsEnded(
  { programs, crashes }: GroupState,
  outcomes: readonly ProcessOutcome[] = [],
): boolean {
  const crashing = crashingProcesses(crashes)
  return outcomes.every(
    ({ process, code }) =>
      code !== 'crash-loop' || (hasInstance(programs.connected, process) && !crashing.includes(process)),
  )
}

function haveProcessesRecovered(state: GroupState): boolean {
  const { programs, crashes, hung, record } = state
  const down = [...programs.missed.keys(), ...crashingProcesses(crashes)]
  return (
    hung.length === 0 &&
    down.every(process => isUnlisted(state, process)) &&
    [...programs.connected.values()].every(
      ({ answered, isOverdue, status }) =>
        answered === (record.active?.activation ?? 0) && !isOverdue && status?.unhealthy === undefined,
    )
  )
}

/** Rejects a revision whose bundle cannot be fetched, so that central learns of the failure. */
function refuse(draft: Draft): void {
  const { bundles, record, falling } = draft.state
  if (falling !== null) return
  for (const wanted of [candidateOf(draft.state), committedOf(draft.state)]) {
    const refusal = wanted === null ? undefined : bundles.get(wanted.digest)?.refusal
    if (wanted === null || typeof refusal !== 'string' || refusalOf(record, wanted) !== undefined) continue
    return write(draft, withRefusal(record, wanted, { reason: refusal, outcomes: [] }, false), 'rejected')
  }
}

/**
 * Fetches the candidate, fsyncs it and has the preparing processes validate it. Staging never triggers an activation.
 */
function stage(draft: Draft): void {
  const candidate = toStage(draft.state)
  if (candidate === null || draft.state.falling !== null || !obtain(draft, candidate)) return
  const { prepared, preparing, record, bundles } = draft.state
  if (prepared !== null || preparing !== null) return
  // Persist the activation number before processes see it, so that it is never reused, even after a crash.
  if (needsPrepare(draft)) return write(draft, { ...record, activation: record.activation + 1 }, 'reserve')
  if (bundles.get(candidate.digest)?.isInlined !== true)
    return change(draft, { prepared: { candidate, activation: null } })
  // Staged means on disk. The activation's record would include the bundle. Without an activation, write another
  // record.
  if (!sameGeneration(toActivate(draft.state), candidate)) write(draft, record, 'staged')
}

/**
 * A passive process is still asked if central waits for the staging, so that a hung one stops the candidate before any
 * node activates it. It is also asked if it has not accepted the active generation.
 */
function needsPrepare({ state }: Draft): boolean {
  const { desire, record, registrations } = state
  const current = desire?.candidate?.activate === true ? record.active : null
  return [...registrations.values()].some(
    ({ prepare, passiveAt }) => prepare && (current === null || passiveAt !== current.activation),
  )
}

function activate(draft: Draft): void {
  const goal = toActivate(draft.state)
  if (goal === null || draft.state.falling !== null || !mayActivate(draft, goal) || !obtain(draft, goal))
    return
  const { record, prepared } = draft.state
  const reserved = prepared !== null && prepared.activation === record.activation
  const isReserved = reserved && sameGeneration(prepared.candidate, goal)
  const activation = isReserved ? record.activation : record.activation + 1
  const active = { ...goal, activation, outcome: 'pending' as const }
  const pinned = pinnedAcks(draft.state, goal)
  write(draft, { ...record, activation, active, pinned, fallback: fallbackToReport(draft, goal) }, 'activate')
}

/**
 * Persists the signed revision, which a peer may request while central is unreachable. It runs late so that it delays
 * nothing that a process waits for.
 */
function persistProof(draft: Draft): void {
  const { proof, record } = draft.state
  if (record.member && !sameProof(proof, record.proof)) write(draft, record, 'proved')
}

/** Persists process names, baselines and safeguards, if no other write has included them in time. */
function persistProcesses(draft: Draft): void {
  const { record, namesDueMs, requests, isStopping } = draft.state
  // After a shutdown, the next start would report the processes that had just ended as missing.
  const areNamesDue = isStopping ? namesDueMs < Infinity : namesDueMs <= draft.now.monotonicMs
  const isDue = areNamesDue || !areSafeguardsStored(draft.state) || !areCrashesStored(draft)
  if (record.member && (isDue || requests !== record.requests)) write(draft, record, 'programs')
}

/** A candidate must be prepared first if any process requires that. A committed revision needs no preparation. */
function mayActivate(draft: Draft, goal: HeldGeneration): boolean {
  const { prepared, preparing } = draft.state
  if (!sameGeneration(toStage(draft.state), goal)) return true
  return prepared === null
    ? preparing === null && !needsPrepare(draft)
    : sameGeneration(prepared.candidate, goal)
}

/** Returns the fallback to report if the node moves to a lower revision instead of to a rollback revision. */
function fallbackToReport(draft: Draft, goal: HeldGeneration): { from: number; reason: string } | null {
  const { active } = draft.state.record
  if (active === null || sameGeneration(active, goal) || goal.revision > active.revision) return null
  const reason = goal.timeline === active.timeline ? 'candidate-withdrawn' : 'restored-timeline'
  return { from: active.revision, reason }
}

/** Maximum fetch attempts over a working link before the generation is rejected. */
export const OBTAIN_TRIES_MAX = 6
const RETRIES = { minMs: 500, maxMs: 15_000 }

/**
 * Returns whether the bundle is ready. Otherwise starts loading it from the store or from central, if an attempt is
 * due.
 */
export function obtain(draft: Draft, generation: Generation): boolean {
  const bundle = draft.state.bundles.get(generation.digest)
  if (bundle?.at === 'ready') return true
  const due = bundle === undefined || (bundle.at === 'waiting' && bundle.retryAtMs <= draft.now.monotonicMs)
  if (due) startObtain(draft, generation, bundle?.failures ?? 0, false)
  return false
}

/** Like `obtain`, but reads only the local store. Used after a restart and for a fallback. */
export function obtainLocally(draft: Draft, generation: Generation): boolean {
  const bundle = draft.state.bundles.get(generation.digest)
  if (bundle?.at === 'ready') return true
  if (bundle?.at !== 'obtaining') startObtain(draft, generation, 0, true)
  return false
}

/** Handles a failed load, which may cause a retry, a rejection or a fallback. */
export function obtainFailed(draft: Draft, digest: Digest, failure: ObtainFailure): void {
  const { state, now } = draft
  // Another request already delivered the bundle. A node that leaves its group and rejoins requests it twice.
  if (state.bundles.get(digest)?.at === 'ready') return
  const bundles = new Map(state.bundles)
  const failures = (bundles.get(digest)?.failures ?? 0) + (failure.kind === 'offline' ? 0 : 1)
  const isPermanent = failure.kind === 'wrong' || failures >= OBTAIN_TRIES_MAX
  const pauseMs = backoffMs(RETRIES, failures, 1)
  const retryAtMs = isPermanent || failure.kind === 'offline' ? Infinity : now.monotonicMs + pauseMs
  const refusal = isPermanent ? `cannot fetch the bundle: ${failure.reason}` : null
  bundles.set(digest, { at: 'waiting', failures, retryAtMs, refusal })
  change(draft, { bundles })
  handleUnreadable(draft, digest)
}

/** Falls back further if the active generation or the fallback target is unreadable. */
function handleUnreadable(draft: Draft, digest: Digest): void {
  const { state } = draft
  const { active } = state.record
  const bundles = new Map(state.bundles)
  bundles.delete(digest)
  if (state.falling !== null) {
    const unreadable = new Set(state.falling.unreadable).add(digest)
    change(draft, { bundles, falling: { ...state.falling, unreadable } })
  } else if (active !== null && active.digest === digest) {
    const falling = { from: active.revision, reason: 'corrupt-generation', quarantine: null }
    change(draft, { bundles, falling: { ...falling, unreadable: new Set([digest]) } })
  }
}

function startObtain(draft: Draft, generation: Generation, failures: number, localOnly: boolean): void {
  const under: BundleProgress = { at: 'obtaining', failures, retryAtMs: Infinity, refusal: null }
  change(draft, { bundles: new Map(draft.state.bundles).set(generation.digest, under) })
  const { revision, digest, sizeBytes } = generation
  draft.actions.push({ do: 'obtain', generation: { revision, digest, sizeBytes }, localOnly })
}
