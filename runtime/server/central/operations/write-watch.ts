import { type KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Metrics } from '../../api/metrics/create-metrics.ts'
import type { Appended, Leader } from '../../../core/leader/leader.ts'
import type { CancelTimer, Clock } from '../../../lib/ports/clock.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import { HANG_MS, HangWatch } from '../../../lib/ports/hang-watch.ts'
import { countAppended } from './feed-metrics.ts'
import type { HealthCheck } from '../reads/health-view.ts'

/** Interval between probe writes while writes fail. Clients send none, because central reports that it is not ready. */
const PROBE_INTERVAL_MS = 5_000
const HUNG = `a journal write has not ended for ${HANG_MS / 1_000} s: check the journal's disk`

/** Tracks whether writes become durable, for `/health/ready` and `konor_journal_writable`. */
export class WriteWatch {
  readonly #clock: Clock
  readonly #metrics: Metrics
  readonly #hangs: HangWatch
  #refusal: KonorError | undefined
  #leader: Leader | undefined
  #cancel: CancelTimer | undefined

  /** @param isLost Whether the log rejects writes from all centrals. */
  constructor(
    { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
    metrics: Metrics,
    isLost: () => boolean = () => false,
  ) {
    this.#clock = clock
    this.#metrics = metrics
    this.#hangs = new HangWatch(clock, isHung =>
      isHung ? logger.error({}, HUNG) : logger.info({}, 'the delayed journal write has ended'),
    )
    metrics.onScrape(() => metrics.set('konor_journal_writable', {}, this.check().ok && !isLost() ? 1 : 0))
  }

  appending(append: Promise<unknown>): void {
    this.#hangs.track(append)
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
    this.#hangs.reset()
    this.#refusal = undefined
    this.#leader = undefined
  }

  check(): HealthCheck {
    const refusal = this.#hangs.isHung ? HUNG : this.#refusal?.message
    const detail = refusal === undefined ? 'accepting writes' : `not accepting writes: ${refusal}`
    return { name: 'journal', ok: refusal === undefined, detail }
  }

  stop(): void {
    this.#hangs.reset()
    this.#cancel?.()
    this.#leader = undefined
  }
}
