import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { backoffMs } from '../../lib/io/backoff.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import type { Random } from '../../lib/ports/random.ts'

/** The maximum time for which one operation retries before it fails. */
export const RETRY_BUDGET_MS = 30_000
const BACKOFF = { minMs: 20, maxMs: 2_000 }

/** The delays between retries. Closing the journal interrupts all of them. */
export class RetryDelays {
  readonly #clock: Clock
  readonly #random: Random
  readonly #wakers = new Set<() => void>()
  #isClosed = false

  constructor(clock: Clock, random: Random) {
    this.#clock = clock
    this.#random = random
  }

  /** Starts a retry budget of `forMs` for one operation. */
  begin(forMs: number = RETRY_BUDGET_MS): RetryBudget {
    return new RetryBudget(this, this.#clock.monotonicMs() + forMs)
  }

  nowMs(): number {
    return this.#clock.monotonicMs()
  }

  fraction(): number {
    return this.#random.fraction()
  }

  /** Fails all current and future waits with `KONOR_JOURNAL_CLOSED`. */
  close(): void {
    this.#isClosed = true
    for (const wake of this.#wakers) wake()
  }

  async sleep(delayMs: number): Promise<void> {
    if (!this.#isClosed)
      await new Promise<void>(resolve => {
        const wake = (): void => {
          cancel()
          this.#wakers.delete(wake)
          resolve()
        }
        const cancel = this.#clock.startTimer(delayMs, wake)
        this.#wakers.add(wake)
      })
    if (this.#isClosed)
      throw new KonorError('KONOR_JOURNAL_CLOSED', 'the journal was closed while it waited for NATS')
  }
}

/** Exponential backoff until an operation's deadline. */
export class RetryBudget {
  readonly #waits: RetryDelays
  readonly #untilMs: number
  #failures = 0

  constructor(waits: RetryDelays, untilMs: number) {
    this.#waits = waits
    this.#untilMs = untilMs
  }

  /** Waits before the next attempt. Returns false immediately if the deadline has passed. */
  async pause(): Promise<boolean> {
    const leftMs = this.#untilMs - this.#waits.nowMs()
    if (leftMs <= 0) return false
    const pauseMs = backoffMs(BACKOFF, ++this.#failures, this.#waits.fraction())
    await this.#waits.sleep(Math.min(pauseMs, leftMs))
    return true
  }
}
