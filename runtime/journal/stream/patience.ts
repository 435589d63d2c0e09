import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { backoffMs } from '../../lib/ports/backoff.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import type { Random } from '../../lib/ports/random.ts'

/** The longest that one operation goes on trying before it says that it cannot. */
export const PATIENCE_MS = 30_000
const PAUSES = { minMs: 20, maxMs: 2_000 }

/** The pauses between two tries. All of them end when the journal closes. */
export class Waits {
  readonly #clock: Clock
  readonly #random: Random
  readonly #wakers = new Set<() => void>()
  #isClosed = false

  constructor(clock: Clock, random: Random) {
    this.#clock = clock
    this.#random = random
  }

  /** Pauses for one operation, which may go on for `forMs`. */
  begin(forMs: number = PATIENCE_MS): Patience {
    return new Patience(this, this.#clock.monotonicMs() + forMs)
  }

  nowMs(): number {
    return this.#clock.monotonicMs()
  }

  fraction(): number {
    return this.#random.fraction()
  }

  /** Every wait ends with `KONOR_JOURNAL_CLOSED`, also those that begin later. */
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

/** Pauses that back off, until the time of an operation has run out. */
export class Patience {
  readonly #waits: Waits
  readonly #untilMs: number
  #failures = 0

  constructor(waits: Waits, untilMs: number) {
    this.#waits = waits
    this.#untilMs = untilMs
  }

  /** Pauses before the next try; false, without a pause, when the time has run out. */
  async pause(): Promise<boolean> {
    const leftMs = this.#untilMs - this.#waits.nowMs()
    if (leftMs <= 0) return false
    const pauseMs = backoffMs(PAUSES, ++this.#failures, this.#waits.fraction())
    await this.#waits.sleep(Math.min(pauseMs, leftMs))
    return true
  }
}
