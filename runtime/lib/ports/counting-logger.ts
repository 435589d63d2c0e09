import { type Backoff, backoffMs } from '../io/backoff.ts'
import type { Clock } from './clock.ts'
import { isoTime } from '../text/iso-time.ts'
import type { Logger } from './logger.ts'

/** Backoff for a repeated line: it is written again after a minute, then at doubling intervals, and at least hourly. */
export const REMINDERS: Backoff = { minMs: 60_000, maxMs: 3_600_000 }
/**
 * Maximum number of distinct warnings or errors per category (message, code and kind). Further ones share one count.
 */
export const DISTINCT_PER_CATEGORY_MAX = 10
/**
 * Maximum number of identical info lines that are written in full per minute. A node that connects twice is not a
 * flood.
 */
export const INFO_REPEATS_MAX = 10
/** A line that has not occurred for this long is treated as new. */
export const FORGET_AFTER_MS = 600_000
/** Maximum number of tracked lines. Beyond it, new lines are written every time. */
export const LINES_MAX = 10_000

type Level = 'info' | 'warn' | 'error'
type Fields = Readonly<Record<string, unknown>>

/** A logger that writes a repeated line once, and then only its repeat count. */
export interface CountingLogger extends Logger {
  /**
   * Writes the counts that are due. Without this call, the final count of a problem that has stopped is never written.
   */
  flushDue(): void
  /** Writes all pending counts. Call it at shutdown. */
  flushAll(): void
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
  /** Occurrences that were written in full, and that were only counted, since `untilMs` was set. */
  written: number
  repeated: number
  untilMs: number
  reminders: number
  /** The category, if this warning or error is tracked separately within it. */
  readonly sort: string | undefined
  readonly isShared: boolean
}

/**
 * Deduplicates log lines. A summary is the latest occurrence plus `repeated` (the number of suppressed lines) and
 * `lastAt`. `various` marks a summary that covers different subjects. Suppressed lines are logged at debug level.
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
  return { ...counting(logger, {}), flushDue: () => repeats.flushDue(), flushAll: () => repeats.flushAll() }
}

class Repeats {
  readonly #clock: Pick<Clock, 'monotonicMs' | 'wallMs'>
  readonly #seen = new Map<string, Seen>()
  /** Number of separately tracked lines per category. */
  readonly #distinctPerCategory = new Map<string, number>()

  constructor(clock: Pick<Clock, 'monotonicMs' | 'wallMs'>) {
    this.#clock = clock
  }

  take(line: Line, bound: Fields): void {
    const { logger, level, fields, message } = line
    const nowMs = this.#clock.monotonicMs()
    // Do not count a summary from another counting logger again.
    const seen = 'repeated' in fields ? undefined : this.#find(line, { ...bound, ...fields }, nowMs)
    if (seen === undefined) return logger[level](fields, message)
    Object.assign(seen, { last: line, lastAtMs: nowMs, lastWallMs: this.#clock.wallMs() })
    if (nowMs >= seen.untilMs && seen.repeated === 0) {
      seen.written = 0
      seen.untilMs = nowMs + (level === 'info' ? REMINDERS.minMs : backoffMs(REMINDERS, ++seen.reminders, 1))
    }
    if (seen.written < (level === 'info' ? INFO_REPEATS_MAX : 1)) {
      seen.written++
      return logger[level](fields, message)
    }
    seen.repeated++
    logger.debug(fields, message)
    if (nowMs >= seen.untilMs) this.#writeCount(seen, nowMs)
  }

  flushDue(): void {
    const nowMs = this.#clock.monotonicMs()
    for (const [key, seen] of this.#seen) {
      const isOver = nowMs - seen.lastAtMs >= FORGET_AFTER_MS
      if (seen.repeated > 0 && (isOver || nowMs >= seen.untilMs)) this.#writeCount(seen, nowMs)
      if (!isOver) continue
      this.#seen.delete(key)
      if (seen.sort !== undefined) this.#countDistinct(seen.sort, -1)
    }
  }

  flushAll(): void {
    for (const seen of this.#seen.values())
      if (seen.repeated > 0) this.#writeCount(seen, this.#clock.monotonicMs())
  }

  #writeCount(seen: Seen, nowMs: number): void {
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
    const isProblem = level !== 'info'
    const isShared =
      isProblem &&
      !this.#seen.has(own) &&
      (this.#distinctPerCategory.get(sort) ?? 0) >= DISTINCT_PER_CATEGORY_MAX
    const key = isShared ? sort : own
    const known = this.#seen.get(key)
    if (known !== undefined || this.#seen.size >= LINES_MAX) return known
    const isSeparate = isProblem && !isShared
    if (isSeparate) this.#countDistinct(sort, 1)
    const times = { lastAtMs: nowMs, lastWallMs: 0, untilMs: nowMs }
    const counts = { written: 0, repeated: 0, reminders: 0 }
    const seen = { last: line, ...times, ...counts, sort: isSeparate ? sort : undefined, isShared }
    this.#seen.set(key, seen)
    return seen
  }

  #countDistinct(sort: string, by: number): void {
    const count = (this.#distinctPerCategory.get(sort) ?? 0) + by
    if (count === 0) this.#distinctPerCategory.delete(sort)
    else this.#distinctPerCategory.set(sort, count)
  }
}

/**
 * Returns the deduplication key of a line, from its string fields and its error. Ignores the source port. Warnings and
 * errors ignore numbers. Info lines include numbers other than durations, so a new revision is a new line.
 */
function subjectOf(level: Level, fields: Fields): string {
  const parts = Object.entries(fields).map(([name, value]) => {
    if (value instanceof Error) return value.message
    if (typeof value === 'string') return name === 'from' ? value.replace(/:\d+$/, '') : value
    return level === 'info' && typeof value === 'number' && !name.endsWith('Ms') ? value : ''
  })
  return parts.join('\n')
}
