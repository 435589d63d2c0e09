import type { CancelTimer, Clock } from './clock.ts'
import { MinHeap } from '../collections/min-heap.ts'

interface Timer {
  readonly deadlineMs: number
  readonly order: number
  fire: (() => void) | undefined
}

/** The default wall-clock start: 2025-01-01T00:00:00Z. */
const WALL_START_MS = Date.UTC(2025, 0, 1)

/**
 * A discrete-event simulation clock. Time passes only when the caller advances it, and jumps from timer to timer.
 * Timers fire exactly at their deadline, ordered by deadline and then insertion, so runs are reproducible.
 */
export class VirtualClock implements Clock {
  #nowMs = 0
  #wallOffsetMs: number
  #order = 0
  #cancelled = 0
  readonly #heap = new MinHeap(before)

  constructor(options: { readonly wallStartMs?: number } = {}) {
    this.#wallOffsetMs = options.wallStartMs ?? WALL_START_MS
  }

  monotonicMs(): number {
    return this.#nowMs
  }

  wallMs(): number {
    return this.#nowMs + this.#wallOffsetMs
  }

  /** Moves only the wall clock, in either direction, as an operator or NTP might. */
  jumpWallBy(ms: number): void {
    this.#wallOffsetMs += ms
  }

  /** The number of timers that have neither fired nor been canceled. */
  get pending(): number {
    return this.#heap.size - this.#cancelled
  }

  /** The next deadline in monotonic milliseconds, or `undefined` if no timer is pending. */
  get nextDeadlineMs(): number | undefined {
    this.#dropCancelled()
    return this.#heap.first?.deadlineMs
  }

  startTimer(delayMs: number, fire: () => void): CancelTimer {
    const timer: Timer = { deadlineMs: this.#nowMs + Math.max(0, delayMs), order: this.#order++, fire }
    this.#heap.push(timer)
    return () => {
      if (timer.fire === undefined) return
      timer.fire = undefined
      this.#cancelled++
      if (this.#cancelled > 64 && this.#cancelled * 2 > this.#heap.size) this.#rebuild()
    }
  }

  /** Advances to the next timer and fires it. Returns false if no timer is pending. */
  step(): boolean {
    this.#dropCancelled()
    const timer = this.#heap.pop()
    if (timer?.fire === undefined) return false
    const fire = timer.fire
    timer.fire = undefined
    this.#nowMs = timer.deadlineMs
    fire()
    return true
  }

  /** Advances by `ms` and fires all due timers, including those started in the meantime. */
  advanceBy(ms: number): void {
    const untilMs = this.#nowMs + ms
    for (let next = this.nextDeadlineMs; next !== undefined && next <= untilMs; next = this.nextDeadlineMs)
      this.step()
    this.#nowMs = Math.max(this.#nowMs, untilMs)
  }

  /**
   * Fires timers for at most `maxMs` of virtual time. Returns true if none remain, and leaves the clock at the last
   * deadline. Returns false if the time ran out first.
   */
  runUntilIdle(maxMs: number): boolean {
    const untilMs = this.#nowMs + maxMs
    for (let next = this.nextDeadlineMs; next !== undefined; next = this.nextDeadlineMs) {
      if (next > untilMs) {
        this.#nowMs = untilMs
        return false
      }
      this.step()
    }
    return true
  }

  #dropCancelled(): void {
    while (this.#heap.size > 0 && this.#heap.first?.fire === undefined) {
      this.#heap.pop()
      this.#cancelled--
    }
  }

  #rebuild(): void {
    this.#heap.retain(timer => timer.fire !== undefined)
    this.#cancelled = 0
  }
}

function before(a: Timer, b: Timer): boolean {
  return a.deadlineMs < b.deadlineMs || (a.deadlineMs === b.deadlineMs && a.order < b.order)
}
