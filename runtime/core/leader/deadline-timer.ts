import type { ActorRecord } from '../kernel/actor-record.ts'
import type { CancelTimer, Clock } from '../../lib/ports/clock.ts'
import type { Address } from '../../../actors/vocabulary/address.ts'

/** How long a due deadline waits that the journal or the queue refused. */
export const DEADLINE_RETRY_MS = 1_000

export interface DeadlineTimerOptions {
  readonly clock: Clock
  readonly time: JournalClock
  /** Nothing fires before this much has passed: the world must first be able to answer. */
  readonly holdMs: number
  /** Deadlines handed over at once. */
  readonly most: number
  onDue(due: readonly Due[]): void
}

/** Arms one timer of the host for the earliest of all journaled deadlines. */
export class DeadlineTimer {
  readonly #options: DeadlineTimerOptions
  readonly #queue = new DeadlineQueue()
  #holding = true
  #cancel: CancelTimer

  constructor(options: DeadlineTimerOptions) {
    this.#options = options
    this.#cancel = options.clock.startTimer(options.holdMs, () => {
      this.#holding = false
      this.arm()
    })
  }

  note(record: ActorRecord): void {
    this.#queue.note(record)
  }

  /** After deadlines were noted: waits for the earliest. */
  arm(): void {
    const { nextMs } = this.#queue
    if (this.#holding || nextMs === undefined) return
    const { clock, time } = this.#options
    this.#cancel()
    this.#cancel = clock.startTimer(Math.max(0, nextMs - time.nowMs()), () => this.#fire())
  }

  /** A deadline that was handed over could not be folded: it is still due. */
  retryLater(due: Due): void {
    this.#queue.putBack(due, this.#options.time.nowMs() + DEADLINE_RETRY_MS)
    this.arm()
  }

  stop(): void {
    this.#holding = true
    this.#cancel()
  }

  #fire(): void {
    const { time, most, onDue } = this.#options
    onDue(this.#queue.take(time.nowMs(), most))
    this.arm()
  }
}

export interface Due {
  readonly dueMs: number
  readonly address: Address
  readonly timer: string
}

/**
 * The journaled deadlines of all actors, earliest first: a binary heap with lazy removal. It is a cache of
 * the state: an entry whose deadline was cancelled or moved is harmless, the fold ignores it.
 */
class DeadlineQueue {
  #heap: Due[] = []
  /** When each deadline in the heap is due: an actor that changes often is not noted again each time. */
  readonly #noted = new Map<string, number>()

  /** Notes the deadlines of an actor that was just made or changed. */
  note(record: ActorRecord): void {
    for (const timer of Object.keys(record.deadlines)) {
      const deadline = record.deadlines[timer]
      if (deadline !== undefined) this.#note({ dueMs: deadline.dueMs, address: record.address, timer })
    }
  }

  /** Notes a deadline again that was taken and could not be folded, unless it was set anew meanwhile. */
  putBack(due: Due, dueMs: number): void {
    if (!this.#noted.has(keyOf(due))) this.#note({ ...due, dueMs })
  }

  /** How many are in the heap, cancelled ones that were not yet met included. */
  get size(): number {
    return this.#heap.length
  }

  #note(due: Due): void {
    const key = keyOf(due)
    if (this.#noted.get(key) === due.dueMs) return
    this.#noted.set(key, due.dueMs)
    this.#push(due)
  }

  /** Journal time of the earliest deadline. */
  get nextMs(): number | undefined {
    return this.#heap[0]?.dueMs
  }

  /** Takes what is due at `nowMs`, at most `most`. */
  take(nowMs: number, most: number): Due[] {
    const due: Due[] = []
    while (due.length < most) {
      const first = this.#heap[0]
      if (first === undefined || first.dueMs > nowMs) break
      this.#pop()
      const key = keyOf(first)
      // It was moved since, or put in again at another time: the entry of that time speaks for it.
      if (this.#noted.get(key) !== first.dueMs) continue
      this.#noted.delete(key)
      due.push(first)
    }
    return due
  }

  #push(due: Due): void {
    const heap = this.#heap
    let at = heap.push(due) - 1
    while (at > 0) {
      const parent = (at - 1) >> 1
      if (!isBefore(heap[at], heap[parent])) break
      this.#swap(at, parent)
      at = parent
    }
  }

  #pop(): void {
    const heap = this.#heap
    const last = heap.pop()
    if (last === undefined || heap.length === 0) return
    heap[0] = last
    for (let at = 0; ;) {
      const left = 2 * at + 1
      let least = at
      if (isBefore(heap[left], heap[least])) least = left
      if (isBefore(heap[left + 1], heap[least])) least = left + 1
      if (least === at) return
      this.#swap(at, least)
      at = least
    }
  }

  #swap(a: number, b: number): void {
    const left = this.#heap[a]
    const right = this.#heap[b]
    if (left === undefined || right === undefined) return
    this.#heap[a] = right
    this.#heap[b] = left
  }
}

function keyOf({ address, timer }: Due): string {
  return `${address}#${timer}`
}

function isBefore(a: Due | undefined, b: Due | undefined): boolean {
  if (a === undefined || b === undefined) return false
  if (a.dueMs !== b.dueMs) return a.dueMs < b.dueMs
  if (a.address !== b.address) return a.address < b.address
  return a.timer < b.timer
}

/**
 * Journal time: the last record's time plus what the leader saw pass since it began. It stands still while no leader
 * observes, so a bake time that a crash interrupts goes on where it was and is never over at once after a restart.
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
