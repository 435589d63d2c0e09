import type { Holder } from '../../control/caller.ts'
import type { Clock } from '../../ports/clock.ts'
import type { Random } from '../../ports/random.ts'

export const SIGN_IN_CODE_MS = 10 * 60 * 1000
/** Codes that wait to be used; a further one takes the place of the oldest. */
export const SIGN_IN_CODES_MAX = 1_000

interface Waiting {
  readonly holder: Holder
  readonly untilMs: number
}

/**
 * Codes that sign a browser in, once, with the key that had them made. They are in memory alone: a central that starts
 * again has forgotten them, so that none can be used twice.
 */
export class SignInCodes {
  readonly #clock: Clock
  readonly #random: Random
  readonly #waiting = new Map<string, Waiting>()

  constructor(clock: Clock, random: Random) {
    this.#clock = clock
    this.#random = random
  }

  create(holder: Holder): { readonly code: string; readonly expiresInMs: number } {
    const code = Buffer.from(this.#random.bytes(18)).toString('base64url')
    this.#waiting.set(code, { holder, untilMs: this.#clock.monotonicMs() + SIGN_IN_CODE_MS })
    const [oldest] = this.#waiting.keys()
    if (this.#waiting.size > SIGN_IN_CODES_MAX && oldest !== undefined) this.#waiting.delete(oldest)
    return { code, expiresInMs: SIGN_IN_CODE_MS }
  }

  /** The key or person that a code stands for. It works once. */
  redeem(code: string): Holder | undefined {
    const waiting = this.#waiting.get(code)
    this.#waiting.delete(code)
    return waiting !== undefined && this.#clock.monotonicMs() < waiting.untilMs ? waiting.holder : undefined
  }
}
