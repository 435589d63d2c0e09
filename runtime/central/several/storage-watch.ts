import { CLUSTER } from '../../../actors/vocabulary/addresses.ts'
import type { Condition } from '../../analytics/watch-conditions.ts'
import type { Metrics } from '../../api/metrics/create-metrics.ts'
import type { Fill } from '../../journal/jetstream/log-storage.ts'
import type { CancelTimer, Clock } from '../../ports/clock.ts'
import type { Logger } from '../../ports/logger.ts'

const LOOK_EVERY_MS = 10_000
/** Early, since a full log cannot even record its own alert. */
const WARN_AT_SHARE = 0.75
/** A warning ends only well below where it began, so that it does not come and go with each checkpoint. */
const CALM_AT_SHARE = 0.7
const MIB = 1024 * 1024

export interface StorageWatchOptions {
  /** Undefined while the servers do not answer. Never throws. */
  read(): Promise<readonly Fill[] | undefined>
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
}

/** Looks how full the storage of NATS is, and warns of it in the log, as an alert and in metrics. */
export class StorageWatch {
  readonly condition: Condition = {
    kind: 'log-storage',
    whyOver: 'the storage of NATS has room again',
    look: () => this.#fills && (this.#isLow ? [{ subject: CLUSTER, summary: this.detail }] : []),
  }
  readonly #options: StorageWatchOptions
  #fills: readonly Fill[] | undefined
  #isLow = false
  #cancel: CancelTimer = () => {}
  #isStopped = false

  constructor(options: StorageWatchOptions) {
    this.#options = options
    void this.#look()
  }

  /** What the servers said last. */
  get detail(): string {
    const fills = this.#fills
    if (fills === undefined) return 'the servers have not said yet how much they store'
    const figures = fills.map(describe).join('; ')
    if (this.#isLow)
      return `the storage of NATS is running out: ${figures}. Give it more, or drop old history with --keep-history`
    const isBounded = fills.some(({ maxBytes }) => maxBytes !== undefined)
    return isBounded ? figures : `${figures}; no limit is known, so nothing warns: give --nats-max-file-store`
  }

  stop(): void {
    this.#isStopped = true
    this.#cancel()
  }

  async #look(): Promise<void> {
    const { read, clock } = this.#options
    const fills = await read()
    if (this.#isStopped) return
    if (fills !== undefined) this.#take(fills)
    this.#cancel = clock.startTimer(LOOK_EVERY_MS, () => void this.#look())
  }

  #take(fills: readonly Fill[]): void {
    const { logger, metrics } = this.#options
    const wasLow = this.#isLow
    this.#fills = fills
    this.#isLow = fills.some(fill => shareOf(fill) >= (wasLow ? CALM_AT_SHARE : WARN_AT_SHARE))
    if (this.#isLow && !wasLow) logger.warn({}, this.detail)
    if (wasLow && !this.#isLow) logger.info({}, `${this.condition.whyOver}: ${this.detail}`)
    metrics.resetGauge('konor_log_storage_bytes')
    metrics.resetGauge('konor_log_storage_max_bytes')
    for (const { of, usedBytes, maxBytes } of fills) {
      metrics.set('konor_log_storage_bytes', { of }, usedBytes)
      if (maxBytes !== undefined) metrics.set('konor_log_storage_max_bytes', { of }, maxBytes)
    }
  }
}

function shareOf({ usedBytes, maxBytes = Infinity }: Fill): number {
  return usedBytes / maxBytes
}

function describe(fill: Fill): string {
  const { of, usedBytes, maxBytes } = fill
  const mib = (bytes: number): string => `${(bytes / MIB).toFixed(1)} MiB`
  const bound = maxBytes === undefined ? '' : ` of ${mib(maxBytes)} (${Math.floor(100 * shareOf(fill))} %)`
  const amount = `${mib(usedBytes)}${bound}`
  return of === 'server' ? `the journal takes ${amount} on each server` : `the account takes ${amount}`
}
