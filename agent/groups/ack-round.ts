import { clipText } from '../../runtime/network/links/clip-text.ts'
import type { ProcessOutcome } from '../../actors/domain/process-outcome.ts'

/**
 * One round of collecting acknowledgements. It ends when every instance has acknowledged, one rejects, or the deadline
 * passes. If an instance disconnects without `bye`, the next instance of its process inherits the pending
 * acknowledgement. If none connects, the revision is rejected only when no instance of that process accepted it.
 */
export interface AckRound {
  /** Processes that became unhealthy on a mitigation. An old crash loop does not excuse them from this round. */
  readonly newlyUnhealthy?: readonly string[]
  readonly activation: number
  /** Monotonic milliseconds. */
  readonly deadlineMs: number
  /** The process of each instance that has yet to acknowledge, by instance key. */
  readonly pending: ReadonlyMap<string, string>
  /** The value of `pending` when the round opened. */
  readonly initial: ReadonlyMap<string, string>
  /** Instances that acknowledged. They need not do so again after a reconnect. */
  readonly settled: ReadonlySet<string>
  /** Processes with at least one instance that acknowledged. */
  readonly acceptedBy: ReadonlySet<string>
  /** The number of pending acknowledgements left by disconnected instances, by process. */
  readonly orphaned: ReadonlyMap<string, number>
  /** Disconnected processes that may reconnect shortly. The round cannot succeed while any remain. */
  readonly absences: readonly Absence[]
  /** The instances that restart for this activation, by key. See `restart-turns.ts`. */
  readonly restarts: ReadonlyMap<string, Restart>
  readonly result: RoundResult | null
  /** The rejection that ended the round and the responses after it, by instance key. See `failed-round.ts`. */
  readonly answers: ReadonlyMap<string, ProcessOutcome>
  /** The round has already reported a failure. Later responses can only clear it. */
  readonly isLate: boolean
}

export interface Restart {
  readonly process: string
  readonly is: 'waiting' | 'leaving' | 'replaced'
}

export type RoundResult =
  | { readonly ok: true }
  | { readonly ok: false; readonly reason: string; readonly timeouts?: readonly ProcessOutcome[] }

/** Maximum length of a stored and reported reason, including the process name. It is below the link's limit. */
const STORED_REASON_LENGTH_MAX = 1000
/** Maximum number of processes that a reason names. */
const NAMED_MAX = 5

/**
 * `inherited` counts the instances of each process that were notified before an agent restart. The round waits for
 * them until the deadline. Their absence is not a rejection, because they were not notified again.
 */
export function openRound(
  activation: number,
  deadlineMs: number,
  instances: Iterable<readonly [key: string, process: string]>,
  inherited: ReadonlyMap<string, number> = new Map(),
  absences: readonly Absence[] = [],
): AckRound {
  const pending = new Map(instances)
  let missing = inherited
  for (const process of pending.values()) missing = withCount(missing, process, -1)
  const expected = [...missing].flatMap(([process, count]) =>
    Array.from({ length: count }, () => ({ process, untilMs: deadlineMs })),
  )
  // An instance that has just disconnected is one of those. Its return ends only one absence.
  const others = expected.reduce((rest, { process }) => withoutAbsence(rest, process), absences)
  return finished({
    activation,
    deadlineMs,
    pending,
    initial: pending,
    settled: new Set(),
    acceptedBy: new Set(),
    orphaned: new Map(),
    restarts: new Map(),
    answers: new Map(),
    absences: [...others, ...expected],
    result: null,
    isLate: false,
  })
}

/**
 * Reopens a round after a rejection or timeout. A process may still acknowledge for as long as the generation is
 * served, for example minutes later after an update or a database outage.
 */
export function reopenRound(round: AckRound): AckRound {
  return { ...round, deadlineMs: Infinity, absences: [], answers: new Map(), result: null, isLate: true }
}

/**
 * Adds an instance that connects during the round. It must acknowledge, and may replace a crashed instance of its
 * process. An instance that already acknowledged replaces no other, and need not repeat that if it still `holds` the
 * activation.
 */
export function withInstanceJoined(round: AckRound, key: string, process: string, holds: boolean): AckRound {
  if (round.result !== null || round.pending.has(key)) return round
  const hasAnswered = round.settled.has(key)
  if (hasAnswered && holds) return round
  const pending = new Map(round.pending).set(key, process)
  if (hasAnswered) return { ...round, pending }
  const absences = withoutAbsence(round.absences, process)
  if (round.orphaned.has(process))
    return { ...round, pending, absences, orphaned: withCount(round.orphaned, process, -1) }
  // A new instance need not acknowledge for an earlier rejection to be cleared.
  return round.isLate ? round : { ...round, pending, absences }
}

/** Waives a crashed instance's pending acknowledgement, because its replacement does not take part in this round. */
export function withAckWaived(round: AckRound, process: string): AckRound {
  if (round.result !== null) return round
  const absences = withoutAbsence(round.absences, process)
  return finished({ ...round, absences, orphaned: withCount(round.orphaned, process, -1) })
}

/** Stops waiting for some instances, and for some processes to return. Returns the same object if nothing changes. */
export function withoutWaitingFor(
  round: AckRound,
  isInstance: (key: string) => boolean,
  isProcess: (process: string) => boolean,
): AckRound {
  if (round.result !== null || round.isLate) return round
  const pending = new Map([...round.pending].filter(([key]) => !isInstance(key)))
  const orphaned = new Map([...round.orphaned].filter(([process]) => !isProcess(process)))
  const absences = round.absences.filter(({ process }) => process === null || !isProcess(process))
  const isSame =
    pending.size === round.pending.size &&
    orphaned.size === round.orphaned.size &&
    absences.length === round.absences.length
  return isSame ? round : finished({ ...round, pending, orphaned, absences })
}

export function withInstanceResponse(round: AckRound, key: string, result: RoundResult): AckRound {
  const process = round.pending.get(key)
  if (process === undefined) return round
  const withAnswer = (): AckRound => ({
    ...round,
    answers: new Map(round.answers).set(key, { process, code: result.ok ? 'accepted' : 'rejected' }),
  })
  if (round.result !== null) return round.answers.has(key) ? round : withAnswer()
  if (!result.ok)
    return { ...withAnswer(), result: { ok: false, reason: clipReason(`${process}: ${result.reason}`) } }
  const settled = new Set(round.settled).add(key)
  const acceptedBy = new Set(round.acceptedBy).add(process)
  return finished({ ...round, pending: without(round.pending, key), settled, acceptedBy })
}

/**
 * Cancels the pending acknowledgement of an instance that sent `bye`. After a rejection, or in a restart, the next
 * instance of its process must acknowledge instead.
 */
export function withInstanceExited(round: AckRound, key: string, nowMs: number): AckRound {
  if (round.result !== null || !round.pending.has(key)) return round
  if (round.isLate || isInRestart(round, key)) return withInstanceDisconnected(round, key, nowMs)
  return finished({ ...round, pending: without(round.pending, key) })
}

/** Whether the pending instance has its turn, or is a replacement that has yet to prove the revision. */
function isInRestart({ restarts, pending, acceptedBy }: AckRound, key: string): boolean {
  if (restarts.has(key)) return restarts.get(key)?.is === 'leaving'
  return [...restarts.values()].some(
    ({ process, is }) => is === 'replaced' && process === pending.get(key) && !acceptedBy.has(process),
  )
}

/** Passes a disconnected instance's pending acknowledgement to its process, for as long as a restart may take. */
export function withInstanceDisconnected(round: AckRound, key: string, nowMs: number): AckRound {
  const process = round.pending.get(key)
  if (round.result !== null || process === undefined) return round
  const absences = round.isLate ? round.absences : withAbsence(round.absences, process, nowMs)
  return {
    ...round,
    absences,
    pending: without(round.pending, key),
    orphaned: withCount(round.orphaned, process, 1),
  }
}

/** Returns the next timer deadline, in monotonic milliseconds. */
export function dueAtMs(round: AckRound): number {
  if (round.result !== null) return Infinity
  return round.absences.reduce((soonestMs, { untilMs }) => Math.min(soonestMs, untilMs), round.deadlineMs)
}

/**
 * Advances time. A missed deadline is a rejection, whose reason names the silent processes and quotes their last
 * messages.
 */
export function advanceRound(
  before: AckRound,
  nowMs: number,
  lastOutput: (process: string) => string | undefined,
  unhealthy: ReadonlyMap<string, string> = new Map(),
): AckRound {
  if (nowMs < dueAtMs(before)) return before
  const isOver = nowMs >= before.deadlineMs
  const round = finished({ ...before, absences: isOver ? [] : unexpiredAbsences(before.absences, nowMs) })
  if (round.result !== null || !isOver) return round
  const silent = [...new Set(round.pending.values())].map(process =>
    unhealthy.has(process)
      ? `${process} did not become healthy in time: ${unhealthy.get(process)}`
      : [`${process} did not acknowledge in time`, lastOutput(process)].filter(Boolean).join(': '),
  )
  const gone = unresolvedProcesses(round).map(process => {
    const output = lastOutput(process)
    return output === undefined
      ? `${process} disconnected and did not reconnect in time`
      : `${process}: ${output}`
  })
  const all = [...silent, ...gone]
  const more = all.length > NAMED_MAX ? [`and ${all.length - NAMED_MAX} more`] : []
  return {
    ...round,
    result: {
      ok: false,
      reason: clipReason([...all.slice(0, NAMED_MAX), ...more].join('; ')),
      timeouts: timeoutsOf(round, unhealthy),
    },
  }
}

function timeoutsOf(round: AckRound, unhealthy: ReadonlyMap<string, string>): readonly ProcessOutcome[] {
  const silent = [...round.pending.values()].map((process): ProcessOutcome => ({
    process,
    code: unhealthy.has(process) ? 'unhealthy' : 'unacknowledged',
  }))
  const gone = unresolvedProcesses(round).map((process): ProcessOutcome => ({
    process,
    code: 'disconnected',
  }))
  return [...silent, ...gone]
}

function finished(round: AckRound): AckRound {
  const open = round.pending.size > 0 || unresolvedProcesses(round).length > 0 || round.absences.length > 0
  return open || round.result !== null ? round : { ...round, result: { ok: true } }
}

/**
 * Returns the processes that disconnected before acknowledging and have no other instance that accepted the revision.
 */
function unresolvedProcesses({ orphaned, acceptedBy, isLate }: AckRound): readonly string[] {
  // After a rejection the next instance decides, regardless of its siblings.
  return [...orphaned.keys()].filter(process => isLate || !acceptedBy.has(process))
}

function without(map: ReadonlyMap<string, string>, key: string): ReadonlyMap<string, string> {
  const rest = new Map(map)
  rest.delete(key)
  return rest
}

/** Adjusts the count for a name, and removes it at zero. */
export function withCount(
  counts: ReadonlyMap<string, number>,
  name: string,
  change: 1 | -1,
): ReadonlyMap<string, number> {
  const count = (counts.get(name) ?? 0) + change
  const next = new Map(counts)
  if (count > 0) next.set(name, count)
  else next.delete(name)
  return next
}

export function clipReason(reason: string): string {
  return clipText(reason, STORED_REASON_LENGTH_MAX)
}

/** A process that is expected to reconnect shortly and has had no chance to acknowledge a change. */
export interface Absence {
  /** Null right after the agent starts, because the disk does not record which processes were connected. */
  readonly process: string | null
  /** When the wait ends, in monotonic milliseconds. */
  readonly untilMs: number
}

/** The SDKs reconnect within 5 s. */
export const RECONNECT_MS = 6_000
/** `konor run` restarts a process within 8 s, unless it has crashed more than six times in a row. */
export const RESTART_MS = 12_000

/** Maximum number of absences per group. The newest are retained. */
const ABSENCES_MAX = 4_096

export function withAbsence(
  absences: readonly Absence[],
  process: string | null,
  nowMs: number,
): readonly Absence[] {
  const untilMs = nowMs + (process === null ? RECONNECT_MS : RESTART_MS)
  return [...unexpiredAbsences(absences, nowMs), { process, untilMs }].slice(-ABSENCES_MAX)
}

/** Removes one absence of the process, because an instance has connected. */
export function withoutAbsence(absences: readonly Absence[], process: string): readonly Absence[] {
  const index = absences.findIndex(absence => absence.process === process)
  return index < 0 ? absences : absences.toSpliced(index, 1)
}

export function unexpiredAbsences(absences: readonly Absence[], nowMs: number): readonly Absence[] {
  return absences.filter(({ untilMs }) => untilMs > nowMs)
}
