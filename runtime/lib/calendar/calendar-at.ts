import { Temporal } from 'temporal-polyfill'
import type { CalendarAnswer } from '../../../policies/vocabulary/context.ts'
import { durationMs } from '../../../actors/vocabulary/duration.ts'

/** When rollouts may begin: a span of the day, on some days of the week, in a time zone. */
export interface Window {
  readonly days?: string
  readonly from: string
  readonly to: string
  readonly zone?: string
}

/** When none may begin: from a day, or a minute of it, until the end of another. */
export interface CalendarFreeze {
  readonly from: string
  readonly to: string
  readonly zone?: string
}

export interface Calendar {
  readonly windows?: readonly Window[]
  readonly freezes?: readonly CalendarFreeze[]
  /** Least time between two rollouts: a duration. */
  readonly every?: string
}

const DAYS = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun']
/** Obstacles that may follow one another before it is said to be closed for good: a freeze for each week of years. */
const STEPS_MAX = 1_000
const DAY_MS = 86_400_000
/**
 * It is asked again at least so often. The wait counts journal time, which stands still while no central leads: with a
 * longer one a rollout would sleep through the window that opens after an outage. Each answer is a record, so it is
 * asked less often while the opening is far.
 */
const ASK_AGAIN_MS = 5 * 60_000
const ASK_AGAIN_EARLY_MS = 30 * 60_000
const FAR_MS = 60 * 60_000

/**
 * Whether a rollout may begin now, and if not, why and when it is worth asking again. A time of day that a change of
 * the clocks leaves out counts as the moment after it.
 *
 * @param toldMs when the last rollout of the group was; null if there was none.
 */
export function calendarAt(calendar: Calendar, nowMs: number, toldMs: number | null): CalendarAnswer {
  const lastMs = isCredible(calendar, nowMs, toldMs) ? toldMs : null
  const first = obstacleAt(calendar, nowMs, lastMs)
  if (first === undefined) return { open: true, waitMs: 0, reason: null }
  let opensMs = first.untilMs
  for (let step = 0; step < STEPS_MAX; step++) {
    const next = obstacleAt(calendar, opensMs, lastMs)
    if (next === undefined) break
    opensMs = next.untilMs
  }
  const leftMs = opensMs - nowMs
  const waitMs = leftMs > FAR_MS ? ASK_AGAIN_EARLY_MS : Math.min(ASK_AGAIN_MS, Math.max(1, leftMs))
  return { open: false, waitMs, reason: `${first.reason}; it opens ${textOf(opensMs, first.zone)}` }
}

/**
 * Clocks of centrals differ a little, so the last rollout may lie ahead. One that lies further ahead than the distance
 * that is asked for is of a clock that was set back since: to wait for it would hold up the group for as long.
 */
function isCredible({ every }: Calendar, nowMs: number, toldMs: number | null): boolean {
  return every === undefined || toldMs === null || toldMs - nowMs <= durationMs(every)
}

interface Obstacle {
  readonly untilMs: number
  readonly reason: string
  readonly zone: string
}

function obstacleAt(calendar: Calendar, atMs: number, lastMs: number | null): Obstacle | undefined {
  const { windows = [], freezes = [], every } = calendar
  for (const freeze of freezes) {
    const zone = freeze.zone ?? 'UTC'
    const untilMs = endOf(freeze.to, zone)
    if (startOf(freeze.from, zone) <= atMs && atMs < untilMs)
      return { untilMs, zone, reason: `frozen from ${freeze.from} to ${freeze.to}` }
  }
  const againMs = every === undefined || lastMs === null ? atMs : lastMs + durationMs(every)
  if (againMs > atMs)
    return { untilMs: againMs, zone: 'UTC', reason: `the last rollout is less than ${every} ago` }
  if (windows.length === 0) return undefined
  const spans = windows.flatMap(window => spansOf(window, atMs))
  if (spans.some(({ fromMs, toMs }) => fromMs <= atMs && atMs < toMs)) return undefined
  const later = spans.filter(({ fromMs }) => fromMs > atMs).sort((a, b) => a.fromMs - b.fromMs)
  const [next] = later
  const zone = next?.zone ?? 'UTC'
  return { untilMs: next?.fromMs ?? atMs + DAY_MS, zone, reason: 'outside of its windows' }
}

/** The spans of a window from yesterday, which may last over midnight, until a week from now. */
function spansOf({ days, from, to, zone = 'UTC' }: Window, atMs: number) {
  const today = Temporal.Instant.fromEpochMilliseconds(atMs).toZonedDateTimeISO(zone).toPlainDate()
  const wanted = daysOf(days)
  return Array.from({ length: 10 }, (_, index) => today.add({ days: index - 1 }))
    .filter(date => wanted.has(date.dayOfWeek))
    .map(date => ({
      fromMs: momentOf(date, from, zone),
      toMs: momentOf(to <= from ? date.add({ days: 1 }) : date, to, zone),
      zone,
    }))
}

/** `mon-fri,sun` as days of the week, Monday being 1; a range may go over the weekend. */
function daysOf(days: string | undefined): ReadonlySet<number> {
  if (days === undefined) return new Set([1, 2, 3, 4, 5, 6, 7])
  return new Set(
    days.split(',').flatMap(part => {
      const [first = '', last = first] = part.split('-')
      const from = DAYS.indexOf(first)
      const length = ((DAYS.indexOf(last) - from + DAYS.length) % DAYS.length) + 1
      return Array.from({ length }, (_, index) => ((from + index) % DAYS.length) + 1)
    }),
  )
}

function momentOf(date: Temporal.PlainDate, time: string, zone: string): number {
  const day = time === '24:00' ? date.add({ days: 1 }) : date
  const plainTime = Temporal.PlainTime.from(time === '24:00' ? '00:00' : time)
  return day.toZonedDateTime({ timeZone: zone, plainTime }).epochMilliseconds
}

function startOf(text: string, zone: string): number {
  return Temporal.PlainDateTime.from(text).toZonedDateTime(zone).epochMilliseconds
}

/** A day is over when the next begins. */
function endOf(text: string, zone: string): number {
  if (text.includes('T')) return startOf(text, zone)
  return Temporal.PlainDate.from(text).add({ days: 1 }).toZonedDateTime(zone).epochMilliseconds
}

function textOf(ms: number, zone: string): string {
  const at = Temporal.Instant.fromEpochMilliseconds(ms).toZonedDateTimeISO(zone)
  const day = DAYS[at.dayOfWeek - 1] ?? ''
  const time = at.toPlainTime().toString({ smallestUnit: 'minute' })
  return `${day} ${at.toPlainDate().toString()} ${time} ${zone}`
}
