import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import { meanOfMeasured } from '../../actors/vocabulary/measurement.ts'
import { LINK_MEASURED_MEANS_MAX } from '../../runtime/network/links/message-bounds.ts'
import type { MeasuredMean, MeasuredMessage } from '../../runtime/network/links/protocol.ts'
import type { CancelTimer, Clock } from '../../runtime/lib/ports/clock.ts'
import type { Measured } from '../socket/session-context.ts'

/** How often central is told what was measured, while there is something new. */
export const MEASURED_EVERY_MS = 10_000
/** The first word after a pause, and of a new revision, comes sooner: a rollout may wait for it. */
export const MEASURED_FIRST_MS = 1_000

export interface MeasurementsOptions {
  readonly clock: Clock
  /** False: central did not get it, and it is said again with what follows. */
  readonly send: (message: MeasuredMessage) => boolean
}

type Summed = Omit<MeasuredMean, 'mean'> & { readonly sum: number }

/**
 * What local processes measure, summed up for each group, revision and name until central has it. While central is away
 * the sums go on growing and their number does not.
 */
export class Measurements {
  readonly #options: MeasurementsOptions
  readonly #sums = new Map<string, Summed>()
  /** The newest revision that was measured, by group. */
  readonly #newest = new Map<string, number>()
  #beganMs = 0
  #saidMs = -Infinity
  #cancel: CancelTimer | undefined
  #stopped = false

  constructor(options: MeasurementsOptions) {
    this.#options = options
  }

  /** Throws `KONOR_SOCKET_REPORT_REFUSED`, and takes nothing, when the node measures too many different things. */
  take({ group, revision, metrics }: Measured): void {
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
    if (this.#sums.size === 0) this.#beganMs = this.#options.clock.monotonicMs()
    for (const { key, metric, value } of entries) {
      const { count, sum } = this.#sums.get(key) ?? { count: 0, sum: 0 }
      this.#sums.set(key, { group, revision, metric, count: count + 1, sum: sum + value })
    }
    if (revision > (this.#newest.get(group) ?? 0)) {
      this.#newest.set(group, revision)
      this.#saidMs = -Infinity
      this.#cancel?.()
      this.#cancel = undefined
    }
    this.#arm()
  }

  stop(): void {
    this.#stopped = true
    this.#cancel?.()
    this.#say()
  }

  #arm(): void {
    if (this.#cancel !== undefined || this.#stopped || this.#sums.size === 0) return
    const { clock } = this.#options
    const dueMs = this.#saidMs + MEASURED_EVERY_MS - clock.monotonicMs()
    this.#cancel = clock.startTimer(Math.max(MEASURED_FIRST_MS, dueMs), () => {
      this.#cancel = undefined
      this.#say()
      this.#arm()
    })
  }

  #say(): void {
    if (this.#sums.size === 0) return
    const { clock, send } = this.#options
    this.#saidMs = clock.monotonicMs()
    const overMs = Math.round(this.#saidMs - this.#beganMs)
    const means = [...this.#sums.values()].map(({ sum, ...measured }) => ({
      ...measured,
      mean: meanOfMeasured({ count: measured.count, sum }),
    }))
    if (send({ t: 'measured', overMs, means })) this.#sums.clear()
  }
}
