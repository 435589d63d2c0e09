import { backoffMs } from '../../runtime/lib/io/backoff.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import type { Random } from '../../runtime/lib/ports/random.ts'

/** Maximum consecutive restarts after crashes. The count resets after `STEADY_MS` of uptime or a successful change. */
export const RESTARTS_MAX = 10
/** Ten restarts span at least a minute, which is enough for a database to recover. */
const RESTARTS = { minMs: 250, maxMs: 30_000 }
export const STEADY_MS = 30_000

/** Counts a command's consecutive crashes, and decides whether and when it restarts. */
export class RestartBudget {
  readonly #clock: Clock
  readonly #random: Random
  #crashes = 0
  #startedMs = 0

  constructor(clock: Clock, random: Random) {
    this.#clock = clock
    this.#random = random
  }

  get isExhausted(): boolean {
    return this.#crashes > RESTARTS_MAX
  }

  /** Whether one more crash exhausts the budget. */
  get isLastStart(): boolean {
    return this.#crashes >= RESTARTS_MAX
  }

  recordStart(): void {
    this.#startedMs = this.#clock.monotonicMs()
  }

  recordCrash(): void {
    this.#crashes++
  }

  reset(): void {
    this.#crashes = 0
  }

  resetIfSteady(): void {
    if (this.#clock.monotonicMs() - this.#startedMs > STEADY_MS) this.reset()
  }

  /** Equal jitter: waits at least half the backoff, or bad luck could exhaust all restarts in seconds. */
  nextDelayMs(): number {
    return backoffMs(RESTARTS, this.#crashes, (1 + this.#random.fraction()) / 2)
  }
}
