import { MinHeap } from '../../lib/collections/min-heap.ts'
import type { ActorRecord } from '../kernel/actor-record.ts'
import type { CancelTimer, Clock } from '../../lib/ports/clock.ts'
import type { Address } from '../../../actors/domain/address.ts'

/** Retry delay for a due deadline that the journal or the queue rejected. */
export const DEADLINE_RETRY_MS = 1_000

export interface DeadlineTimerOptions {
  readonly clock: Clock
  readonly time: JournalClock
  /** No deadline fires during this initial grace period, so that agents can reconnect and respond first. */
  readonly holdMs: number
  /** Maximum number of deadlines per `onDue` call. */
  readonly limit: number
  /** Called once, at the end of `holdMs`. Returns how much longer to hold. */
  readonly extraHoldMs?: () => number
  onDue(due: readonly DueDeadline[]): void
}

/** Arms a single runtime timer for the earliest journaled deadline. */
export class DeadlineTimer {
  readonly #options: DeadlineTimerOptions
  readonly #queue = new DeadlineQueue()
  #holding = true
  #cancel: CancelTimer

  constructor(options: DeadlineTimerOptions) {
    this.#options = options
    const release = (): void => {
      this.#holding = false
      this.arm()
    }
    this.#cancel = options.clock.startTimer(options.holdMs, () => {
      const extraMs = options.extraHoldMs?.() ?? 0
      if (extraMs === 0) release()
      else this.#cancel = options.clock.startTimer(extraMs, release)
    })
  }

  track(record: ActorRecord): void {
    this.#queue.track(record)
  }

  /** Schedules the timer for the earliest deadline. Call it after `note`. */
  arm(): void {
    const { nextMs } = this.#queue
    if (this.#holding || nextMs === undefined) return
    const { clock, time } = this.#options
    this.#cancel()
    this.#cancel = clock.startTimer(Math.max(0, nextMs - time.nowMs()), () => this.#fire())
  }

  /** Requeues a due deadline that could not be folded. */
  retryLater(due: DueDeadline): void {
    this.#queue.putBack(due, this.#options.time.nowMs() + DEADLINE_RETRY_MS)
    this.arm()
  }

  stop(): void {
    this.#holding = true
    this.#cancel()
  }

  #fire(): void {
    const { time, limit, onDue } = this.#options
    onDue(this.#queue.take(time.nowMs(), limit))
    this.arm()
  }
}

export interface DueDeadline {
  readonly dueMs: number
  readonly address: Address
  readonly timer: string
}

/**
 * A binary min-heap of all actors' deadlines, with lazy deletion. It only caches the state, and the fold ignores
 * entries whose deadline was canceled or moved.
 */
class DeadlineQueue {
  readonly #heap = new MinHeap(isBefore)
  /** The due time of each queued deadline, so that a frequently changing actor adds no duplicates. */
  readonly #dueTimes = new Map<string, number>()

  /** Queues the deadlines of a new or changed actor. */
  track(record: ActorRecord): void {
    for (const timer of Object.keys(record.deadlines)) {
      const deadline = record.deadlines[timer]
      if (deadline !== undefined) this.#enqueue({ dueMs: deadline.dueMs, address: record.address, timer })
    }
  }

  /** Requeues a deadline that could not be folded, unless it was rescheduled meanwhile. */
  putBack(due: DueDeadline, dueMs: number): void {
    if (!this.#dueTimes.has(keyOf(due))) this.#enqueue({ ...due, dueMs })
  }

  #enqueue(due: DueDeadline): void {
    const key = keyOf(due)
    if (this.#dueTimes.get(key) === due.dueMs) return
    this.#dueTimes.set(key, due.dueMs)
    this.#heap.push(due)
  }

  /** Journal time of the earliest deadline. */
  get nextMs(): number | undefined {
    return this.#heap.first?.dueMs
  }

  /** Removes and returns at most `limit` deadlines that are due at `nowMs`. */
  take(nowMs: number, limit: number): DueDeadline[] {
    const due: DueDeadline[] = []
    while (due.length < limit) {
      const first = this.#heap.first
      if (first === undefined || first.dueMs > nowMs) break
      this.#heap.pop()
      const key = keyOf(first)
      // Skip a stale entry. The deadline was rescheduled and has a newer entry.
      if (this.#dueTimes.get(key) !== first.dueMs) continue
      this.#dueTimes.delete(key)
      due.push(first)
    }
    return due
  }
}

function keyOf({ address, timer }: DueDeadline): string {
  return `${address}#${timer}`
}

function isBefore(a: DueDeadline, b: DueDeadline): boolean {
  if (a.dueMs !== b.dueMs) return a.dueMs < b.dueMs
  if (a.address !== b.address) return a.address < b.address
  return a.timer < b.timer
}

/**
 * Journal time: the last record's time plus the time elapsed since this leader started. It stops while there is no
 * leader, so a bake resumes after a crash instead of expiring at the restart.
 */
export class JournalClock {
  readonly #clock: Clock
  readonly #baseMs: number
  readonly #startedMs: number
  #lastMs: number

  constructor(clock: Clock, lastRecordMs: number) {
    this.#clock = clock
    this.#baseMs = lastRecordMs
    this.#startedMs = clock.monotonicMs()
    this.#lastMs = lastRecordMs
  }

  /** Whole milliseconds, never decreasing. */
  nowMs(): number {
    const elapsedMs = Math.floor(this.#clock.monotonicMs() - this.#startedMs)
    this.#lastMs = Math.max(this.#lastMs, this.#baseMs + elapsedMs)
    return this.#lastMs
  }
}
