import { type Backoff, backoffMs } from './backoff.ts'
import type { Clock } from './clock.ts'
import { isoTime } from './iso-time.ts'
import type { Logger } from './logger.ts'

/** A line that repeats is written again after a minute, then each time after twice as long, at least hourly. */
export const REMINDERS: Backoff = { minMs: 60_000, maxMs: 3_600_000 }
/** Troubles of one sort (message, code and kind) that are told apart. Further ones share one count. */
export const ALIKE_MAX = 10
/** How often good news is written in full within a minute: a node that links twice is no flood. */
export const NEWS_MAX = 10
/** A line that has not come for so long is news again. */
export const FORGET_AFTER_MS = 600_000
/** Lines that are remembered. Past that, a new one is written each time. */
export const LINES_MAX = 10_000

type Level = 'info' | 'warn' | 'error'
type Fields = Readonly<Record<string, unknown>>

/** A logger that writes a repeated line once, and then only how often it came. */
export interface CountingLogger extends Logger {
  /** Writes the counts that are due. Without it, the last count of a trouble that has ended is never written. */
  tellDue(): void
  /** Writes every count: the program ends. */
  tellAll(): void
}

interface Line {
  readonly logger: Logger
  readonly level: Level
  readonly fields: Fields
  readonly message: string
}

interface Seen {
  last: Line
  lastAtMs: number
  lastWallMs: number
  /** Times that it was written in full, and times that it was only counted, since `untilMs` was set. */
  written: number
  repeated: number
  untilMs: number
  reminders: number
  /** Of a trouble that is told apart from others of its sort. */
  readonly sort: string | undefined
  readonly isShared: boolean
}

/**
 * Keeps floods out of a log. A count is the newest of its lines with `repeated` (how many were left out) and `lastAt`;
 * `various` says that they were about different things. What is left out is written at level debug.
 */
export function countRepeats(logger: Logger, clock: Pick<Clock, 'monotonicMs' | 'wallMs'>): CountingLogger {
  const repeats = new Repeats(clock)
  const counting = (to: Logger, bound: Fields): Logger => {
    const at = (level: Level) => (fields: object, message: string) =>
      repeats.take({ logger: to, level, fields: fields as Fields, message }, bound)
    return {
      debug: (fields, message) => to.debug(fields, message),
      info: at('info'),
      warn: at('warn'),
      error: at('error'),
      child: fields => counting(to.child(fields), { ...bound, ...fields }),
    }
  }
  return { ...counting(logger, {}), tellDue: () => repeats.tellDue(), tellAll: () => repeats.tellAll() }
}

class Repeats {
  readonly #clock: Pick<Clock, 'monotonicMs' | 'wallMs'>
  readonly #seen = new Map<string, Seen>()
  /** How many troubles of each sort are told apart now. */
  readonly #alike = new Map<string, number>()

  constructor(clock: Pick<Clock, 'monotonicMs' | 'wallMs'>) {
    this.#clock = clock
  }

  take(line: Line, bound: Fields): void {
    const { logger, level, fields, message } = line
    const nowMs = this.#clock.monotonicMs()
    // A count that another of these loggers made is not counted again.
    const seen = 'repeated' in fields ? undefined : this.#find(line, { ...bound, ...fields }, nowMs)
    if (seen === undefined) return logger[level](fields, message)
    Object.assign(seen, { last: line, lastAtMs: nowMs, lastWallMs: this.#clock.wallMs() })
    if (nowMs >= seen.untilMs && seen.repeated === 0) {
      seen.written = 0
      seen.untilMs = nowMs + (level === 'info' ? REMINDERS.minMs : backoffMs(REMINDERS, ++seen.reminders, 1))
    }
    if (seen.written < (level === 'info' ? NEWS_MAX : 1)) {
      seen.written++
      return logger[level](fields, message)
    }
    seen.repeated++
    logger.debug(fields, message)
    if (nowMs >= seen.untilMs) this.#tell(seen, nowMs)
  }

  tellDue(): void {
    const nowMs = this.#clock.monotonicMs()
    for (const [key, seen] of this.#seen) {
      const isOver = nowMs - seen.lastAtMs >= FORGET_AFTER_MS
      if (seen.repeated > 0 && (isOver || nowMs >= seen.untilMs)) this.#tell(seen, nowMs)
      if (!isOver) continue
      this.#seen.delete(key)
      if (seen.sort !== undefined) this.#countAlike(seen.sort, -1)
    }
  }

  tellAll(): void {
    for (const seen of this.#seen.values()) if (seen.repeated > 0) this.#tell(seen, this.#clock.monotonicMs())
  }

  #tell(seen: Seen, nowMs: number): void {
    const { last, repeated, lastWallMs, isShared } = seen
    seen.repeated = 0
    seen.untilMs = nowMs + backoffMs(REMINDERS, ++seen.reminders, 1)
    const count = { repeated, lastAt: isoTime(lastWallMs), ...(isShared ? { various: true } : {}) }
    last.logger[last.level]({ ...last.fields, ...count }, last.message)
  }

  #find(line: Line, fields: Fields, nowMs: number): Seen | undefined {
    const { level, message } = line
    const { code = (fields['err'] as Fields | undefined)?.['code'], kind } = fields
    const sort = [level, message, code, kind].map(String).join('\n')
    const own = `${sort}\n${subjectOf(level, fields)}`
    const isTrouble = level !== 'info'
    const isShared = isTrouble && !this.#seen.has(own) && (this.#alike.get(sort) ?? 0) >= ALIKE_MAX
    const key = isShared ? sort : own
    const known = this.#seen.get(key)
    if (known !== undefined || this.#seen.size >= LINES_MAX) return known
    const isApart = isTrouble && !isShared
    if (isApart) this.#countAlike(sort, 1)
    const times = { lastAtMs: nowMs, lastWallMs: 0, untilMs: nowMs }
    const counts = { written: 0, repeated: 0, reminders: 0 }
    const seen = { last: line, ...times, ...counts, sort: isApart ? sort : undefined, isShared }
    this.#seen.set(key, seen)
    return seen
  }

  #countAlike(sort: string, by: number): void {
    const count = (this.#alike.get(sort) ?? 0) + by
    if (count === 0) this.#alike.delete(sort)
    else this.#alike.set(sort, count)
  }
}

/**
 * What a line is about: its texts and its error. A trouble is the same one whatever it measured, and from whichever
 * port a machine came. In good news numbers count too, durations aside: another revision is other news.
 */
function subjectOf(level: Level, fields: Fields): string {
  const parts = Object.entries(fields).map(([name, value]) => {
    if (value instanceof Error) return value.message
    if (typeof value === 'string') return name === 'from' ? value.replace(/:\d+$/, '') : value
    return level === 'info' && typeof value === 'number' && !name.endsWith('Ms') ? value : ''
  })
  return parts.join('\n')
}
