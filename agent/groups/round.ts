import { clipText } from '../../runtime/network/links/clip-text.ts'

/**
 * One round of asking processes: all that owe an answer, until the last has given it, one refuses, or time is up. An
 * instance that breaks off without `bye` leaves its debt to its process: the next instance of it takes the debt over.
 * When none comes, those decide that are there: the values are refused only when no instance of the process took them.
 */
export interface Round {
  readonly activation: number
  /** Monotonic milliseconds. */
  readonly deadlineMs: number
  /** Instances that owe, by key, with the process they belong to. */
  readonly owing: ReadonlyMap<string, string>
  /** Instances that answered ok: they owe nothing when they connect again. */
  readonly settled: ReadonlySet<string>
  /** Processes of which an instance answered ok. */
  readonly taken: ReadonlySet<string>
  /** How many debts of instances that were asked and broke off wait for a successor, by process. */
  readonly orphaned: ReadonlyMap<string, number>
  /** Processes that are away and may be back in a moment: until then it does not end well. */
  readonly away: readonly Absence[]
  readonly result: RoundResult | null
  /** It ended badly and was told so: what processes say now can only take that back. */
  readonly isLate: boolean
}

export type RoundResult = { readonly ok: true } | { readonly ok: false; readonly reason: string }

/** Longest reason that is stored and reported, with the name of its process; it is below the link's bound. */
const STORED_REASON_LENGTH_MAX = 1000
/** Processes that a reason names at most. */
const NAMED_MAX = 5

/**
 * `inherited`: how many instances of each process were asked before the agent was started again. They are waited for
 * until the deadline, and not blamed when they do not come: nobody has asked them since.
 */
export function openRound(
  activation: number,
  deadlineMs: number,
  instances: Iterable<readonly [key: string, process: string]>,
  inherited: ReadonlyMap<string, number> = new Map(),
  away: readonly Absence[] = [],
): Round {
  const owing = new Map(instances)
  let missing = inherited
  for (const process of owing.values()) missing = withCount(missing, process, -1)
  const expected = [...missing].flatMap(([process, count]) =>
    Array.from({ length: count }, () => ({ process, untilMs: deadlineMs })),
  )
  return finished({
    activation,
    deadlineMs,
    owing,
    settled: new Set(),
    taken: new Set(),
    orphaned: new Map(),
    away: [...away, ...expected],
    result: null,
    isLate: false,
  })
}

/**
 * After a refusal or a silence: a process that has not said ok goes on owing it for as long as the generation is
 * served. One that was being updated, or that missed a database, may still say ok minutes later.
 */
export function reopened(round: Round): Round {
  return { ...round, deadlineMs: Infinity, away: [], result: null, isLate: true }
}

/**
 * An instance comes (again) while the round is open: it owes, and may succeed a dead one of its process. One that has
 * answered for itself succeeds nobody, and owes nothing if it still holds what it answered for (`holds`).
 */
export function joined(round: Round, key: string, process: string, holds: boolean): Round {
  if (round.result !== null || round.owing.has(key)) return round
  const hasAnswered = round.settled.has(key)
  if (hasAnswered && holds) return round
  const owing = new Map(round.owing).set(key, process)
  if (hasAnswered) return { ...round, owing }
  const away = withReturned(round.away, process)
  if (round.orphaned.has(process))
    return { ...round, owing, away, orphaned: withCount(round.orphaned, process, -1) }
  // Its own word is not needed to take back what others said.
  return round.isLate ? round : { ...round, owing, away }
}

/** An instance of a dead one's process comes, but is not one that this round asks: the debt cannot be asked for. */
export function excused(round: Round, process: string): Round {
  if (round.result !== null) return round
  const away = withReturned(round.away, process)
  return finished({ ...round, away, orphaned: withCount(round.orphaned, process, -1) })
}

export function answered(round: Round, key: string, result: RoundResult): Round {
  const process = round.owing.get(key)
  if (round.result !== null || process === undefined) return round
  if (!result.ok) return { ...round, result: { ok: false, reason: bounded(`${process}: ${result.reason}`) } }
  const settled = new Set(round.settled).add(key)
  const taken = new Set(round.taken).add(process)
  return finished({ ...round, owing: without(round.owing, key), settled, taken })
}

/** The instance said `bye`: its debt ends. After a refusal the next instance of its process has to say ok. */
export function left(round: Round, key: string, nowMs: number): Round {
  if (round.result !== null || !round.owing.has(key)) return round
  if (round.isLate) return brokeOff(round, key, nowMs)
  return finished({ ...round, owing: without(round.owing, key) })
}

/** The instance broke off: what it owed is pending for its process, as long as the next one may take to come. */
export function brokeOff(round: Round, key: string, nowMs: number): Round {
  const process = round.owing.get(key)
  if (round.result !== null || process === undefined) return round
  const away = round.isLate ? round.away : withAbsence(round.away, process, nowMs)
  return {
    ...round,
    away,
    owing: without(round.owing, key),
    orphaned: withCount(round.orphaned, process, 1),
  }
}

/** When time alone changes something, in monotonic milliseconds. */
export function dueAtMs(round: Round): number {
  if (round.result !== null) return Infinity
  return round.away.reduce((soonestMs, { untilMs }) => Math.min(soonestMs, untilMs), round.deadlineMs)
}

/**
 * Time passes: silence until the deadline is a rejection. It names the silent processes, and quotes those that are
 * gone.
 */
export function ticked(
  before: Round,
  nowMs: number,
  lastWords: (process: string) => string | undefined,
): Round {
  if (nowMs < dueAtMs(before)) return before
  const isOver = nowMs >= before.deadlineMs
  const round = finished({ ...before, away: isOver ? [] : stillAway(before.away, nowMs) })
  if (round.result !== null || !isOver) return round
  const silent = [...new Set(round.owing.values())].map(process => `${process} did not acknowledge in time`)
  const gone = ownerless(round).map(process => {
    const words = lastWords(process)
    return words === undefined
      ? `${process} disconnected and did not reconnect in time`
      : `${process}: ${words}`
  })
  const all = [...silent, ...gone]
  const more = all.length > NAMED_MAX ? [`and ${all.length - NAMED_MAX} more`] : []
  return {
    ...round,
    result: { ok: false, reason: bounded([...all.slice(0, NAMED_MAX), ...more].join('; ')) },
  }
}

function finished(round: Round): Round {
  const open = round.owing.size > 0 || ownerless(round).length > 0 || round.away.length > 0
  return open || round.result !== null ? round : { ...round, result: { ok: true } }
}

/** Processes that broke off while they owed, and of which no other instance took the values. */
function ownerless({ orphaned, taken, isLate }: Round): readonly string[] {
  // After a refusal the next instance decides, whatever others said.
  return [...orphaned.keys()].filter(process => isLate || !taken.has(process))
}

function without(map: ReadonlyMap<string, string>, key: string): ReadonlyMap<string, string> {
  const rest = new Map(map)
  rest.delete(key)
  return rest
}

/** Counts by name; none is kept below one. */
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

export function bounded(reason: string): string {
  return clipText(reason, STORED_REASON_LENGTH_MAX)
}

/** A process that is expected back in a moment, and has had no chance to say what it thinks of a change. */
export interface Absence {
  /** Null while the agent has just started: nothing on disk says which processes were connected before. */
  readonly process: string | null
  /** Monotonic milliseconds: from then on nobody waits for it any more. */
  readonly untilMs: number
}

/** The SDKs connect again after 5 s at the latest. */
export const RECONNECT_MS = 6_000
/** `konor run` starts a program again within 8 s, unless it has crashed more than six times in a row. */
export const RESTART_MS = 12_000

/** Absences that are remembered of a group; of more, the newest. */
const ABSENCES_MAX = 4_096

export function withAbsence(
  absences: readonly Absence[],
  process: string | null,
  nowMs: number,
): readonly Absence[] {
  const untilMs = nowMs + (process === null ? RECONNECT_MS : RESTART_MS)
  return [...stillAway(absences, nowMs), { process, untilMs }].slice(-ABSENCES_MAX)
}

/** An instance of the process came: it takes the place of one that is away. */
export function withReturned(absences: readonly Absence[], process: string): readonly Absence[] {
  const index = absences.findIndex(absence => absence.process === process)
  return index < 0 ? absences : absences.toSpliced(index, 1)
}

export function stillAway(absences: readonly Absence[], nowMs: number): readonly Absence[] {
  return absences.filter(({ untilMs }) => untilMs > nowMs)
}
