// What others see of a group: the state that processes are served, and the report to central.

import { type HeldGeneration, refusalOf, sameGeneration } from '../store/group-record.ts'
import type { GroupReport, ProgramReport, Progress } from '../../actors/vocabulary/report.ts'
import { clipText } from '../../runtime/network/links/clip-text.ts'
import { LINK_PROGRAMS_MAX, LINK_REASON_LENGTH_MAX } from '../../runtime/network/links/message-bounds.ts'
import { withBakeStatus } from './bake.ts'
import type { ServedState } from './group-service.ts'
import { candidateOf, committedOf, type GroupState } from './group-state.ts'
import { listPrograms, refusingProgram } from './programs.ts'

/** What processes are told of the active generation; undefined while there is none that can be read. */
export function servedState(state: GroupState): ServedState | undefined {
  const { active, member } = state.record
  if (!member || active === null || state.bundles.get(active.digest)?.at !== 'ready') return undefined
  return stateOf(state, active, active.activation)
}

/** What preparing processes are told of a candidate, with the activation it will get. */
export function candidateState(
  state: GroupState,
  candidate: HeldGeneration,
  activation: number,
): ServedState {
  return stateOf(state, candidate, activation)
}

/**
 * The digest of the generation that an activation names, while it is held: the active one (also when `activation` is
 * not given), the one that processes prepare, or the one before.
 */
export function digestOfActivation(state: GroupState, activation: number | undefined): string | undefined {
  const { active, member } = state.record
  if (!member) return undefined
  if (activation === undefined || activation === active?.activation) return active?.digest
  if (activation === state.preparing?.round.activation) return state.preparing.candidate.digest
  if (activation === state.prepared?.activation) return state.prepared?.candidate.digest
  return activation === state.superseded?.activation ? state.superseded.digest : undefined
}

/**
 * Whether the node serves something else than what the group committed and does not expect to change that: the
 * committed revision was refused here. On the way to it nothing is called stale.
 */
export function isDiverged(state: GroupState): boolean {
  const { active, refused } = state.record
  const { committed = null, candidate = null, timeline = 0 } = state.desire ?? {}
  if (active === null || committed === null) return false
  if (sameGeneration(active, committed) || sameGeneration(active, candidate)) return false
  return refused.some(one => one.revision === committed.revision && one.timeline === timeline)
}

function stateOf(state: GroupState, generation: HeldGeneration, activation: number): ServedState {
  const { revision, digest, sizeBytes } = generation
  const served = { revision, digest, activation, sizeBytes }
  if (state.staleSinceMs === null) return { ...served, stale: false }
  return { ...served, stale: true, sinceMs: state.staleSinceMs }
}

/** What central is told of the group. */
export function reportOfGroup(state: GroupState): GroupReport {
  const programs = programsToTell(state)
  return { ...revisionReportOf(state), processes: countProcesses(state), programs }
}

/**
 * Where the node stands. All but a refusal by a program that came later follows from what is on disk, so no crash takes
 * a word of it back.
 */
export function revisionReportOf(state: GroupState): Omit<GroupReport, 'processes' | 'programs'> {
  const { group, active, activation, fallback } = state.record
  return {
    group,
    active: active?.revision ?? null,
    digest: active?.digest ?? null,
    activation: active?.activation ?? activation,
    progress: progressOf(state),
    fallback,
  }
}

/** What is new of a group: where it has come to rest, a state on the way there, or only something of its programs. */
export type News = 'turn' | 'passing' | 'detail'

/** Whether the node has come to rest, or is on its way and will have more to say in a moment. */
export function newsOf(state: GroupState): News {
  const phase = progressOf(state)?.phase
  const isOnItsWay = phase === 'staging' || phase === 'activated' || state.writing?.cause === 'activate'
  return isOnItsWay ? 'passing' : 'turn'
}

/** Processes, not instances. */
export function countProcesses(state: GroupState): number {
  return new Set([...state.registrations.values()].map(registration => registration.process)).size
}

/** How far the newest wanted revision has come: the candidate, else what is committed. */
function progressOf(state: GroupState): Progress | null {
  const wanted = candidateOf(state) ?? committedOf(state)
  if (wanted === null) return null
  const { revision } = wanted
  const refusal = refusalOf(state.record, wanted)
  if (refusal !== undefined) return { revision, phase: 'rejected', reason: refusal.reason }
  const { active } = state.record
  if (active !== null && sameGeneration(active, wanted)) {
    const reason = refusingProgram(state.programs)
    if (active.outcome === 'applied')
      return reason === undefined ? { revision, phase: 'applied' } : { revision, phase: 'rejected', reason }
    // A verdict that an admin's retry has taken back: the activation that follows is on its way.
    return { revision, phase: active.outcome === 'pending' ? 'activated' : 'staged' }
  }
  return { revision, phase: isPrepared(state, wanted) ? 'staged' : 'staging' }
}

function isPrepared(state: GroupState, wanted: HeldGeneration): boolean {
  return state.prepared !== null && sameGeneration(state.prepared.candidate, wanted)
}

/** Characters that the programs of a group say in one report: whole reasons of some, the beginning of others. */
const SAID_LENGTH_MAX = 16_384

/**
 * What central is told of programs: those in trouble first. Of more than a report holds, one of each program comes
 * before others that are well like it.
 */
function programsToTell({ programs, bake }: GroupState): readonly ProgramReport[] {
  const listed = withBakeStatus(listPrograms(programs), bake)
  const reported =
    listed.length <= LINK_PROGRAMS_MAX ? listed : eachNameFirst(listed).slice(0, LINK_PROGRAMS_MAX)
  const speaking = reported.filter(({ said }) => said !== undefined).length
  const length = Math.min(LINK_REASON_LENGTH_MAX, Math.floor(SAID_LENGTH_MAX / speaking))
  return reported.map(one => (one.said === undefined ? one : { ...one, said: clipText(one.said, length) }))
}

function eachNameFirst(listed: readonly ProgramReport[]): readonly ProgramReport[] {
  const names = new Set<string>()
  const others: ProgramReport[] = []
  const first = listed.filter(one => {
    const isFirst = one.state !== 'running' || !names.has(one.process)
    names.add(one.process)
    if (!isFirst) others.push(one)
    return isFirst
  })
  return [...first, ...others]
}
