import type { ProcessReport } from '../../actors/vocabulary/report.ts'
import type { Revision } from '../../actors/vocabulary/revision.ts'
import type { Now } from './group-input.ts'
import type { ProgramStatus } from './group-service.ts'
import { clipReason, RECONNECT_MS } from './round.ts'

/** A disconnected process is reported as gone after this time. Most restarts are faster. */
export const GONE_AFTER_MS = 3_000
/** A gone process that is not expected is forgotten after this time, so that a retired process blocks no rollout. */
export const FORGET_PROCESS_AFTER_MS = 3_600_000
/** This many consecutive instances that disconnect before acknowledging count as a rejection by the process. */
export const STARTUP_EXITS_MAX = 3
/** Maximum number of missing processes to remember. The most recent are retained. */
const MISSING_PROCESSES_MAX = 64

/** A connected instance. */
export interface ConnectedInstance extends Instance {
  /** The revision that it last acknowledged. */
  readonly revision: Revision | null
  readonly state: 'running' | 'refused'
  /** Wall-clock milliseconds. */
  readonly sinceMs: number
  /** The reason for its rejection. */
  readonly said?: string | undefined
  /** Its self-reported status. */
  readonly status?: ProgramStatus | undefined
  /** When it connected, in monotonic milliseconds. */
  readonly cameMs: number
  /** The last activation that it responded to, or 0. */
  readonly answered: number
  /** The activation that it accepted while it was unhealthy. That acknowledgement counts once it is healthy. */
  readonly heldBack?: number | undefined
}

/**
 * A process with no connected instance, or with a rejection by an exited instance. The rejection remains until another
 * instance accepts the revision.
 */
export interface MissingProcess {
  readonly process: string
  /** The last connected instance. Empty if none ever connected. */
  readonly instance: string
  readonly revision: Revision | null
  /** `away`: it may reconnect shortly and is not reported as missing yet. */
  readonly state: 'away' | 'gone' | 'refused'
  readonly sinceMs: number
  readonly said?: string | undefined
  /** When it becomes `gone` or is forgotten, in monotonic milliseconds. */
  readonly dueMs: number
  /** Consecutive exits of instances that had not responded to any activation. */
  readonly unheardEnds: number
  readonly slow?: true
}

/** The status of the processes that read a group on this node. */
export interface ProcessTable {
  readonly here: ReadonlyMap<string, ConnectedInstance>
  readonly missed: ReadonlyMap<string, MissingProcess>
}

export const EMPTY_PROCESS_TABLE: ProcessTable = { here: new Map(), missed: new Map() }

interface Instance {
  readonly process: string
  readonly instance: string
  readonly slow?: true
}

/** Records that an instance connected or reconnected. */
export function withConnected(
  programs: ProcessTable,
  { process, instance, slow }: Instance,
  now: Now,
): ProcessTable {
  const key = keyOf({ process, instance })
  if (programs.here.has(key)) return programs
  const before = programs.missed.get(process)
  const revision = before?.instance === instance ? before.revision : null
  const since = { sinceMs: now.wallMs, cameMs: now.monotonicMs }
  const here = { process, instance, revision, state: 'running', ...since, answered: 0 } as const
  return { ...programs, here: new Map(programs.here).set(key, slow ? { ...here, slow } : here) }
}

/** Records an instance's response to the served generation. `refusal` is the reason if it rejected it. */
export function withResponse(
  programs: ProcessTable,
  one: Instance,
  served: { readonly revision: Revision; readonly activation: number },
  refusal: string | undefined,
  now: Now,
): ProcessTable {
  const before = programs.here.get(keyOf(one))
  if (before === undefined) return programs
  const state = refusal === undefined ? 'running' : 'refused'
  const answer: ConnectedInstance = {
    ...before,
    revision: refusal === undefined ? served.revision : before.revision,
    state,
    sinceMs: before.state === state ? before.sinceMs : now.wallMs,
    said: refusal,
    answered: served.activation,
    heldBack: undefined,
  }
  const here = new Map(programs.here).set(keyOf(one), answer)
  return { here, missed: refusal === undefined ? without(programs.missed, one.process) : programs.missed }
}

/** Records an instance's self-reported status. */
export function withStatus(programs: ProcessTable, one: Instance, status: ProgramStatus): ProcessTable {
  const before = programs.here.get(keyOf(one))
  if (before === undefined) return programs
  return { ...programs, here: new Map(programs.here).set(keyOf(one), { ...before, status }) }
}

/** Records an acknowledgement of an unhealthy instance. */
export function withHeldBack(
  programs: ProcessTable,
  one: ConnectedInstance,
  activation: number,
): ProcessTable {
  return { ...programs, here: new Map(programs.here).set(keyOf(one), { ...one, heldBack: activation }) }
}

/** Returns the reason of each process that has an unhealthy instance, by name. */
export function unhealthyProcesses({ here }: ProcessTable): ReadonlyMap<string, string> {
  const reasons = new Map<string, string>()
  for (const { process, status } of here.values())
    if (status?.unhealthy !== undefined) reasons.set(process, status.unhealthy)
  return reasons
}

/** Returns the last message or output of a missing process. */
export function lastOutputOf({ missed }: ProcessTable, process: string): string | undefined {
  return missed.get(process)?.said
}

/** Returns the self-reported message of a connected process, or else the last output of a missing one. */
export function lastMessageOf(programs: ProcessTable, process: string): string | undefined {
  const instances = [...programs.here.values()].filter(one => one.process === process)
  if (instances.length === 0) return lastOutputOf(programs, process)
  return instances.find(({ status }) => status?.said !== undefined)?.status?.said
}

/** Records that an instance sent `bye`. Its rejection remains. Otherwise the process is not considered missing. */
export function withCleanExit(programs: ProcessTable, one: Instance, now: Now): ProcessTable {
  const left = programs.here.get(keyOf(one))
  if (left === undefined) return programs
  const here = without(programs.here, keyOf(one))
  if (left.state === 'refused') return { here, missed: withMissed(programs.missed, refusedBy(left, now)) }
  const keepsEntry = hasInstance(here, one.process) || programs.missed.get(one.process)?.state === 'refused'
  return { here, missed: keepsEntry ? programs.missed : without(programs.missed, one.process) }
}

/**
 * Records a disconnect without `bye`. The process is not missing while other instances run, because a pool terminates
 * its workers in this way.
 */
export function withDisconnected(programs: ProcessTable, one: Instance, now: Now): ProcessTable {
  const left = programs.here.get(keyOf(one))
  if (left === undefined) return programs
  const here = without(programs.here, keyOf(one))
  if (left.state === 'refused') return { here, missed: withMissed(programs.missed, refusedBy(left, now)) }
  if (hasInstance(here, one.process)) return { ...programs, here }
  const before = programs.missed.get(one.process)
  const unheardEnds = left.answered > 0 ? 0 : (before?.unheardEnds ?? 0) + 1
  const { process, instance, revision, status, slow } = left
  const message = (status?.state === 'failed' ? status.said : undefined) ?? status?.unhealthy ?? before?.said
  const known = {
    process,
    instance,
    revision,
    said: message,
    unheardEnds,
    sinceMs: now.wallMs,
    ...(slow && { slow }),
  }
  if (before?.state === 'refused' || unheardEnds >= STARTUP_EXITS_MAX) {
    const reason = message ?? `exited at startup ${unheardEnds} times in a row`
    const dueMs = now.monotonicMs + FORGET_PROCESS_AFTER_MS
    const sinceMs = before?.state === 'refused' ? before.sinceMs : now.wallMs
    return {
      here,
      missed: withMissed(programs.missed, { ...known, state: 'refused', said: reason, dueMs, sinceMs }),
    }
  }
  const dueMs = now.monotonicMs + GONE_AFTER_MS
  return { here, missed: withMissed(programs.missed, { ...known, state: 'away', dueMs }) }
}

/** Clears earlier responses and rejections, which do not apply to a newly served generation. */
export function withActivation(programs: ProcessTable, now: Now): ProcessTable {
  const here = [...programs.here].map(([key, one]) => {
    const asked = { ...one, answered: 0 }
    return [
      key,
      one.state === 'refused' ? { ...asked, ...NOT_REJECTED, sinceMs: now.wallMs } : asked,
    ] as const
  })
  const missed = [...programs.missed].map(([process, one]) => {
    const asked = { ...one, unheardEnds: 0 }
    return [process, one.state === 'refused' ? ({ ...asked, state: 'gone' } as const) : asked] as const
  })
  return { here: new Map(here), missed: new Map(missed) }
}

const NOT_REJECTED = { state: 'running', said: undefined } as const

/**
 * Advances timers. An expected process is missing even if it never connected. Other missing processes are eventually
 * forgotten.
 */
export function withTime(programs: ProcessTable, expected: readonly string[], now: Now): ProcessTable {
  if (expected.length === 0 && programs.missed.size === 0) return programs
  const names = new Set(expected)
  const missed = new Map<string, MissingProcess>()
  let isSame = true
  for (const [process, one] of programs.missed) {
    const next = advanceMissing(one, names.has(process), now)
    if (next !== undefined) missed.set(process, next)
    isSame &&= next === one
  }
  for (const process of names) {
    if (missed.has(process) || hasInstance(programs.here, process)) continue
    isSame = false
    const never = { instance: '', revision: null, sinceMs: now.wallMs, unheardEnds: 0 }
    missed.set(process, { process, ...never, state: 'gone', dueMs: Infinity })
  }
  return isSame ? programs : { ...programs, missed }
}

function advanceMissing(one: MissingProcess, isExpected: boolean, now: Now): MissingProcess | undefined {
  // It never connected and is no longer expected.
  if (one.instance === '' && !isExpected) return undefined
  const forgottenMs = isExpected ? Infinity : now.monotonicMs + FORGET_PROCESS_AFTER_MS
  if (one.state === 'away')
    return one.dueMs > now.monotonicMs ? one : { ...one, state: 'gone', dueMs: forgottenMs }
  if (isExpected) return one.dueMs === Infinity ? one : { ...one, dueMs: Infinity }
  if (one.dueMs === Infinity) return { ...one, dueMs: forgottenMs }
  return one.dueMs > now.monotonicMs ? one : undefined
}

/** Returns the next timer deadline, in monotonic milliseconds. */
export function processesDueAtMs({ missed }: ProcessTable): number {
  return Math.min(Infinity, ...[...missed.values()].map(({ dueMs }) => dueMs))
}

/** Returns the name and reason of a process that rejects the served generation, if any. */
export function rejectionReason({ here, missed }: ProcessTable): string | undefined {
  for (const programs of [here, missed])
    for (const one of programs.values())
      if (one.state === 'refused') return clipReason(`${one.process}: ${one.said ?? 'rejected'}`)
  return undefined
}

/** Whether a process that missed this revision is listed as running, although it has yet to acknowledge. */
export function awaitsReturningProcess({ here, missed }: ProcessTable, revision: Revision): boolean {
  return [...missed.values()].some(
    one => one.revision !== revision && (one.state === 'away' || hasInstance(here, one.process)),
  )
}

/** Whether another instance of the process has accepted this activation. */
export function isRunByAnother({ here }: ProcessTable, one: Instance, activation: number): boolean {
  return [...here.values()].some(
    other =>
      other.process === one.process &&
      other.instance !== one.instance &&
      other.state !== 'refused' &&
      other.answered === activation,
  )
}

/** Whether an instance of the process is connected. */
export function hasInstance(here: ProcessTable['here'], process: string): boolean {
  return [...here.values()].some(one => one.process === process)
}

/** Lists each connected instance and each missing process, unhealthy ones first. */
export function listProcesses({ here, missed }: ProcessTable): readonly ProcessReport[] {
  const absent = [...missed.values()].filter(
    ({ state, process }) => state === 'refused' || !hasInstance(here, process),
  )
  const listed = [...absent, ...here.values()].map(reportOf)
  return listed.toSorted((one, other) => rankOf(one) - rankOf(other))
}

const RANK = { refused: 0, gone: 1, stale: 2, unhealthy: 3, running: 4 } as const

function rankOf({ state, unhealthy }: ProcessReport): number {
  return RANK[state === 'running' && unhealthy ? 'unhealthy' : state]
}

/** An `away` process is still reported as running. */
function reportOf(one: ConnectedInstance | MissingProcess): ProcessReport {
  const { process, instance, revision, sinceMs } = one
  const status = 'status' in one ? one.status : undefined
  const message = one.said ?? status?.unhealthy ?? status?.said
  const health = status?.unhealthy !== undefined && ({ unhealthy: true } as const)
  const drift = status?.drifted && { drifted: status.drifted }
  const report = {
    process,
    instance,
    revision,
    state: stateOf(one),
    sinceMs: Math.trunc(sinceMs),
    ...health,
    ...drift,
    ...(one.slow && { slow: one.slow }),
  }
  return message === undefined ? report : { ...report, said: message }
}

function stateOf(one: ConnectedInstance | MissingProcess): ProcessReport['state'] {
  if (one.state === 'away') return 'running'
  const isStale = one.state === 'running' && one.status?.state === 'stale'
  return isStale ? 'stale' : one.state
}

function refusedBy(
  { process, instance, revision, sinceMs, said: message, slow }: ConnectedInstance,
  now: Now,
): MissingProcess {
  const dueMs = now.monotonicMs + FORGET_PROCESS_AFTER_MS
  const known = { process, instance, revision, sinceMs, said: message, ...(slow && { slow }) }
  return { ...known, state: 'refused', dueMs, unheardEnds: 0 }
}

function withMissed(missed: ProcessTable['missed'], one: MissingProcess): ProcessTable['missed'] {
  const next = new Map(without(missed, one.process)).set(one.process, one)
  return next.size <= MISSING_PROCESSES_MAX ? next : new Map([...next].slice(-MISSING_PROCESSES_MAX))
}

function without<T>(map: ReadonlyMap<string, T>, key: string): ReadonlyMap<string, T> {
  if (!map.has(key)) return map
  const rest = new Map(map)
  rest.delete(key)
  return rest
}

function keyOf({ process, instance }: Instance): string {
  return `${process}\0${instance}`
}

/** Returns one entry per process, unhealthy ones first, to persist across agent restarts. */
export function processesToPersist(programs: ProcessTable): readonly ProcessReport[] {
  const byName = new Map<string, ProcessReport>()
  for (const one of listProcesses(programs)) if (!byName.has(one.process)) byName.set(one.process, one)
  return [...byName.values()].slice(0, MISSING_PROCESSES_MAX)
}

/**
 * Restores the processes that were persisted before an agent restart. Processes outlive the agent, so each retains its
 * state until it has had time to reconnect.
 */
export function restoreProcesses(known: readonly ProcessReport[], now: Now): ProcessTable {
  const missed = known.map(
    ({ process, instance, revision, state, sinceMs, said: message, slow }): MissingProcess => {
      const isMissed = state === 'gone' || state === 'refused'
      const forgottenMs = Math.max(0, sinceMs + FORGET_PROCESS_AFTER_MS - now.wallMs)
      const dueMs =
        now.monotonicMs + (isMissed ? Math.min(forgottenMs, FORGET_PROCESS_AFTER_MS) : RECONNECT_MS)
      const program = { process, instance, revision, sinceMs, said: message, dueMs, unheardEnds: 0 }
      return { ...program, state: isMissed ? state : 'away', ...(slow && { slow }) }
    },
  )
  return { here: new Map(), missed: new Map(missed.map(one => [one.process, one])) }
}

/** Whether the same processes are connected and missing, in the same states. Their revisions may differ. */
export function haveSameStates(one: ProcessTable, other: ProcessTable): boolean {
  if (one === other) return true
  if (one.missed !== other.missed || one.here.size !== other.here.size) return false
  for (const [key, program] of one.here) {
    const same = other.here.get(key)
    if (same?.state !== program.state || same.status !== program.status) return false
  }
  return true
}

/**
 * Whether the record has the current process names and states. Ignores their revisions, which change with every
 * rollout.
 */
export function isPersisted(programs: ProcessTable, known: readonly ProcessReport[]): boolean {
  return namesAndStates(processesToPersist(programs)) === namesAndStates(known)
}

function namesAndStates(programs: readonly ProcessReport[]): string {
  return programs
    .map(({ process, state }) => `${process}\0${state}`)
    .toSorted()
    .join('\0')
}
