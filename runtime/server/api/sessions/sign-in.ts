import type { Holder } from '../../../core/contract/caller.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { Random } from '../../../lib/ports/random.ts'
import type { SignInMemory } from '../../../core/identity/identity-provider.ts'
import { type CookieSeal, cookieIn } from './cookie-seal.ts'

export const SIGN_IN_CODE_MS = 10 * 60 * 1000
/** Codes that wait to be used; a further one takes the place of the oldest. */
const SIGN_IN_CODES_MAX = 1_000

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

/** How long somebody may take at the identity provider. */
export const SIGN_IN_MS = 10 * 60 * 1_000

/**
 * What a browser that went to the identity provider shows when it comes back. It is in its cookie alone, so it may come
 * back to another central than the one that sent it.
 */
export class SignInMemories {
  readonly cookieName: string
  readonly #seal: CookieSeal
  readonly #clock: Clock

  constructor(cookieName: string, seal: CookieSeal, clock: Clock) {
    this.cookieName = cookieName
    this.#seal = seal
    this.#clock = clock
  }

  seal(memory: SignInMemory): string {
    const untilMs = this.#clock.wallMs() + SIGN_IN_MS
    return this.#seal.seal(Buffer.from(JSON.stringify({ ...memory, untilMs })))
  }

  in(cookies: string | undefined): SignInMemory | undefined {
    const plain = this.#seal.open(cookieIn(cookies, this.cookieName) ?? '')
    if (plain === undefined) return undefined
    const { untilMs, ...memory } = JSON.parse(plain.toString('utf8')) as SignInMemory & { untilMs: number }
    return this.#clock.wallMs() < untilMs ? memory : undefined
  }
}
