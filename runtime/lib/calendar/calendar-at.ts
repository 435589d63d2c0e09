import { Temporal } from 'temporal-polyfill'
import type { CalendarStatus } from '../../../policies/vocabulary/context.ts'
import { durationMs } from '../../../actors/domain/duration.ts'

/** A period in which rollouts may start: a time range on given weekdays, in a time zone. */
export interface Window {
  readonly days?: string
  readonly from: string
  readonly to: string
  readonly zone?: string
}

/**
 * A period in which no rollout may start. `from` and `to` are dates, with an optional time. A `to` date is inclusive.
 */
export interface CalendarFreeze {
  readonly from: string
  readonly to: string
  readonly zone?: string
}

export interface Calendar {
  readonly windows?: readonly Window[]
  readonly freezes?: readonly CalendarFreeze[]
  /** Minimum interval between rollouts, as a duration. */
  readonly every?: string
}

const DAYS = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun']
/**
 * Maximum number of consecutive blockers to skip when searching for the next opening. Allows weekly freezes for years.
 */
const STEPS_MAX = 1_000
const DAY_MS = 86_400_000
/**
 * Maximum polling interval. Waits use journal time, which stops while there is no leader, so a longer wait could miss
 * a window that opens after an outage. Each poll writes a record, so the interval is longer while the opening is far
 * away.
 */
const POLL_MS = 5 * 60_000
const POLL_FAR_MS = 30 * 60_000
const FAR_MS = 60 * 60_000

/**
 * Returns whether a rollout may start now. If not, returns the reason and when to check again. A time of day that a
 * daylight saving change skips counts as the moment after the gap.
 * @param reportedMs time of the group's last rollout, or null if there was none.
 */
export function calendarAt(calendar: Calendar, nowMs: number, reportedMs: number | null): CalendarStatus {
  const lastMs = isPlausible(calendar, nowMs, reportedMs) ? reportedMs : null
  const first = blockerAt(calendar, nowMs, lastMs)
  if (first === undefined) return { open: true, waitMs: 0, reason: null }
  let opensMs = first.untilMs
  for (let step = 0; step < STEPS_MAX; step++) {
    const next = blockerAt(calendar, opensMs, lastMs)
    if (next === undefined) break
    opensMs = next.untilMs
  }
  const leftMs = opensMs - nowMs
  const waitMs = leftMs > FAR_MS ? POLL_FAR_MS : Math.min(POLL_MS, Math.max(1, leftMs))
  return { open: false, waitMs, reason: `${first.reason}; it opens ${formatInZone(opensMs, first.zone)}` }
}

/**
 * Clock skew between centrals can put the last rollout slightly in the future. If it is further ahead than `every`,
 * the clock was set back. Waiting for it would block the group for that long.
 */
function isPlausible({ every }: Calendar, nowMs: number, reportedMs: number | null): boolean {
  return every === undefined || reportedMs === null || reportedMs - nowMs <= durationMs(every)
}

interface Blocker {
  readonly untilMs: number
  readonly reason: string
  readonly zone: string
}

function blockerAt(calendar: Calendar, atMs: number, lastMs: number | null): Blocker | undefined {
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

/** Returns whether `after` is open at a time in the next week at which `before` is closed. No windows mean any time. */
export function hasWiderWindows(before: readonly Window[], after: readonly Window[], nowMs: number): boolean {
  const week = { fromMs: nowMs, toMs: nowMs + durationMs('168h') }
  const openIn = (windows: readonly Window[]) =>
    windows.length === 0 ? [week] : windows.flatMap(one => spansOf(one, nowMs))
  return !isCovered(openIn(after), openIn(before), week)
}

/** Returns whether `before` freezes a future time that `after` does not. */
export function hasShorterFreezes(
  before: readonly CalendarFreeze[],
  after: readonly CalendarFreeze[],
  nowMs: number,
): boolean {
  const spanOf = ({ from, to, zone = 'UTC' }: CalendarFreeze) => ({
    fromMs: startOf(from, zone),
    toMs: endOf(to, zone),
  })
  return !isCovered(before.map(spanOf), after.map(spanOf), { fromMs: nowMs, toMs: Infinity })
}

interface Span {
  readonly fromMs: number
  readonly toMs: number
}

function isCovered(spans: readonly Span[], cover: readonly Span[], within: Span): boolean {
  const sorted = cover.toSorted((a, b) => a.fromMs - b.fromMs)
  return spans.every(({ fromMs, toMs }) => {
    let reachedMs = Math.max(fromMs, within.fromMs)
    for (const one of sorted) if (one.fromMs <= reachedMs) reachedMs = Math.max(reachedMs, one.toMs)
    return reachedMs >= Math.min(toMs, within.toMs)
  })
}

/** Returns a window's occurrences from yesterday (which may cross midnight) until a week from now. */
function spansOf({ days, from, to, zone = 'UTC' }: Window, atMs: number) {
  const today = Temporal.Instant.fromEpochMilliseconds(atMs).toZonedDateTimeISO(zone).toPlainDate()
  const wanted = daysOf(days)
  return Array.from({ length: 10 }, (_, index) => today.add({ days: index - 1 }))
    .filter(date => wanted.has(date.dayOfWeek))
    .map(date => ({
      fromMs: epochMsOf(date, from, zone),
      toMs: epochMsOf(to <= from ? date.add({ days: 1 }) : date, to, zone),
      zone,
    }))
}

/** Parses `mon-fri,sun` into weekday numbers, where Monday is 1. A range may wrap around the weekend. */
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

function epochMsOf(date: Temporal.PlainDate, time: string, zone: string): number {
  const day = time === '24:00' ? date.add({ days: 1 }) : date
  const plainTime = Temporal.PlainTime.from(time === '24:00' ? '00:00' : time)
  return day.toZonedDateTime({ timeZone: zone, plainTime }).epochMilliseconds
}

function startOf(text: string, zone: string): number {
  return Temporal.PlainDateTime.from(text).toZonedDateTime(zone).epochMilliseconds
}

/** A date without a time ends at the start of the next day. */
function endOf(text: string, zone: string): number {
  if (text.includes('T')) return startOf(text, zone)
  return Temporal.PlainDate.from(text).add({ days: 1 }).toZonedDateTime(zone).epochMilliseconds
}

function formatInZone(ms: number, zone: string): string {
  const at = Temporal.Instant.fromEpochMilliseconds(ms).toZonedDateTimeISO(zone)
  const day = DAYS[at.dayOfWeek - 1] ?? ''
  const time = at.toPlainTime().toString({ smallestUnit: 'minute' })
  return `${day} ${at.toPlainDate().toString()} ${time} ${zone}`
}
