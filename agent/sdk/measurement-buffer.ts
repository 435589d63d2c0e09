import { isMeasurable, isMetricName, meanOfMeasured } from '../../actors/domain/measurement.ts'
import type { CancelTimer, Clock } from '../../runtime/lib/ports/clock.ts'
import { METRICS_PER_REPORT_MAX } from '../socket/socket-limits.ts'

/** Measurements are averaged over this window, so a process may report every request. */
export const MEASUREMENT_FLUSH_MS = 1_000

/** Finite numbers by metric name, measured while the process ran one revision. */
export interface MeasuredMeans {
  readonly revision: number
  readonly metrics: Readonly<Record<string, number>>
}

export interface MeasurementBufferOptions {
  readonly clock: Clock
  /** Returns the revision that the process currently runs. */
  readonly revision: () => number
  /** Sends the means to the agent, or drops them while disconnected. */
  readonly send: (means: MeasuredMeans) => void
  /** Warns the developer once about an invalid measurement. */
  readonly warn: (message: string) => void
}

/** Aggregates a process's measurements for the agent. It never throws, because metrics must not crash a process. */
export class MeasurementBuffer {
  readonly #options: MeasurementBufferOptions
  readonly #sums = new Map<string, { count: number; sum: number }>()
  readonly #warned = new Set<string>()
  #revision = 0
  #cancel: CancelTimer | undefined
  #closed = false

  constructor(options: MeasurementBufferOptions) {
    this.#options = options
  }

  report(metric: string, value: number): void {
    if (this.#closed) return
    const problem = whyInvalidMeasurement(metric, value)
    if (problem !== undefined) return this.#warnOnce(problem)
    const revision = this.#options.revision()
    // Measurements from before a change must not be attributed to the new revision.
    if (revision !== this.#revision) this.flush()
    this.#revision = revision
    const { count, sum } = this.#sums.get(metric) ?? { count: 0, sum: 0 }
    if (count === 0 && this.#sums.size >= METRICS_PER_REPORT_MAX)
      return this.#warnOnce(`more than ${METRICS_PER_REPORT_MAX} different measurements: dropping the rest`)
    this.#sums.set(metric, { count: count + 1, sum: sum + value })
    this.#cancel ??= this.#options.clock.startTimer(MEASUREMENT_FLUSH_MS, () => this.flush())
  }

  /** Sends the accumulated means. */
  flush(): void {
    this.#cancel?.()
    this.#cancel = undefined
    if (this.#sums.size === 0) return
    const metrics = Object.fromEntries([...this.#sums].map(([metric, sum]) => [metric, meanOfMeasured(sum)]))
    this.#sums.clear()
    this.#options.send({ revision: this.#revision, metrics })
  }

  close(): void {
    this.flush()
    this.#closed = true
  }

  #warnOnce(message: string): void {
    if (this.#warned.has(message) || this.#warned.size >= METRICS_PER_REPORT_MAX) return
    this.#warned.add(message)
    this.#options.warn(message)
  }
}

/** Returns why a measurement is invalid, or undefined if it is valid. */
export function whyInvalidMeasurement(metric: unknown, value: unknown): string | undefined {
  if (typeof metric !== 'string' || !isMetricName(metric))
    return `${JSON.stringify(metric)} is not a valid measurement name: use a name such as errorRate`
  if (isMeasurable(value)) return undefined
  return `${metric} was reported as ${String(value)}: the value must be a finite number up to 2^53`
}
