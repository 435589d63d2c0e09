/*
 * A mitigation is an undo, a rollback or an urgent change. It must arrive, and need not heal. The agent therefore
 * records the faults of its processes when one arrives, and holds none of them against it:
 *
 *     the process was         so
 *     unhealthy               its acknowledgement counts, and stopping it is no crash
 *     hung or missing         no round waits for it
 *     crashing                no round waits for its restart, and the node does not fall back
 *
 * A rejection, or a fault of another kind, counts as for any revision.
 */
import { faultKind, type ProcessFault } from '../../actors/domain/node-condition.ts'
import { faultOf } from '../../actors/domain/process-health.ts'
import {
  type HeldGeneration,
  PINNED_PROCESSES_MAX,
  sameGeneration,
  type StoredMitigation,
} from '../store/group-record.ts'
import { type AckRound, unexpiredAbsences, withoutWaitingFor } from './ack-round.ts'
import { BOOT_LOOP_WINDOW_MS } from './boot-loop-guard.ts'
import { crashingProcesses, hasCrashedTwiceSince, withExits } from './crash-counts.ts'
import { hungAtStart } from './first-acks.ts'
import { candidateOf, change, committedOf, type Draft, type GroupState } from './group-state.ts'
import { type ConnectedInstance, listProcesses, unhealthyProcesses, withSilence } from './process-table.ts'

/** An instance was already hung if it ignores for this long a poll that preceded the mitigation. */
const PROBE_MS = 3_000
/** A node shows an old fault of its group for this long before it is excused. Central counts such nodes meanwhile. */
const SPREAD_MS = 5_000
/** Bounds the record. */
const FAULTS_MAX = 4 * PINNED_PROCESSES_MAX

/** Called for each desired state, before any process receives its revisions. */
export function beginMitigation(draft: Draft): void {
  const { desire, record, mitigation, programs } = draft.state
  const generation = [candidateOf(draft.state), committedOf(draft.state)].find(
    one => one !== null && desire?.immediate?.includes(one.revision),
  )
  if (!generation || sameGeneration(generation, mitigation?.generation ?? null)) return
  // Processes already run it, so it may have caused their present faults.
  if (sameGeneration(generation, record.active))
    return change(draft, { mitigation: { generation, faults: mitigation?.faults ?? [] } })
  const polled = poll(draft)
  // A rollback may follow the first crash of a loop, and a fallback would restore the values that it removed.
  const present = presentFaults(draft, sameGeneration(generation, committedOf(draft.state)) ? 1 : 2)
  // A process that has not recovered since the last mitigation may show its earlier faults again.
  const lasting = (mitigation?.faults ?? []).filter(({ process }) => includesFault(present, process))
  change(draft, {
    mitigation: withFaults({ generation, faults: lasting }, present),
    programs: withSilence(programs, polled, { isPolled: true }),
    probeDueMs: draft.now.monotonicMs + PROBE_MS,
    spreading: [],
  })
}

/** Sends `count`, because the protocol requires no answer to `ping`. Returns the instances that receive it. */
function poll({ state, actions }: Draft, fields?: { readonly stop: true }): readonly string[] {
  const to = [...state.registrations].flatMap(([key, { requests }]) => (requests ? key : []))
  if (to.length > 0)
    actions.push({ do: 'push', event: { event: 'count', group: state.record.group, ...fields }, to })
  return to
}

/** A missing process also counts as crashing, because nothing shows that it could start. */
function presentFaults({ state, now }: Draft, crashesMin?: 1 | 2): readonly ProcessFault[] {
  const { programs, crashes, hung } = state
  const stale = [...programs.connected.values()].filter(({ status }) => status?.state === 'stale')
  const crashing = crashingProcesses(crashes, now.monotonicMs - BOOT_LOOP_WINDOW_MS, crashesMin)
  return [
    ...faultsOf('unhealthy', unhealthyProcesses(programs).keys()),
    ...faultsOf('hung', [...hung, ...hungAtStart(programs), ...silentProcesses(state, 'isOverdue')]),
    ...faultsOf('missing', [...programs.missed.keys(), ...stale.map(({ process }) => process)]),
    ...faultsOf('crashing', [...programs.missed.keys(), ...crashing]),
  ]
}

/** Called at each activation. A loop that began on values which were rolled back shows nothing about the others. */
export function recordFaults(draft: Draft): void {
  const { crashes, oldLoops, record } = draft.state
  const broken = [...new Set(presentFaults(draft).map(({ process }) => process))]
  const isOrdinary = !isMitigation(draft.state, record.active)
  const processes = broken.filter(
    process =>
      oldLoops.processes.includes(process) ||
      (isOrdinary && hasCrashedTwiceSince(crashes, process, oldLoops.atMs)),
  )
  change(draft, { brokenAtActivation: broken, oldLoops: { processes, atMs: draft.now.monotonicMs } })
}

/** Whether the process had this fault before the active mitigation. Without a cause, any fault counts. */
export function hadFault(state: GroupState, process: string, cause?: ProcessFault['cause']): boolean {
  return includesFault(oldFaultsFor(state, state.record.active), process, cause)
}

/** The health of a hung or missing process was unknown. One that was healthy between its crashes must stay so. */
export function mayBeUnhealthy(state: GroupState, process: string): boolean {
  return oldFaultsFor(state, state.record.active).some(
    one => one.process === process && one.cause !== 'crashing',
  )
}

/** The group's fault counts at once, because the node would fall back before it has reported its own. */
export function wasCrashing(state: GroupState, process: string): boolean {
  const shared = isMitigation(state, state.record.active) ? state.desire?.oldFaults : undefined
  return hadFault(state, process, 'crashing') || includesFault(shared ?? [], process, 'crashing')
}

/** Whether the instance has been hung since before the mitigation. */
export function isStillHung(state: GroupState, { process, isOverdue, isPolled }: ConnectedInstance): boolean {
  const isSilent = isOverdue === true || (isPolled ?? state.hung.includes(process))
  return (
    isSilent &&
    state.probeDueMs === Infinity &&
    includesFault(state.mitigation?.faults ?? [], process, 'hung')
  )
}

/** A clean stop is no new fault if the instance was already unhealthy, or has just accepted the mitigation. */
export function excuseStop(draft: Draft, { process, status, answered }: ConnectedInstance): void {
  const { state } = draft
  const { active } = state.record
  // Its successor may be unable to start during the outage.
  if (status?.unhealthy !== undefined && includesFault(state.mitigation?.faults ?? [], process, 'unhealthy'))
    return addOldFaults(draft, [...faultsOf('missing', [process]), ...faultsOf('crashing', [process])])
  const isJudged = isGuarded(draft) || sameGeneration(candidateOf(state), active)
  if (isJudged && isMitigation(state, active) && answered === active?.activation)
    addOldFaults(draft, faultsOf('missing', [process]))
}

function isGuarded({ state: { guard }, now }: Draft): boolean {
  return guard !== null && now.monotonicMs - guard.activatedAtMs <= BOOT_LOOP_WINDOW_MS
}

/** An unhealthy process that is killed, and does not restart, was only stopped. */
function excuseKills(draft: Draft): void {
  const { state, now } = draft
  const restarting = unexpiredAbsences(state.absences, now.monotonicMs).map(({ process }) => process)
  const stopped = [...state.programs.missed.keys()].filter(
    process =>
      hadFault(state, process, 'unhealthy') &&
      !hadFault(state, process, 'missing') &&
      !restarting.includes(process),
  )
  addOldFaults(draft, faultsOf('missing', stopped))
}

function addOldFaults(draft: Draft, faults: readonly ProcessFault[]): void {
  const { mitigation } = draft.state
  if (mitigation !== null && faults.length > 0) change(draft, { mitigation: withFaults(mitigation, faults) })
}

/** Updates the old faults, and releases the rounds of a mitigation from the processes that cannot answer. */
export function excuseOldFaults(draft: Draft): void {
  if (draft.state.probeDueMs <= draft.now.monotonicMs) {
    change(draft, { probeDueMs: Infinity })
    if (draft.state.desire?.watchRequests !== true) poll(draft, { stop: true })
    addOldFaults(draft, faultsOf('hung', silentProcesses(draft.state, 'isPolled')))
  }
  adoptGroupFaults(draft)
  if (!draft.state.mitigation?.faults.length) return
  forgetRecovered(draft)
  excuseKills(draft)
  const { applying, preparing, record } = draft.state
  const applied =
    applying && withExcuses(draft.state, withNewlyUnhealthy(draft.state, applying), record.active)
  if (applied !== applying) change(draft, { applying: applied })
  const round = preparing && withExcuses(draft.state, preparing.round, preparing.candidate)
  if (round !== null && round !== preparing?.round)
    change(draft, { preparing: preparing && { ...preparing, round } })
}

export function oldFaultsDueAtMs({ probeDueMs, spreading }: GroupState): number {
  return Math.min(probeDueMs, ...spreading.map(({ dueMs }) => dueMs))
}

/** A slower probe shows an outage later. Central stops listing a fault that too many nodes newly show. */
function adoptGroupFaults(draft: Draft): void {
  const { state, now } = draft
  const shared = isMitigation(state, state.record.active) ? (state.desire?.oldFaults ?? []) : []
  if (shared.length + state.spreading.length === 0) return
  const reported = withExits(listProcesses(state.programs), state.crashes)
  const shown = shared
    .filter(({ process, cause }) => !hadFault(state, process, cause))
    .filter(({ process, cause }) =>
      reported.some(one => one.process === process && faultKind(faultOf(one)) === cause),
    )
    .map(
      fault =>
        state.spreading.find(one => includesFault([fault], one.process, one.cause)) ?? {
          ...fault,
          dueMs: now.monotonicMs + SPREAD_MS,
        },
    )
  if (shown.length + state.spreading.length === 0) return
  change(draft, { spreading: shown.filter(({ dueMs }) => dueMs > now.monotonicMs) })
  addOldFaults(
    draft,
    shown.filter(({ dueMs }) => dueMs <= now.monotonicMs),
  )
}

/** A process is judged again once it works. Between two crashes it only seems to, so the guard must have ended. */
function forgetRecovered(draft: Draft): void {
  const { mitigation, record, programs } = draft.state
  const { active } = record
  if (mitigation === null || active?.outcome !== 'applied') return
  if (active.revision < mitigation.generation.revision) return
  if (isGuarded(draft)) return
  const behind = [...programs.connected.values()].filter(({ answered }) => answered !== active.activation)
  const broken = new Set([...presentFaults(draft), ...behind].map(({ process }) => process))
  const faults = mitigation.faults.filter(({ process }) => broken.has(process))
  if (faults.length < mitigation.faults.length) change(draft, { mitigation: { ...mitigation, faults } })
}

function withNewlyUnhealthy(state: GroupState, round: AckRound): AckRound {
  const { newlyUnhealthy = [] } = round
  const added = [...unhealthyProcesses(state.programs).keys()].filter(
    process =>
      hadFault(state, process) && !mayBeUnhealthy(state, process) && !newlyUnhealthy.includes(process),
  )
  return added.length === 0 ? round : { ...round, newlyUnhealthy: [...newlyUnhealthy, ...added] }
}

function withExcuses(state: GroupState, round: AckRound, generation: HeldGeneration | null): AckRound {
  const faults = oldFaultsFor(state, generation).filter(
    ({ process }) => !round.newlyUnhealthy?.includes(process) || mayBeUnhealthy(state, process),
  )
  const mayBeAbsent = (process: string): boolean =>
    faults.some(one => one.process === process && one.cause !== 'unhealthy')
  const cannotAnswer = (key: string): boolean => {
    const one = state.programs.connected.get(key)
    if (one === undefined || state.probeDueMs !== Infinity || !includesFault(faults, one.process))
      return false
    const isStarting = one.revision === null && includesFault(faults, one.process, 'crashing')
    return (
      isStarting || isStillHung(state, one) || one.status?.state === 'stale' || one.status?.blocked === true
    )
  }
  return withoutWaitingFor(round, cannotAnswer, mayBeAbsent)
}

function isMitigation({ mitigation, desire }: GroupState, generation: HeldGeneration | null): boolean {
  if (mitigation === null || generation === null) return false
  return (
    sameGeneration(mitigation.generation, generation) ||
    desire?.immediate?.includes(generation.revision) === true
  )
}

export function oldFaultsFor(state: GroupState, generation: HeldGeneration | null): readonly ProcessFault[] {
  return isMitigation(state, generation) ? (state.mitigation?.faults ?? []) : []
}

function silentProcesses({ programs }: GroupState, silence: 'isPolled' | 'isOverdue'): readonly string[] {
  return [...programs.connected.values()].flatMap(one => (one[silence] ? one.process : []))
}

function faultsOf(cause: ProcessFault['cause'], processes: Iterable<string>): readonly ProcessFault[] {
  return [...new Set(processes)].map(process => ({ process, cause }))
}

function includesFault(
  faults: readonly ProcessFault[],
  process: string,
  cause?: ProcessFault['cause'],
): boolean {
  return faults.some(one => one.process === process && (cause === undefined || one.cause === cause))
}

function withFaults(
  { generation, faults }: StoredMitigation,
  more: readonly ProcessFault[],
): StoredMitigation {
  const added = more.flatMap(({ process, cause }) =>
    includesFault(faults, process, cause) ? [] : { process, cause },
  )
  return { generation, faults: [...faults, ...added].slice(0, FAULTS_MAX) }
}
