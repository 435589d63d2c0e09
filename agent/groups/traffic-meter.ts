import {
  REQUEST_SLOT_MS,
  REQUEST_SLOTS_MAX,
  type RevisionCount,
  successesOf,
} from '../../actors/domain/request-counts.ts'
import { ROUTES_MAX } from '../../actors/domain/request-counts.ts'
import {
  isEnoughToJudge,
  JUDGED_REQUESTS_MIN,
  NO_TRAFFIC,
  type Traffic,
  TRAFFIC_MEMORY_MS,
} from '../../actors/domain/traffic.ts'

const MINUTE_MS = 60_000
const MEAN_MS = 60 * MINUTE_MS
/** Central journals each report. A figure must change by this factor, and the pause between reports doubles. */
const CHANGE_MIN = 1.25
const PAUSE_MS = { first: 10_000, max: MEAN_MS }
/** Steady traffic is reported this often, so that central still knows it after a deploy. */
const REFRESH_MS = TRAFFIC_MEMORY_MS / 4

/** Sums by period, of which only the newest count. */
class RecentSum {
  readonly #sums = new Map<number, number>()
  readonly #periodMs: number
  readonly #periods: number

  constructor(periodMs: number, periods: number) {
    this.#periodMs = periodMs
    this.#periods = periods
  }

  add(count: number, nowMs: number): void {
    const period = Math.floor(nowMs / this.#periodMs)
    this.#sums.set(period, (this.#sums.get(period) ?? 0) + count)
  }

  total(nowMs: number): number {
    let total = 0
    for (const [period, sum] of this.#sums)
      if (period > nowMs / this.#periodMs - this.#periods) total += sum
      else this.#sums.delete(period)
    return total
  }
}

/** The highest of some values within the last day, and when it last occurred. */
class DailyPeak {
  value = 0
  wallMs = 0

  add(value: number, wallMs: number): void {
    if (value < this.value && wallMs - this.wallMs <= TRAFFIC_MEMORY_MS) return
    this.value = value
    this.wallMs = Math.floor(wallMs)
  }
}

/**
 * Measures the traffic of one process name, on any revision. The peaks omit failed requests, because no change can
 * look worse than those. Times are monotonic, unless they are named `wallMs`.
 */
export class TrafficMeter {
  readonly #hour = new RecentSum(MINUTE_MS, MEAN_MS / MINUTE_MS)
  readonly #answered = {
    window: new RecentSum(REQUEST_SLOT_MS, REQUEST_SLOTS_MAX),
    hour: new RecentSum(MINUTE_MS, MEAN_MS / MINUTE_MS),
  }
  readonly #peak = new DailyPeak()
  readonly #busiestHour = new DailyPeak()
  /** When each route last had a success. */
  readonly #routes = new Map<string, number>()
  #firstMs = Infinity
  #reported = NO_TRAFFIC
  #next = { atMs: -Infinity, pauseMs: PAUSE_MS.first }

  add({ total, failed, routes = [] }: RevisionCount, nowMs: number): void {
    this.#firstMs = Math.min(this.#firstMs, nowMs)
    this.#hour.add(total, nowMs)
    for (const sum of Object.values(this.#answered)) sum.add(total - failed, nowMs)
    for (const { route = '', path = '', ...count } of routes) {
      const key = `${route} ${path}`
      if (successesOf(count) > 0 && (this.#routes.size < ROUTES_MAX || this.#routes.has(key)))
        this.#routes.set(key, nowMs)
    }
  }

  /** Returns the same object until the traffic has changed enough for a report. */
  read(nowMs: number, wallMs: number): Traffic {
    const recent = Math.min(this.#answered.window.total(nowMs), JUDGED_REQUESTS_MIN)
    this.#peak.add(recent, wallMs)
    this.#busiestHour.add(this.#answered.hour.total(nowMs), wallMs)
    const [reported, { value: peak, wallMs: peakAtMs }] = [this.#reported, this.#peak]
    const isOutdated = peak !== reported.peak || (recent > 0 && peakAtMs - reported.peakAtMs >= REFRESH_MS)
    if (!isOutdated && nowMs < this.#next.atMs) return reported
    const traffic = { ...this.#figures(nowMs), peak, peakAtMs, busiestHour: this.#busiestHour.value }
    const hasChanged = differ(traffic.perHour, reported.perHour) || differ(traffic.routes, reported.routes)
    if (!isOutdated && !hasChanged) return reported
    const pauseMs = isOutdated ? this.#next.pauseMs : Math.min(2 * this.#next.pauseMs, PAUSE_MS.max)
    this.#next = { atMs: nowMs + pauseMs, pauseMs }
    return (this.#reported = traffic)
  }

  #figures(nowMs: number): Pick<Traffic, 'perHour' | 'routes'> {
    for (const [key, atMs] of this.#routes) if (nowMs - atMs > MEAN_MS) this.#routes.delete(key)
    const total = this.#hour.total(nowMs)
    // A few requests in a few seconds are no rate.
    const shortestMs = isEnoughToJudge(total) ? REQUEST_SLOT_MS : REQUEST_SLOT_MS * REQUEST_SLOTS_MAX
    const spanMs = Math.min(Math.max(nowMs - this.#firstMs, shortestMs), MEAN_MS)
    return { perHour: Math.round((total * MEAN_MS) / spanMs), routes: this.#routes.size }
  }
}

function differ(one: number, other: number): boolean {
  return Math.max(one, other) > CHANGE_MIN * Math.min(one, other)
}
