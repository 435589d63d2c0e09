import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import {
  ADDRESSES_REMEMBERED_MAX,
  REDEEM_FAILURE_REFILL_MS,
  REDEEM_FAILURES_PER_ADDRESS_MAX,
  REDEEMS_AT_ONCE_PER_ADDRESS_MAX,
} from './link-host-options.ts'
import { setNewest } from '../../../lib/collections/bounded-map.ts'

/** The failure allowance and the running and queued redemptions of one address. */
interface Attempts {
  /** Redemptions that have entered and not finished, including one that is just being woken. */
  present: number
  failuresLeft: number
  refilledAtMs: number
  underWay: number
  readonly waiting: (() => void)[]
}

/**
 * Limits token guessing with a token bucket per address that only failed redemptions drain. A thousand agents behind
 * one address can join at full speed, while a guesser gets ten attempts per minute.
 */
export class RedeemLimiter {
  readonly #clock: Clock
  readonly #addresses = new Map<string, Attempts>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Number of tracked addresses. */
  get size(): number {
    return this.#addresses.size
  }

  /** Queues and runs one redemption. Throws `KONOR_LINK_ATTEMPTS` if the address has failed too often. */
  async run<T>(
    address: string,
    redeem: () => Promise<T>,
    isFailure: (thrown: unknown) => boolean,
  ): Promise<T> {
    const attempts = this.#attemptsOf(address)
    attempts.present++
    try {
      while (attempts.underWay >= REDEEMS_AT_ONCE_PER_ADDRESS_MAX)
        await new Promise<void>(resolve => attempts.waiting.push(resolve))
      this.#refill(attempts)
      if (attempts.failuresLeft < 1)
        throw new KonorError(
          'KONOR_LINK_ATTEMPTS',
          'too many invalid tokens from this address: try again later',
          {
            details: { bound: 'REDEEM_FAILURES_PER_ADDRESS_MAX', max: REDEEM_FAILURES_PER_ADDRESS_MAX },
          },
        )
      return await this.#redeem(attempts, redeem, isFailure)
    } finally {
      attempts.present--
      attempts.waiting.shift()?.()
      this.#forgetIfIdle(address, attempts)
    }
  }

  async #redeem<T>(
    attempts: Attempts,
    redeem: () => Promise<T>,
    isFailure: (thrown: unknown) => boolean,
  ): Promise<T> {
    attempts.underWay++
    try {
      return await redeem()
    } catch (thrown) {
      if (isFailure(thrown)) attempts.failuresLeft--
      throw thrown
    } finally {
      attempts.underWay--
    }
  }

  #attemptsOf(address: string): Attempts {
    const attempts = this.#addresses.get(address) ?? {
      present: 0,
      failuresLeft: REDEEM_FAILURES_PER_ADDRESS_MAX,
      refilledAtMs: this.#clock.monotonicMs(),
      underWay: 0,
      waiting: [],
    }
    // The map stays in least recently used order.
    setNewest(this.#addresses, address, attempts, ADDRESSES_REMEMBERED_MAX)
    return attempts
  }

  #refill(attempts: Attempts): void {
    const nowMs = this.#clock.monotonicMs()
    const refilled = attempts.failuresLeft + (nowMs - attempts.refilledAtMs) / REDEEM_FAILURE_REFILL_MS
    attempts.failuresLeft = Math.min(REDEEM_FAILURES_PER_ADDRESS_MAX, refilled)
    attempts.refilledAtMs = nowMs
  }

  #forgetIfIdle(address: string, attempts: Attempts): void {
    if (attempts.present === 0 && attempts.failuresLeft >= REDEEM_FAILURES_PER_ADDRESS_MAX)
      this.#addresses.delete(address)
  }
}
