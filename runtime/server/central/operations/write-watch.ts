import { type KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Metrics } from '../../api/metrics/create-metrics.ts'
import type { Appended, Leader } from '../../../core/leader/leader.ts'
import type { CancelTimer, Clock } from '../../../lib/ports/clock.ts'
import { countAppended } from './feed-metrics.ts'
import type { HealthCheck } from '../reads/health-view.ts'

/** Interval between probe writes while writes fail. Clients send none, because central reports that it is not ready. */
const PROBE_INTERVAL_MS = 5_000

/** Tracks whether writes become durable, for `/health/ready` and `konor_journal_writable`. */
export class WriteWatch {
  readonly #clock: Clock
  readonly #metrics: Metrics
  #refusal: KonorError | undefined
  #leader: Leader | undefined
  #cancel: CancelTimer | undefined

  /** @param isLost Whether the log rejects writes from all centrals. */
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
    this.#cancel ??= this.#clock.startTimer(PROBE_INTERVAL_MS, () => {
      this.#cancel = undefined
      // A barrier is a no-op. Its outcome arrives through `appended` or `refused`. If it fails before either, schedule
      // another probe.
      this.#leader
        ?.submit(() => ({ input: { route: 'barrier', by: 'system', scopes: ['admin'], body: {} } }))
        .catch(() => this.#refusal && this.refused(this.#refusal))
    })
  }

  /** Sets the leader used for probe writes. */
  follow(leader: Leader): void {
    this.#leader = leader
  }

  /** Call when another central takes over writes. */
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
