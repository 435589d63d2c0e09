import { type Durations, sumOfDurations } from '../../actors/domain/durations.ts'
import {
  DURATION_MINUTES_MAX,
  REQUEST_SLOT_MS,
  REQUEST_SLOTS_MAX,
  type RequestCount,
  requestCountOf,
  REQUESTS_PER_SLOT_MAX,
  type RevisionCount,
  sumOfRequests,
} from '../../actors/domain/request-counts.ts'
import type { ProcessDurations } from '../../actors/domain/request-reports.ts'

const SLOT_SECONDS = REQUEST_SLOT_MS / 1_000
/** All slots, the current second, and one whose counts may still be in transit. */
const BUCKETS_MAX = REQUEST_SLOTS_MAX * SLOT_SECONDS + 2

/** Traffic is steady after half an hour without a pause of this length. */
const PAUSE_SECONDS = 30
const STEADY_SECONDS = 1_800

interface Bucket {
  readonly second: number
  total: number
  failed: number
  refused: number
  durations?: Durations
}

/**
 * The requests of one process name, per second. A candidate's seconds are kept apart. The baseline therefore stays
 * frozen during a bake, and a rollback leaves no trace in it.
 */
export class RequestHistory {
  #committed: Bucket[] = []
  #candidate: Bucket[] | undefined
  readonly #minutes = new Map<number, Durations>()
  /** The current second, which is incomplete. */
  #second: number
  /** The last seconds in which the committed revision served a request, and did so after a pause. */
  #servedSecond = Infinity
  #resumedSecond = -Infinity

  constructor(second: number) {
    this.#second = second - 1
    this.advanceTo(second)
  }

  advanceTo(now: number): void {
    const buckets = this.#candidate ?? this.#committed
    for (let second = Math.max(this.#second, now - BUCKETS_MAX) + 1; second <= now; second++)
      buckets.push({ second, total: 0, failed: 0, refused: 0 })
    buckets.splice(0, buckets.length - BUCKETS_MAX)
    this.#second = Math.max(this.#second, now)
  }

  startCandidate(second: number): void {
    this.advanceTo(second)
    this.#committed = this.#committed.filter(one => one.second < this.#second)
    this.#candidate = [{ second: this.#second, total: 0, failed: 0, refused: 0 }]
  }

  endCandidate(second: number, isCommitted: boolean): void {
    this.advanceTo(second)
    if (isCommitted) this.#committed.push(...(this.#candidate ?? []))
    this.#servedSecond = Infinity
    this.#candidate = undefined
  }

  /** Spreads a count evenly over the seconds from `since` to the last complete one, which gets all its durations. */
  add(count: Omit<RevisionCount, 'revision'>, since: number, isCandidate: boolean): void {
    const { total, failed, refused = 0, durations } = count
    if (durations) this.#addToMinute(durations)
    const seconds = Math.max(1, this.#second - since)
    if (this.#candidate === undefined) {
      if (since - this.#servedSecond >= PAUSE_SECONDS) this.#resumedSecond = since
      this.#servedSecond = this.#second
    }
    for (const bucket of (isCandidate ? this.#candidate : this.#committed) ?? []) {
      const index = bucket.second - since
      if (index < 0 || index >= seconds) continue
      const share = (count: number): number =>
        Math.floor((count * (index + 1)) / seconds) - Math.floor((count * index) / seconds)
      bucket.total += share(total - failed - refused) + share(failed) + share(refused)
      bucket.refused += share(refused)
      bucket.failed += share(failed)
      if (durations && index === seconds - 1) bucket.durations = sumOfDurations([bucket.durations, durations])
    }
  }

  /** Returns the slots that end before the second `end`, newest first. */
  recent(end: number): readonly RequestCount[] {
    return slotsOf(this.#before(end)).map(countIn)
  }

  /** Returns undefined if there are none. */
  durations(end: number, hasCandidate: boolean): ProcessDurations | undefined {
    const [before, baseline] = [this.#before(end), hasCandidate ? this.#committed : []]
    if (![...before, ...baseline].some(one => one.durations)) return undefined
    const durationsIn = (slot: readonly Bucket[]): Durations => sumOfDurations(slot.map(one => one.durations))
    const recent = slotsOf(before).map(durationsIn)
    if (hasCandidate) return { recent, baseline: slotsOf(baseline).map(durationsIn) }
    const minuteAt = (_: unknown, age: number): Durations =>
      this.#minutes.get(Math.floor(end / 60) - age) ?? []
    return { recent, baseline: [], minutes: Array.from({ length: DURATION_MINUTES_MAX }, minuteAt) }
  }

  #addToMinute(durations: Durations): void {
    const now = Math.floor((this.#second - 1) / 60)
    this.#minutes.set(now, sumOfDurations([this.#minutes.get(now), durations]))
    for (const minute of this.#minutes.keys())
      if (minute <= now - DURATION_MINUTES_MAX) this.#minutes.delete(minute)
  }

  #before(end: number): readonly Bucket[] {
    return (this.#candidate ?? this.#committed).filter(
      ({ second }) => second < end && second >= end - BUCKETS_MAX,
    )
  }

  /** Whether the traffic before the candidate was not steady. */
  get isBursty(): boolean {
    return (this.#committed.at(-1)?.second ?? 0) - this.#resumedSecond < STEADY_SECONDS
  }

  baseline(): readonly RequestCount[] {
    return slotsOf(this.#committed).map(countIn)
  }
}

function slotsOf(buckets: readonly Bucket[]): readonly (readonly Bucket[])[] {
  const newestFirst = buckets.toReversed()
  const length = Math.min(REQUEST_SLOTS_MAX, Math.ceil(buckets.length / SLOT_SECONDS))
  return Array.from({ length }, (_, slot) =>
    newestFirst.slice(slot * SLOT_SECONDS, (slot + 1) * SLOT_SECONDS),
  )
}

function countIn(slot: readonly Bucket[]): RequestCount {
  const sum = sumOfRequests(slot)
  const total = Math.min(sum.total, REQUESTS_PER_SLOT_MAX)
  const failed = Math.min(sum.failed, total)
  return requestCountOf(total, failed, Math.min(sum.refused ?? 0, total - failed))
}
