import type { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { type Backoff, backoffMs } from '../../runtime/lib/io/backoff.ts'
import { retryAfterMsOf } from '../../runtime/lib/io/http-response.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'

const BACKOFF: Backoff = { minMs: 1_000, maxMs: 15_000 }
/** A rollback also has to wait this long. */
const RETRY_AFTER_MS_MAX = 300_000

/** Pauses all requests while the API is overloaded or unreachable. */
export class RequestPacing {
  readonly #clock: Clock
  #failures = 0
  #pause: { readonly untilMs: number; readonly error: KonorError } | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Repeats the error that started the pause. Waiting instead would hide it, and delay a shutdown. */
  throwIfPaused(): void {
    if (this.#pause !== undefined && this.#isPaused) throw this.#pause.error
  }

  recordSuccess(): void {
    if (!this.#isPaused) this.#failures = 0
  }

  recordFailure(error: KonorError, retryAfter?: string): void {
    // Requests that were sent together count as one failure.
    if (!this.#isPaused) this.#failures++
    const askedMs = Math.min(retryAfterMsOf(retryAfter, this.#clock.wallMs()) ?? 0, RETRY_AFTER_MS_MAX)
    const untilMs = this.#clock.monotonicMs() + Math.max(askedMs, backoffMs(BACKOFF, this.#failures, 1))
    if (untilMs > (this.#pause?.untilMs ?? -Infinity)) this.#pause = { untilMs, error }
  }

  get #isPaused(): boolean {
    return this.#clock.monotonicMs() < (this.#pause?.untilMs ?? -Infinity)
  }
}
