import type { Digest } from '../../actors/domain/canonical/digest.ts'
import { compareGenerations, refusalOf, sameGeneration } from '../store/group-record.ts'
import {
  type Bake,
  bakeDueAtMs,
  startBake,
  isBaking,
  isSameStoredBake,
  withBakeTime,
  withCrashesAdded,
  withHealth,
  withoutCrashes,
  withRules,
} from './bake.ts'
import { crashesDueAtMs, withCrashTime } from './crash-counts.ts'
import {
  type BundleProgress,
  candidateOf,
  change,
  committedOf,
  type Draft,
  excusedLoops,
  leaseMsOf,
  type GroupState,
  OVERDUE_MS,
  toActivate,
} from './group-state.ts'
import { firstAcksDueAtMs, watchFirstAcks } from './first-acks.ts'
import type { GroupAction, GroupInput, Now } from './group-input.ts'
import {
  haveSameStates,
  isPersisted,
  type ProcessTable,
  processesDueAtMs,
  rejectionReason,
  blockedProcesses,
  unhealthyProcesses,
  withTime,
} from './process-table.ts'
import { type Exposure, restoredExposure, uncountedCrashes, withCrashesOf } from './exposure.ts'
import { isolationDueAtMs, withIsolationTime } from './lease.ts'
import { reconcile } from './reconcile.ts'
import { isDiverged, servedState, revisionReportOf } from './group-views.ts'
import { dueAtMs } from './ack-round.ts'
import { activeTimeoutMs, applyInput } from './apply-input.ts'
import { countExcusedAcks } from './apply-process-input.ts'
import { excuseOldFaults, oldFaultsDueAtMs } from './old-faults.ts'
import { hasRequestStatusChanged } from './request-status.ts'
import { grantRestarts, leavingProcesses } from './restart-turns.ts'

export interface GroupStep {
  readonly state: GroupState
  readonly actions: readonly GroupAction[]
}

/**
 * Runs one step of a group's state machine: applies an input, reconciles toward the desired state, and returns the
 * ordered actions for `GroupHost`. Pure, with no access to the clock, disk or link. `README.md` describes the
 * lifecycle of a revision.
 */
export function stepGroup(state: GroupState, input: GroupInput, now: Now): GroupStep {
  const draft: Draft = { state, now, actions: [] }
  // An excuse that is due precedes a round's deadline, and a recovery precedes the next fault.
  excuseOldFaults(draft)
  applyInput(draft, input)
  grantRestarts(draft)
  watchProcesses(draft, state.programs)
  watchCrashes(draft)
  watchFirstAcks(draft)
  excuseOldFaults(draft)
  countExcusedAcks(draft)
  watchExposure(draft)
  inheritCrashes(draft)
  watchBake(draft, state.bake)
  watchBlocked(draft)
  watchIsolation(draft)
  if (!isInterimAcknowledgement(draft.state, input)) {
    reconcile(draft)
    dropUnneededBundles(draft)
    markOverdueFetches(draft)
  }
  updateStaleness(draft)
  if (draft.state === state) return { state, actions: draft.actions }
  const isSignificant =
    hasReportChanged(state, draft.state) || isBaking(state.bake) !== isBaking(draft.state.bake)
  const { programs, bake, crashes } = draft.state
  const hasNewDetail = programs !== state.programs || bake !== state.bake || crashes !== state.crashes
  if (isSignificant || hasNewDetail || hasRequestStatusChanged(state, draft.state))
    draft.actions.push({ do: 'report', isDetail: !isSignificant })
  if (hasServedChanged(state, draft.state)) draft.actions.push({ do: 'announce' })
  return { state: draft.state, actions: draft.actions }
}

/** Outside a bake, an acceptance that leaves its round open enables no step. Steps that are due keep their timer. */
function isInterimAcknowledgement({ applying, bake }: GroupState, input: GroupInput): boolean {
  if (input.type !== 'ACKNOWLEDGED' || bake !== null) return false
  const { phase, outcome } = input.acknowledgement
  return phase === 'applied' && outcome === 'ok' && applying?.result === null && !applying.isLate
}

/** Returns the core's next deadline in monotonic milliseconds, or undefined if it has none. */
export function wakeAtMs(state: GroupState): number | undefined {
  const rounds = [state.applying, state.preparing?.round ?? null]
  const deadlines = rounds.map(round => (round === null ? Infinity : dueAtMs(round)))
  const retries = [...state.bundles.values()].map(bundle =>
    bundle.at === 'waiting' && bundle.retryAtMs !== OVERDUE_MS ? bundle.retryAtMs : Infinity,
  )
  // `watchProcesses` and the write of process names skip a group that the node has left, so their deadlines would
  // never clear.
  const { member } = state.record
  const programs = member ? processesDueAtMs(state.programs) : Infinity
  const names = member ? state.namesDueMs : Infinity
  // A write postpones every decision. Its completion is the next input, so no timer is needed until then.
  const answers = state.failedRound?.round.deadlineMs ?? Infinity
  const postponed =
    state.writing === null ? [names, answers, state.bake ? bakeDueAtMs(state.bake) : Infinity] : []
  const leaseMs = leaseMsOf(state)
  const lease =
    state.isolation && leaseMs !== undefined ? isolationDueAtMs(state.isolation, leaseMs) : Infinity
  const soonest = Math.min(
    ...deadlines,
    ...retries,
    programs,
    lease,
    crashesDueAtMs(state.crashes),
    firstAcksDueAtMs(state.programs),
    oldFaultsDueAtMs(state),
    ...postponed,
  )
  return soonest === Infinity ? undefined : soonest
}

/**
 * Marks a fetch as overdue if it is due but cannot start, or if the bundle is not wanted. A later input starts it, so
 * it needs no timer.
 */
function markOverdueFetches(draft: Draft): void {
  const { bundles } = draft.state
  const isOverdue = ({ at, retryAtMs }: BundleProgress): boolean =>
    at === 'waiting' && retryAtMs !== OVERDUE_MS && retryAtMs <= draft.now.monotonicMs
  if (![...bundles.values()].some(isOverdue)) return
  const marked = [...bundles].map(
    ([digest, bundle]) =>
      [digest, isOverdue(bundle) ? { ...bundle, retryAtMs: OVERDUE_MS } : bundle] as const,
  )
  change(draft, { bundles: new Map(marked) })
}

/** Retains in memory only the active, the superseded and the upcoming bundles. The rest stay on disk. */
function dropUnneededBundles(draft: Draft): void {
  const { state } = draft
  if (state.bundles.size === 0) return
  const { record, writing, falling, superseded, desire } = state
  const next = [toActivate(state), candidateOf(state), writing?.record.active ?? null]
  const back = falling === null ? [] : [record.good, record.previous]
  const isLeased = (desire?.candidate?.leaseMs ?? leaseMsOf(state)) !== undefined
  if (isLeased) next.push(committedOf(state))
  const wanted = desire === null ? [] : [desire.committed, desire.candidate]
  const needed = new Set<Digest | undefined>(
    [record.active, superseded, ...next, ...back].map(generation => generation?.digest),
  )
  // Remember a failed fetch while the revision is wanted. Otherwise it would be retried forever.
  const remembered = new Set(wanted.map(generation => generation?.digest))
  const kept = [...state.bundles].filter(
    ([digest, bundle]) =>
      needed.has(digest) || bundle.at === 'obtaining' || (bundle.at === 'waiting' && remembered.has(digest)),
  )
  if (kept.length < state.bundles.size) change(draft, { bundles: new Map(kept) })
}

/** Updates staleness from the link and from divergence, and notifies processes when it changes. */
function updateStaleness(draft: Draft): void {
  const { state, now } = draft
  const stale = !state.linked || isDiverged(state)
  if (stale === (state.staleSinceMs !== null)) return
  change(draft, { staleSinceMs: stale ? now.wallMs : null })
  const { group } = state.record
  if (servedState(state) === undefined || state.registrations.size === 0) return
  const event = stale
    ? ({ event: 'stale', group, sinceMs: now.wallMs } as const)
    : ({ event: 'fresh', group } as const)
  draft.actions.push({ do: 'push', event, to: [...state.registrations.keys()] })
}

/** Most steps handle one process's acknowledgement, which changes none of the report's inputs. */
function hasReportChanged(before: GroupState, after: GroupState): boolean {
  const isSame =
    before.record === after.record &&
    before.desire === after.desire &&
    before.prepared === after.prepared &&
    (after.desire?.immediate === undefined || before.preparing === after.preparing) &&
    before.failedRound === after.failedRound &&
    before.mitigation === after.mitigation &&
    rejectionReason(before.programs) === rejectionReason(after.programs)
  return !isSame && differs(revisionReportOf(before), revisionReportOf(after))
}

function hasServedChanged(before: GroupState, after: GroupState): boolean {
  const isSame =
    before.record === after.record &&
    before.bundles === after.bundles &&
    before.staleSinceMs === after.staleSinceMs
  // A commit ends a trial, which is no change for observers.
  return !isSame && differs({ ...servedState(before), mark: null }, { ...servedState(after), mark: null })
}

function differs(before: unknown, after: unknown): boolean {
  return JSON.stringify(before) !== JSON.stringify(after)
}

/** Delay before changed process names are persisted, so that short-lived processes cause no write. */
const NAMES_WRITE_DELAY_MS = 2_000

/** Advances the timers of missing processes, and schedules a write of what the agent needs after a restart. */
export function watchProcesses(draft: Draft, before: ProcessTable): void {
  const { state, now } = draft
  if (!state.record.member) return
  const programs = withTime(state.programs, expectedProcesses(state), now)
  if (programs === state.programs && haveSameStates(programs, before)) return
  const known = (state.writing?.record ?? state.record).programs
  const isWritten = isPersisted(programs, known)
  const namesDueMs = isWritten ? Infinity : Math.min(state.namesDueMs, now.monotonicMs + NAMES_WRITE_DELAY_MS)
  change(draft, { programs, namesDueMs })
}

/**
 * Returns the processes that should run on this node. Until a desired state arrives, these are the missing processes
 * that never connected.
 */
function expectedProcesses({ desire, programs }: GroupState): readonly string[] {
  if (desire !== null) return desire.processes ?? []
  return [...programs.missed.values()].filter(({ instance }) => instance === '').map(({ process }) => process)
}

function watchCrashes(draft: Draft): void {
  const crashes = withCrashTime(draft.state.crashes, draft.now)
  if (crashes !== draft.state.crashes) change(draft, { crashes })
}

function watchIsolation(draft: Draft): void {
  const before = draft.state.isolation
  const leaseMs = leaseMsOf(draft.state)
  if (before === null || leaseMs === undefined) return
  const isolation = withIsolationTime(before, leaseMs, draft.now)
  if (isolation !== before) change(draft, { isolation })
}

function watchExposure(draft: Draft): void {
  const { state } = draft
  const latest = latestExposure(state)
  if (latest === null) return
  const committed = committedOf(state)
  const isOver =
    !state.record.member ||
    refusalOf(state.record, latest.candidate) !== undefined ||
    (committed !== null && compareGenerations(committed, latest.candidate) >= 0)
  const exposure = isOver ? null : latest
  if (exposure !== state.exposure) change(draft, { exposure })
}

/** Central may learn of a predecessor's end only after this node's bake has begun. */
function inheritCrashes(draft: Draft): void {
  const { desire, exposure, bake } = draft.state
  const inherited = desire?.candidate?.inherited
  if (inherited === undefined || exposure === null || uncountedCrashes(exposure, inherited) === 0) return
  const { process, crashes } = inherited
  change(draft, {
    exposure: { ...exposure, crashes: new Map(exposure.crashes).set(process, crashes) },
    bake: bake && withCrashesAdded(bake, process, uncountedCrashes(exposure, inherited)),
  })
}

/** A paused rollout withholds its candidate from a node that fell back, so the exposure outlasts the offer. */
function latestExposure(state: GroupState): Exposure | null {
  const { desire, exposure } = state
  const candidate = desire?.candidate?.bake && candidateOf(state)
  if (!candidate || desire?.candidate?.bake === undefined) return exposure
  const rules = { ...desire.candidate.bake, applyTimeoutMs: desire.candidate.applyTimeoutMs }
  if (exposure === null || compareGenerations(exposure.candidate, candidate) !== 0)
    return restoredExposure({ candidate, rules, services: [], running: [] })
  return differs(exposure.rules, rules) ? { ...exposure, rules } : exposure
}

/**
 * A round has no deadline while it waits only for blocked processes. Afterwards it gets a whole new one. On an excused
 * node, an unhealthy process counts as blocked. So does any process that waits for its supervisor or the disk.
 */
function watchBlocked(draft: Draft): void {
  const { applying, programs, desire } = draft.state
  if (applying === null || applying.isLate || applying.result !== null) return
  // After a restart, only central knows the timeout.
  if (desire === null && applying.deadlineMs === Infinity && draft.state.bake === null) return
  const leaving = leavingProcesses(draft.state)
  let isBlocked = applying.pending.size > 0 || leaving.length > 0
  for (const [key, process] of applying.pending) {
    if (leaving.includes(process) || draft.state.withheld.includes(process)) continue
    const { blocked, unhealthy } = programs.connected.get(key)?.status ?? {}
    isBlocked = blocked === true || (desire?.excused === true && unhealthy !== undefined)
    if (!isBlocked) break
  }
  if (isBlocked === (applying.deadlineMs === Infinity)) return
  const deadlineMs = isBlocked ? Infinity : draft.now.monotonicMs + activeTimeoutMs(draft)
  // A resumed round has expected its pinned instances without a limit. One that never returns would hold every restart.
  const absences = applying.absences.map(one =>
    one.untilMs === Infinity ? { ...one, untilMs: deadlineMs } : one,
  )
  change(draft, { applying: { ...applying, deadlineMs, absences } })
}

/** Starts, advances or ends the bake, and schedules a write if it changed. */
function watchBake(draft: Draft, before: Bake | null): void {
  const { state, now } = draft
  const wanted = wantedBake(draft)
  const advanced = wanted && withBakeTime(withCurrentHealth(wanted, draft), now)
  const bake = advanced && excusedLoops(state).reduce(withoutCrashes, advanced)
  if (bake !== state.bake) change(draft, { bake })
  const exposure = bake && state.exposure && withCrashesOf(state.exposure, bake)
  if (exposure !== null && exposure !== state.exposure) change(draft, { exposure })
  // While acknowledgements are pending, the record of their outcome stores the bake.
  if (bake === null || state.record.active?.outcome !== 'applied') return
  if (before === null || !isSameStoredBake(before, bake)) change(draft, { namesDueMs: now.monotonicMs })
}

function withCurrentHealth(bake: Bake, { state, now }: Draft): Bake {
  const { programs, desire } = state
  const unhealthy = unhealthyProcesses(programs)
  const excused = desire?.excused === true ? unhealthy.keys() : []
  const blocked = new Set([
    ...blockedProcesses(programs),
    ...excused,
    ...leavingProcesses(state),
    ...state.withheld,
  ])
  return withHealth(bake, unhealthy, blocked, now)
}

/** The bake runs while the active generation is a candidate with a bake, or its retry, and the node has not failed. */
function wantedBake({ state, now }: Draft): Bake | null {
  const { desire, record, bake, programs, falling } = state
  const { active } = record
  if (active === null || active.outcome === 'rejected' || falling !== null) return null
  const running = bake?.activation === active.activation ? bake : null
  if (desire === null && running !== null) return running
  const exposure = sameGeneration(state.exposure?.candidate ?? null, active) ? state.exposure : null
  const offer = desire?.candidate
  // After a torn write, the agent activates its last good generation again. That may be the candidate.
  const offered = offer
    ? offer.bake && { ...offer.bake, applyTimeoutMs: offer.applyTimeoutMs }
    : exposure?.rules
  const isRetrying =
    sameGeneration(record.retried, active) && (active.outcome === 'pending' || isBaking(running))
  const retried = isRetrying ? record.retried?.bake : undefined
  const rules = sameGeneration(candidateOf(state), active) ? offered : retried
  if (rules === undefined) return null
  if (running !== null) return withRules(running, rules)
  const connected = [...programs.connected.values()].map(({ process, answered }) => ({
    process,
    hasAcknowledged: answered === active.activation,
  }))
  return startBake(active.activation, rules, connected, exposure?.crashes ?? new Map(), now)
}
