import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { meanOfMeasured } from '../../actors/domain/measurement.ts'
import { LINK_MEASURED_MEANS_MAX } from '../../actors/domain/message-bounds.ts'
import type { MeasuredMean, MeasuredMessage } from '../../runtime/network/links/protocol.ts'
import type { CancelTimer, Clock } from '../../runtime/lib/ports/clock.ts'
import type { Measured } from '../socket/session-context.ts'

/** Interval between reports to central while there are new measurements. */
export const SEND_INTERVAL_MS = 10_000
/** The first report after a pause or for a new revision is sent sooner, because a rollout may be waiting for it. */
export const FIRST_SEND_MS = 1_000

export interface MeasurementsOptions {
  readonly clock: Clock
  /** Returns false if the message was not sent. Its data is then included in the next one. */
  readonly send: (message: MeasuredMessage) => boolean
}

type MetricSum = Omit<MeasuredMean, 'mean'> & { readonly sum: number }

/**
 * Aggregates measurements from local processes by group, revision and metric until they are sent to central. During an
 * outage the sums grow, but their number stays bounded.
 */
export class Measurements {
  readonly #options: MeasurementsOptions
  readonly #sums = new Map<string, MetricSum>()
  /** The newest measured revision, by group. */
  readonly #newest = new Map<string, number>()
  #startedAtMs = 0
  #sentAtMs = -Infinity
  #cancel: CancelTimer | undefined
  #stopped = false

  constructor(options: MeasurementsOptions) {
    this.#options = options
  }

  /**
   * Adds measurements. Throws `KONOR_SOCKET_REPORT_REFUSED` and adds none if the node would have too many distinct
   * metrics.
   */
  record({ group, revision, metrics }: Measured): void {
    if (this.#stopped) return
    const entries = Object.entries(metrics).map(([metric, value]) => ({
      key: `${group} ${revision} ${metric}`,
      metric,
      value,
    }))
    const further = entries.filter(({ key }) => !this.#sums.has(key)).length
    if (this.#sums.size + further > LINK_MEASURED_MEANS_MAX) {
      const message = `the processes on this node report more than ${LINK_MEASURED_MEANS_MAX} different metrics`
      throw new KonorError('KONOR_SOCKET_REPORT_REFUSED', message)
    }
    if (revision > (this.#newest.get(group) ?? 0)) {
      this.#newest.set(group, revision)
      // Central dates a report by its first sample, and a check ignores reports from before its rollout.
      this.#flush()
      this.#sentAtMs = -Infinity
      this.#cancel?.()
      this.#cancel = undefined
    }
    if (this.#sums.size === 0) this.#startedAtMs = this.#options.clock.monotonicMs()
    for (const { key, metric, value } of entries) {
      const { count, sum } = this.#sums.get(key) ?? { count: 0, sum: 0 }
      this.#sums.set(key, { group, revision, metric, count: count + 1, sum: sum + value })
    }
    this.#arm()
  }

  stop(): void {
    this.#stopped = true
    this.#cancel?.()
    this.#flush()
  }

  #arm(): void {
    if (this.#cancel !== undefined || this.#stopped || this.#sums.size === 0) return
    const { clock } = this.#options
    const dueMs = this.#sentAtMs + SEND_INTERVAL_MS - clock.monotonicMs()
    this.#cancel = clock.startTimer(Math.max(FIRST_SEND_MS, dueMs), () => {
      this.#cancel = undefined
      this.#flush()
      this.#arm()
    })
  }

  #flush(): void {
    if (this.#sums.size === 0) return
    const { clock, send } = this.#options
    this.#sentAtMs = clock.monotonicMs()
    const overMs = Math.round(this.#sentAtMs - this.#startedAtMs)
    const means = [...this.#sums.values()].map(({ sum, ...measured }) => ({
      ...measured,
      mean: meanOfMeasured({ count: measured.count, sum }),
    }))
    if (send({ t: 'measured', overMs, means })) this.#sums.clear()
  }
}
