import { type KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import type { Metrics } from '../../api/metrics/create-metrics.ts'
import type { Appended, Leader } from '../../../core/leader/leader.ts'
import type { CancelTimer, Clock } from '../../../lib/ports/clock.ts'
import { countAppended } from './feed-metrics.ts'
import type { HealthCheck } from '../reads/health-view.ts'

/** Between two test writes while writes fail. Clients send none, since this central says that it is not ready. */
const TRY_EVERY_MS = 5_000

/** Knows whether writes become durable, for `/health/ready` and `konor_journal_writable`. */
export class WriteWatch {
  readonly #clock: Clock
  readonly #metrics: Metrics
  #refusal: KonorError | undefined
  #leader: Leader | undefined
  #cancel: CancelTimer | undefined

  /** @param isLost whether the log itself takes nothing, from anybody. */
  constructor(clock: Clock, metrics: Metrics, isLost: () => boolean = () => false) {
    this.#clock = clock
    this.#metrics = metrics
    metrics.onScrape(() =>
      metrics.set('konor_journal_writable', {}, this.#refusal === undefined && !isLost() ? 1 : 0),
    )
  }

  appended(appended: Appended): void {
    this.#refusal = undefined
    countAppended(this.#metrics, appended)
  }

  refused(cause: KonorError): void {
    this.#refusal = cause
    this.#cancel ??= this.#clock.startTimer(TRY_EVERY_MS, () => {
      this.#cancel = undefined
      // A barrier changes nothing. What becomes of it is told to `appended` and `refused`, unless it came to neither.
      this.#leader
        ?.submit(() => ({ input: { route: 'barrier', by: 'system', scopes: ['admin'], body: {} } }))
        .catch(() => this.#refusal && this.refused(this.#refusal))
    })
  }

  /** The leader through which a write is tried. */
  follow(leader: Leader): void {
    this.#leader = leader
  }

  /** Writes are another central's now. */
  forget(): void {
    this.#refusal = undefined
    this.#leader = undefined
  }

  check(): HealthCheck {
    const refusal = this.#refusal
    const detail = refusal === undefined ? 'accepting writes' : `not accepting writes: ${refusal.message}`
    return { name: 'journal', ok: refusal === undefined, detail }
  }

  stop(): void {
    this.#cancel?.()
    this.#leader = undefined
  }
}
