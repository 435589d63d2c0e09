import type { LoadMode, ProcessReport } from '../../actors/domain/report.ts'
import type { Revision } from '../../actors/domain/revision.ts'
import type { ProcessOutcome } from '../../actors/domain/process-outcome.ts'
import type { Now } from './group-input.ts'
import type { ProgramStatus } from './group-service.ts'
import { clipReason, RECONNECT_MS } from './ack-round.ts'

/** A disconnected process is reported as gone after this time. Most restarts are faster. */
export const GONE_AFTER_MS = 3_000
/** A gone process that is not expected is forgotten after this time, so that a retired process blocks no rollout. */
export const FORGET_PROCESS_AFTER_MS = 3_600_000
/** This many consecutive instances that disconnect before acknowledging count as a rejection by the process. */
export const STARTUP_EXITS_MAX = 3
/** Maximum number of missing processes to remember. The most recent are retained. */
const MISSING_PROCESSES_MAX = 64

interface Silence {
  /** It has not answered the poll that precedes a mitigation. */
  readonly isPolled?: boolean
  /** It missed the deadline of a round, and has acknowledged nothing since. */
  readonly isOverdue?: boolean
}

/** A connected instance. */
export interface ConnectedInstance extends Instance, Silence {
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
  readonly connectedAtMs: number
  /** The last activation that it responded to, or 0. */
  readonly answered: number
  /** The activation that it accepted while it was unhealthy. That acknowledgement counts once it is healthy. */
  readonly heldBack?: number | undefined
  /** When it counts as hung unless it has acknowledged any values. `first-acks.ts` maintains both fields. */
  readonly firstAckDueMs?: number | undefined
  readonly isHungAtStart?: boolean
  /** From its last successful acknowledgement. */
  readonly restartRequired?: readonly string[] | undefined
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
  readonly exitsWithoutAck: number
  /** Applies again if the same instance reconnects. */
  readonly restartRequired?: readonly string[] | undefined
  readonly slow?: true
  readonly restartsOnChange?: true
  readonly wrapper?: true
  readonly loads?: LoadMode
  readonly withoutCommand?: true
  readonly unprobed?: true
}

/** The status of the processes that read a group on this node. */
export interface ProcessTable {
  readonly connected: ReadonlyMap<string, ConnectedInstance>
  readonly missed: ReadonlyMap<string, MissingProcess>
}

export const EMPTY_PROCESS_TABLE: ProcessTable = { connected: new Map(), missed: new Map() }

interface Instance {
  readonly process: string
  readonly instance: string
  readonly slow?: true
  readonly restartsOnChange?: true
  readonly wrapper?: true
  readonly loads?: LoadMode
  readonly withoutCommand?: true
  readonly unprobed?: true
}

/** How a process applies a revision, from its `hello`. */
type Traits = Pick<
  Instance,
  'slow' | 'restartsOnChange' | 'wrapper' | 'loads' | 'withoutCommand' | 'unprobed'
>

function traitsOf({ slow, restartsOnChange, wrapper, loads, withoutCommand, unprobed }: Traits): Traits {
  return {
    ...(slow && { slow }),
    ...(restartsOnChange && { restartsOnChange }),
    ...(wrapper && { wrapper }),
    ...(loads && { loads }),
    ...(withoutCommand && { withoutCommand }),
    ...(unprobed && { unprobed }),
  }
}

/** Records that an instance connected or reconnected. */
export function withConnected(table: ProcessTable, one: Instance, now: Now): ProcessTable {
  const { process, instance } = one
  const key = keyOf({ process, instance })
  if (table.connected.has(key)) return table
  const before = table.missed.get(process)
  const { revision = null, restartRequired } = before?.instance === instance ? before : {}
  const since = { sinceMs: now.wallMs, connectedAtMs: now.monotonicMs }
  const connected = {
    process,
    instance,
    revision,
    restartRequired,
    state: 'running',
    ...since,
    answered: 0,
  } as const
  return { ...table, connected: new Map(table.connected).set(key, { ...connected, ...traitsOf(one) }) }
}

/** Records an instance's response to the served generation. `refusal` is the reason if it rejected it. */
export function withResponse(
  table: ProcessTable,
  one: Instance,
  served: { readonly revision: Revision; readonly activation: number },
  refusal: string | undefined,
  now: Now,
): ProcessTable {
  const before = table.connected.get(keyOf(one))
  if (before === undefined) return table
  const state = refusal === undefined ? 'running' : 'refused'
  const answer: ConnectedInstance = {
    ...before,
    revision: refusal === undefined ? served.revision : before.revision,
    state,
    sinceMs: before.state === state ? before.sinceMs : now.wallMs,
    said: refusal,
    answered: served.activation,
    heldBack: undefined,
    isOverdue: false,
  }
  const connected = new Map(table.connected).set(keyOf(one), answer)
  return { connected, missed: refusal === undefined ? without(table.missed, one.process) : table.missed }
}

/** Records an instance's self-reported status. */
export function withStatus(table: ProcessTable, one: Instance, status: ProgramStatus): ProcessTable {
  const before = table.connected.get(keyOf(one))
  if (before === undefined) return table
  return { ...table, connected: new Map(table.connected).set(keyOf(one), { ...before, status }) }
}

export function withSilence(table: ProcessTable, keys: readonly string[], silence: Silence): ProcessTable {
  if (keys.length === 0) return table
  const connected = new Map(table.connected)
  for (const key of keys) {
    const before = connected.get(key)
    if (before !== undefined) connected.set(key, { ...before, ...silence })
  }
  return { ...table, connected }
}

/** Replaces the keys that an instance will use only after a restart. */
export function withRestartKeys(
  table: ProcessTable,
  one: Instance,
  restartRequired: readonly string[] | undefined,
): ProcessTable {
  const before = table.connected.get(keyOf(one))
  if (before === undefined || before.restartRequired?.join('\n') === restartRequired?.join('\n')) return table
  return { ...table, connected: new Map(table.connected).set(keyOf(one), { ...before, restartRequired }) }
}

/** Records an acknowledgement of an unhealthy instance. */
export function withDeferredAck(
  table: ProcessTable,
  one: ConnectedInstance,
  activation: number,
): ProcessTable {
  return { ...table, connected: new Map(table.connected).set(keyOf(one), { ...one, heldBack: activation }) }
}

/** Returns the reason of each process that has an unhealthy instance, by name. */
export function unhealthyProcesses({ connected }: ProcessTable): ReadonlyMap<string, string> {
  const reasons = new Map<string, string>()
  for (const { process, status } of connected.values())
    if (status?.unhealthy !== undefined) reasons.set(process, status.unhealthy)
  return reasons
}

/** Returns the names of the processes whose instances are all blocked. */
export function blockedProcesses({ connected }: ProcessTable): ReadonlySet<string> {
  const names = new Set<string>()
  for (const { process, status } of connected.values()) if (status?.blocked) names.add(process)
  if (names.size > 0)
    for (const { process, status } of connected.values()) if (!status?.blocked) names.delete(process)
  return names
}

/** Returns the last message or output of a missing process. */
export function lastOutputOf({ missed }: ProcessTable, process: string): string | undefined {
  return missed.get(process)?.said
}

/** Returns the self-reported message of a connected process, or else the last output of a missing one. */
export function lastMessageOf(table: ProcessTable, process: string): string | undefined {
  const instances = [...table.connected.values()].filter(one => one.process === process)
  if (instances.length === 0) return lastOutputOf(table, process)
  return instances.find(({ status }) => status?.said !== undefined)?.status?.said
}

/** Records that an instance sent `bye`. Its rejection remains. Otherwise the process is not considered missing. */
export function withCleanExit(table: ProcessTable, one: Instance, now: Now): ProcessTable {
  const left = table.connected.get(keyOf(one))
  if (left === undefined) return table
  const connected = without(table.connected, keyOf(one))
  if (left.state === 'refused')
    return { connected, missed: withMissed(table.missed, toRejectedProcess(left, now)) }
  const keepsEntry = hasInstance(connected, one.process) || table.missed.get(one.process)?.state === 'refused'
  return { connected, missed: keepsEntry ? table.missed : without(table.missed, one.process) }
}

/**
 * Records a disconnect without `bye`. The process is not missing while other instances run, because a pool terminates
 * its workers in this way.
 */
export function withDisconnected(
  table: ProcessTable,
  one: Instance,
  now: Now,
  isBehind = false,
): ProcessTable {
  const left = table.connected.get(keyOf(one))
  if (left === undefined) return table
  const connected = without(table.connected, keyOf(one))
  if (left.state === 'refused')
    return { connected, missed: withMissed(table.missed, toRejectedProcess(left, now)) }
  if (hasInstance(connected, one.process)) return { ...table, connected }
  const before = table.missed.get(one.process)
  const exitsWithoutAck = left.answered > 0 ? 0 : (before?.exitsWithoutAck ?? 0) + Number(!isBehind)
  const { process, instance, revision, status } = left
  const message = (status?.state === 'failed' ? status.said : undefined) ?? status?.unhealthy ?? before?.said
  const known = {
    process,
    instance,
    revision,
    said: message,
    exitsWithoutAck,
    restartRequired: left.restartRequired,
    sinceMs: now.wallMs,
    ...traitsOf(left),
  }
  if (before?.state === 'refused' || exitsWithoutAck >= STARTUP_EXITS_MAX) {
    const reason = message ?? `exited at startup ${exitsWithoutAck} times in a row`
    const dueMs = now.monotonicMs + FORGET_PROCESS_AFTER_MS
    const sinceMs = before?.state === 'refused' ? before.sinceMs : now.wallMs
    return {
      connected,
      missed: withMissed(table.missed, { ...known, state: 'refused', said: reason, dueMs, sinceMs }),
    }
  }
  const dueMs = now.monotonicMs + GONE_AFTER_MS
  return { connected, missed: withMissed(table.missed, { ...known, state: 'away', dueMs }) }
}

/** Clears earlier responses and rejections, which do not apply to a newly served generation. */
export function withActivation(table: ProcessTable, now: Now): ProcessTable {
  const connected = [...table.connected].map(([key, one]) => {
    const status = one.status?.paused ? { ...one.status, paused: undefined } : one.status
    const asked = { ...one, status, answered: 0 }
    return [
      key,
      one.state === 'refused' ? { ...asked, ...NOT_REJECTED, sinceMs: now.wallMs } : asked,
    ] as const
  })
  const missed = [...table.missed].map(([process, one]) => {
    const asked = { ...one, exitsWithoutAck: 0 }
    return [process, one.state === 'refused' ? ({ ...asked, state: 'gone' } as const) : asked] as const
  })
  return { connected: new Map(connected), missed: new Map(missed) }
}

const NOT_REJECTED = { state: 'running', said: undefined } as const

/**
 * Advances timers. An expected process is missing even if it never connected. Other missing processes are eventually
 * forgotten.
 */
export function withTime(table: ProcessTable, expected: readonly string[], now: Now): ProcessTable {
  if (expected.length === 0 && table.missed.size === 0) return table
  const names = new Set(expected)
  const missed = new Map<string, MissingProcess>()
  let isSame = true
  for (const [process, one] of table.missed) {
    const next = advanceMissing(one, names.has(process), now)
    if (next !== undefined) missed.set(process, next)
    isSame &&= next === one
  }
  for (const process of names) {
    if (missed.has(process) || hasInstance(table.connected, process)) continue
    isSame = false
    const never = { instance: '', revision: null, sinceMs: now.wallMs, exitsWithoutAck: 0 }
    missed.set(process, { process, ...never, state: 'gone', dueMs: Infinity })
  }
  return isSame ? table : { ...table, missed }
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

/**
 * Returns the name and reason of a process that rejects the served generation, if any.
 * @param mayExit whether the exits of a process at its startup are no rejection.
 */
export function rejectionReason(
  table: ProcessTable,
  mayExit?: (process: string) => boolean,
): string | undefined {
  const [first] = rejectingInstances(table, mayExit)
  return first && clipReason(`${first.process}: ${first.said ?? 'rejected'}`)
}

/** Returns the responses to the served revision. `mayExit` is as in `rejectionReason`. */
export function servedOutcomes(
  table: ProcessTable,
  revision: Revision,
  mayExit: (process: string) => boolean,
): readonly ProcessOutcome[] {
  const accepting = [...table.connected.values()].filter(one => one.revision === revision)
  return [
    ...rejectingInstances(table, mayExit).map(({ process }) => ({ process, code: 'rejected' as const })),
    ...accepting.map(({ process }) => ({ process, code: 'accepted' as const })),
  ]
}

function rejectingInstances(
  { connected, missed }: ProcessTable,
  mayExit?: (process: string) => boolean,
): readonly (ConnectedInstance | MissingProcess)[] {
  const rejecting = []
  for (const table of [connected, missed])
    for (const one of table.values()) {
      if (one.state !== 'refused') continue
      const isExcused = 'exitsWithoutAck' in one && one.exitsWithoutAck > 0 && mayExit?.(one.process) === true
      if (!isExcused) rejecting.push(one)
    }
  return rejecting
}

/** Whether a process that missed this revision is listed as running, although it has yet to acknowledge. */
export function awaitsReturningProcess({ connected, missed }: ProcessTable, revision: Revision): boolean {
  return [...missed.values()].some(
    one => one.revision !== revision && (one.state === 'away' || hasInstance(connected, one.process)),
  )
}

/** Whether another instance of the process has accepted this activation. */
export function isRunByAnother({ connected }: ProcessTable, one: Instance, activation: number): boolean {
  return [...connected.values()].some(
    other =>
      other.process === one.process &&
      other.instance !== one.instance &&
      other.state !== 'refused' &&
      other.answered === activation,
  )
}

/** Whether an instance of the process is connected. */
export function hasInstance(connected: ProcessTable['connected'], process: string): boolean {
  return [...connected.values()].some(one => one.process === process)
}

/** Lists each connected instance and each missing process, unhealthy ones first. */
export function listProcesses({ connected, missed }: ProcessTable): readonly ProcessReport[] {
  const absent = [...missed.values()].filter(
    ({ state, process }) => state === 'refused' || !hasInstance(connected, process),
  )
  const listed = [...absent, ...connected.values()].map(reportOf)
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
    state: reportedStateOf(one),
    sinceMs: Math.trunc(sinceMs),
    ...health,
    ...drift,
    ...(status?.canary && { canary: status.canary }),
    ...(status?.idle && { idle: status.idle }),
    ...(status?.unchanged && { unchanged: status.unchanged }),
    ...(status?.paused && { paused: status.paused }),
    ...(status?.withoutAdmission && { withoutAdmission: status.withoutAdmission }),
    ...(status?.unusedConfigMaps && { unusedConfigMaps: status.unusedConfigMaps }),
    ...(status?.otherSecrets && { otherSecrets: status.otherSecrets }),
    ...(one.state !== 'gone' && one.restartRequired && { restartRequired: one.restartRequired }),
    ...traitsOf(one),
  }
  return message === undefined ? report : { ...report, said: message }
}

function reportedStateOf(one: ConnectedInstance | MissingProcess): ProcessReport['state'] {
  if (one.state === 'away') return 'running'
  const isStale = one.state === 'running' && one.status?.state === 'stale'
  return isStale ? 'stale' : one.state
}

function toRejectedProcess(
  { process, instance, revision, sinceMs, said: message, ...rest }: ConnectedInstance,
  now: Now,
): MissingProcess {
  const dueMs = now.monotonicMs + FORGET_PROCESS_AFTER_MS
  const known = { process, instance, revision, sinceMs, said: message, ...traitsOf(rest) }
  return { ...known, state: 'refused', dueMs, exitsWithoutAck: 0 }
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
export function processesToPersist(table: ProcessTable): readonly ProcessReport[] {
  const byName = new Map<string, ProcessReport>()
  for (const one of listProcesses(table)) if (!byName.has(one.process)) byName.set(one.process, one)
  return [...byName.values()].slice(0, MISSING_PROCESSES_MAX)
}

/**
 * Restores the processes that were persisted before an agent restart. Processes outlive the agent, so each retains its
 * state until it has had time to reconnect.
 */
export function restoreProcesses(known: readonly ProcessReport[], now: Now): ProcessTable {
  const missed = known.map(
    ({ process, instance, revision, state, sinceMs, said: message, ...rest }): MissingProcess => {
      const isMissed = state === 'gone' || state === 'refused'
      const forgottenMs = Math.max(0, sinceMs + FORGET_PROCESS_AFTER_MS - now.wallMs)
      const dueMs =
        now.monotonicMs + (isMissed ? Math.min(forgottenMs, FORGET_PROCESS_AFTER_MS) : RECONNECT_MS)
      const exitsWithoutAck = state === 'refused' && revision === null ? STARTUP_EXITS_MAX : 0
      const program = { process, instance, revision, sinceMs, said: message, dueMs, exitsWithoutAck }
      const restart = !isMissed && { restartRequired: rest.restartRequired }
      return { ...program, ...restart, state: isMissed ? state : 'away', ...traitsOf(rest) }
    },
  )
  return { connected: new Map(), missed: new Map(missed.map(one => [one.process, one])) }
}

/** Whether the same processes are connected and missing, in the same states. Their revisions may differ. */
export function haveSameStates(one: ProcessTable, other: ProcessTable): boolean {
  if (one === other) return true
  if (one.missed !== other.missed || one.connected.size !== other.connected.size) return false
  for (const [key, program] of one.connected) {
    const same = other.connected.get(key)
    if (same?.state !== program.state || same.status !== program.status) return false
    if (same.restartRequired !== program.restartRequired) return false
  }
  return true
}

/**
 * Whether the record has the current process names, states and restart keys. Ignores their revisions, which change
 * with every rollout.
 */
export function isPersisted(table: ProcessTable, known: readonly ProcessReport[]): boolean {
  return namesAndStates(processesToPersist(table)) === namesAndStates(known)
}

function namesAndStates(table: readonly ProcessReport[]): string {
  return table
    .map(({ process, state, restartRequired = [] }) => [process, state, ...restartRequired].join('\0'))
    .toSorted()
    .join('\0')
}
