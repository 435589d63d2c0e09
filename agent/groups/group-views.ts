// Derives a group's external views: the state served to processes and the report to central.

import { type HeldGeneration, refusalOf, sameGeneration } from '../store/group-record.ts'
import {
  type GroupReport,
  type ProcessReport,
  type Progress,
  DRIFTED_FILES_MAX,
} from '../../actors/domain/report.ts'
import { mergeOutcomes } from '../../actors/domain/process-outcome.ts'
import { clipText } from '../../runtime/network/links/clip-text.ts'
import { LINK_PROGRAMS_MAX, LINK_REASON_LENGTH_MAX } from '../../actors/domain/message-bounds.ts'
import { endedField, withBakeStatus } from './bake-status.ts'
import { withExits } from './crash-counts.ts'
import { hungAtStart } from './first-acks.ts'
import type { ServedState } from './group-service.ts'
import { candidateOf, committedOf, type GroupState } from './group-state.ts'
import { markOf } from './mark-revision.ts'
import { hadFault, isStillHung, wasCrashing } from './old-faults.ts'
import { withEnds } from './process-ends.ts'
import { awaitsReturningProcess, listProcesses, rejectionReason, servedOutcomes } from './process-table.ts'
import { withRequestStatus } from './request-status.ts'

/** Returns the active generation as processes see it, or undefined if none is readable. */
export function servedState(state: GroupState): ServedState | undefined {
  const { active, member } = state.record
  if (!member || active === null || state.bundles.get(active.digest)?.at !== 'ready') return undefined
  return toServedState(state, active, active.activation)
}

/** Returns a candidate as preparing processes see it, with its future activation number. */
export function candidateState(
  state: GroupState,
  candidate: HeldGeneration,
  activation: number,
): ServedState {
  return toServedState(state, candidate, activation)
}

/**
 * Returns the digest for an activation that is still held: the active one (the default), the one being prepared, or
 * the previous one.
 */
export function digestOfActivation(state: GroupState, activation: number | undefined): string | undefined {
  const { active, member } = state.record
  if (!member) return undefined
  if (activation === undefined || activation === active?.activation) return active?.digest
  if (activation === state.preparing?.round.activation) return state.preparing.candidate.digest
  if (activation === state.failedRound?.round.activation) return state.failedRound.generation.digest
  if (activation === state.prepared?.activation) return state.prepared?.candidate.digest
  return activation === state.superseded?.activation ? state.superseded.digest : undefined
}

/**
 * Whether the node rejected the committed revision and serves another. A node that is still converging has not
 * diverged.
 */
export function isDiverged(state: GroupState): boolean {
  const { active, refused } = state.record
  const { committed = null, candidate = null, timeline = 0 } = state.desire ?? {}
  if (active === null || committed === null) return false
  if (sameGeneration(active, committed) || sameGeneration(active, candidate)) return false
  return refused.some(one => one.revision === committed.revision && one.timeline === timeline)
}

function toServedState(state: GroupState, generation: HeldGeneration, activation: number): ServedState {
  const { revision, digest, sizeBytes } = generation
  const mark = markOf(state, generation)
  const served = { revision, digest, activation, sizeBytes, ...(mark && { mark }) }
  if (state.staleSinceMs === null) return { ...served, stale: false }
  return { ...served, stale: true, sinceMs: state.staleSinceMs }
}

/** Returns the group's report to central. */
export function reportOfGroup(state: GroupState): GroupReport {
  const programs = processesToReport(state)
  return {
    ...revisionReportOf(state),
    processes: countProcesses(state),
    programs,
    ...endedField(state),
    ...(state.readBy === 'once' && { ranOnce: true }),
  }
}

/**
 * Returns the node's revision status. It derives from the durable record, so a crash cannot retract it. The only
 * exception is a process that connects later, and rejects the revision or has yet to acknowledge it.
 */
export function revisionReportOf(state: GroupState): Omit<GroupReport, 'processes' | 'programs'> {
  const { group, active, activation, fallback } = state.record
  const progress = progressOf(state)
  return {
    group,
    active: active?.revision ?? null,
    digest: active?.digest ?? null,
    activation: active?.activation ?? activation,
    progress,
    ...(progress?.phase === 'rejected' && outcomesField(state)),
    fallback,
  }
}

/**
 * The kind of update in a report: a settled state (`turn`), an intermediate state (`passing`), or only process details
 * (`detail`).
 */
export type UpdateKind = 'turn' | 'passing' | 'detail'

/** Returns whether the node has settled, or is in an intermediate state and will report again shortly. */
export function updateKindOf(state: GroupState): UpdateKind {
  const phase = progressOf(state)?.phase
  const isInProgress = phase === 'staging' || phase === 'activated' || state.writing?.cause === 'activate'
  return isInProgress ? 'passing' : 'turn'
}

/** Counts processes, not instances. */
export function countProcesses(state: GroupState): number {
  return new Set([...state.registrations.values()].map(registration => registration.process)).size
}

/** Returns the progress of the candidate, or of the committed revision if there is no candidate. */
function progressOf(state: GroupState): Progress | null {
  const wanted = candidateOf(state) ?? committedOf(state)
  if (wanted === null) return null
  const { revision } = wanted
  const refusal = refusalOf(state.record, wanted)
  if (refusal !== undefined) return { revision, phase: 'rejected', reason: refusal.reason }
  const { active } = state.record
  if (active !== null && sameGeneration(active, wanted)) {
    if (active.outcome === 'applied') return progressAfterRound(state, revision)
    // A retry has cleared the rejection, and a new activation is about to follow.
    return { revision, phase: active.outcome === 'pending' ? 'activated' : 'staged' }
  }
  if (isPrepared(state, wanted)) return { revision, phase: 'staged' }
  const isMitigation = state.desire?.immediate?.includes(revision) === true
  return { revision, phase: 'staging', ...(isMitigation && { validating: state.preparing !== null }) }
}

/** Central translates the reason of a rejection that was stored without outcomes. */
function outcomesField(state: GroupState): Pick<GroupReport, 'outcomes'> {
  const { record, programs, failedRound } = state
  const wanted = candidateOf(state) ?? committedOf(state)
  if (wanted === null) return {}
  const { outcomes } = refusalOf(record, wanted) ?? { outcomes: [] }
  if (outcomes === undefined) return {}
  // After a restart, the agent waits for no answer.
  const isOpen = sameGeneration(failedRound?.generation ?? null, wanted)
  const stored = outcomes.filter(({ code }) => isOpen || code !== 'pending')
  const served = sameGeneration(record.active, wanted)
    ? servedOutcomes(programs, wanted.revision, process => wasCrashing(state, process))
    : []
  return { outcomes: mergeOutcomes([...stored, ...served]) }
}

/** The round of a mitigation can end without broken processes. The node has not applied it until they have. */
function progressAfterRound(state: GroupState, revision: number): Progress {
  const { connected, missed } = state.programs
  const reason = rejectionReason(state.programs, process => wasCrashing(state, process))
  if (reason !== undefined) return { revision, phase: 'rejected', reason }
  const isBehind = [...connected.values()].some(
    ({ process, revision: own }) =>
      own !== revision && missed.get(process)?.revision !== revision && hadFault(state, process),
  )
  const phase = isBehind || awaitsReturningProcess(state.programs, revision) ? 'activated' : 'applied'
  const isExcused =
    (isBehind || missed.size > 0) && [...missed.keys()].every(process => hadFault(state, process))
  return { revision, phase, ...(isExcused && { excused: true }) }
}

function isPrepared(state: GroupState, wanted: HeldGeneration): boolean {
  return state.prepared !== null && sameGeneration(state.prepared.candidate, wanted)
}

/** Character budget for all process messages in one report. Long messages are truncated to an equal share. */
const MESSAGES_LENGTH_MAX = 16_384

/**
 * Returns the processes to report, unhealthy ones first. If they do not all fit, one instance of each process takes
 * precedence over further healthy instances.
 */
function processesToReport(state: GroupState): readonly ProcessReport[] {
  const baking = withBakeStatus(listProcesses(state.programs), state)
  const silent = [...state.programs.connected.values()].filter(one => isStillHung(state, one))
  const hung = new Set([
    ...state.hung,
    ...hungAtStart(state.programs),
    ...silent.map(({ process }) => process),
  ])
  const counted = withExits(withRequestStatus(baking, state), state.crashes)
  const listed = withEnds(counted, state.ends).map((one): ProcessReport =>
    hung.has(one.process) ? { ...one, hung: true } : one,
  )
  const reported =
    listed.length <= LINK_PROGRAMS_MAX ? listed : distinctNamesFirst(listed).slice(0, LINK_PROGRAMS_MAX)
  const withMessage = reported.filter(({ said }) => said !== undefined).length
  const length = Math.min(LINK_REASON_LENGTH_MAX, Math.floor(MESSAGES_LENGTH_MAX / withMessage))
  const paths = Math.ceil(DRIFTED_FILES_MAX / reported.filter(({ drifted }) => drifted !== undefined).length)
  return withinKeyBudget(reported).map(one => ({
    ...one,
    ...(one.said === undefined ? {} : { said: clipText(one.said, length) }),
    ...(one.drifted && { drifted: one.drifted.slice(0, paths) }),
  }))
}

/** Character budget for all restart keys in one report. It fits the longest list of one process. */
const RESTART_KEYS_LENGTH_MAX = 26_000

/** If the lists do not all fit, only the first instance that names a key reports it. */
function withinKeyBudget(reported: readonly ProcessReport[]): readonly ProcessReport[] {
  let room = RESTART_KEYS_LENGTH_MAX
  if (reported.flatMap(one => one.restartRequired ?? []).join().length <= room) return reported
  const named = new Set<string>()
  return reported.map(({ restartRequired = [], ...one }) => {
    const keys = restartRequired.filter(key => {
      if (named.has(key) || key.length >= room) return false
      named.add(key)
      room -= key.length + 1
      return true
    })
    return keys.length === 0 ? one : { ...one, restartRequired: keys }
  })
}

function distinctNamesFirst(listed: readonly ProcessReport[]): readonly ProcessReport[] {
  const names = new Set<string>()
  const others: ProcessReport[] = []
  const first = listed.filter(one => {
    const isFirst = one.state !== 'running' || !names.has(one.process)
    names.add(one.process)
    if (!isFirst) others.push(one)
    return isFirst
  })
  return [...first, ...others]
}
