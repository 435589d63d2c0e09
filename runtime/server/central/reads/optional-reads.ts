import { isKonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Clock } from '../../../lib/ports/clock.ts'

/** How long a response waits for a detail that it can do without. */
export const OPTIONAL_READ_WAIT_MS = 2_000

/**
 * Storage reads for optional details of a response. They run one at a time, so they never crowd out writes in the
 * journal's queue. A read that outlasts the wait continues, and can fill a cache for the next request.
 */
export class OptionalReads<Result> {
  readonly #clock: Pick<Clock, 'startTimer'>
  readonly #pending = new Map<string, Promise<Result | undefined>>()
  #last: Promise<unknown> = Promise.resolve()

  constructor(clock: Pick<Clock, 'startTimer'>) {
    this.#clock = clock
  }

  /** Undefined if storage fails or is slow. Concurrent calls with one key share a read. */
  attempt(key: string, read: () => Promise<Result | undefined>): Promise<Result | undefined> {
    const reading = this.#pending.get(key) ?? this.#enqueue(key, read)
    return new Promise((resolve, reject) => {
      const cancel = this.#clock.startTimer(OPTIONAL_READ_WAIT_MS, () => resolve(undefined))
      void reading.then(resolve, reject).finally(cancel)
    })
  }

  #enqueue(key: string, read: () => Promise<Result | undefined>): Promise<Result | undefined> {
    const reading = this.#last
      .then(read)
      .catch((thrown: unknown) => {
        if (!isKonorError(thrown)) throw thrown
        return undefined
      })
      .finally(() => this.#pending.delete(key))
    this.#pending.set(key, reading)
    this.#last = Promise.allSettled([reading])
    return reading
  }
}
