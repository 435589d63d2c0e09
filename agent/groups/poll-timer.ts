import type { CancelTimer, Clock } from '../../runtime/lib/ports/clock.ts'

const POLL_MS = 1_000

/** Polls at the start of each second, so that an answer covers one bucket of the history. */
export class PollTimer {
  readonly #clock: Clock
  readonly #onFired: (isNewSecond: boolean) => void
  #cancel: CancelTimer | undefined
  /** The time of the last poll, while later ones are skipped. */
  #skippingSinceMs: number | undefined

  /** @param onFired a real timer may fire early, and so within the second of the last poll. */
  constructor(clock: Clock, onFired: (isNewSecond: boolean) => void) {
    this.#clock = clock
    this.#onFired = onFired
  }

  /** Schedules one poll, unless one is scheduled or polls are skipped. */
  start(): void {
    if (this.#cancel !== undefined || this.#skippingSinceMs !== undefined) return
    const nowMs = this.#clock.monotonicMs()
    this.#arm(nowMs, Math.ceil(POLL_MS - (nowMs % POLL_MS)))
  }

  /** Postpones the scheduled poll to the last second before a monotonic time, which may be infinite. */
  skipUntil(atMs: number): void {
    const nowMs = this.#clock.monotonicMs()
    const polls = Math.floor((atMs - nowMs) / POLL_MS)
    if (this.#cancel === undefined || polls <= 1) return
    this.stop()
    this.#skippingSinceMs = nowMs
    if (polls < Infinity) this.#arm(nowMs, polls * POLL_MS)
  }

  /** Ends the skipping. The next poll comes when it would have come without it. */
  resume(): void {
    const sinceMs = this.#skippingSinceMs
    if (sinceMs === undefined) return
    this.stop()
    this.#arm(sinceMs, POLL_MS - ((this.#clock.monotonicMs() - sinceMs) % POLL_MS))
  }

  stop(): void {
    this.#cancel?.()
    this.#cancel = undefined
    this.#skippingSinceMs = undefined
  }

  #arm(sinceMs: number, delayMs: number): void {
    this.#cancel = this.#clock.startTimer(delayMs, () => {
      this.#cancel = undefined
      this.#skippingSinceMs = undefined
      this.#onFired(secondOf(this.#clock.monotonicMs()) > secondOf(sinceMs))
    })
  }
}

export function secondOf(monotonicMs: number): number {
  return Math.floor(monotonicMs / POLL_MS)
}
