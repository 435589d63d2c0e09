import type { CredentialHolder } from '../../../core/contract/caller.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { Random } from '../../../lib/ports/random.ts'
import type { SignInState } from '../../../core/identity/identity-provider.ts'
import { type CookieSeal, cookieIn } from './cookie-seal.ts'
import { setNewest } from '../../../lib/collections/bounded-map.ts'

export const SIGN_IN_CODE_MS = 10 * 60 * 1000
/** Maximum unused codes. The oldest is evicted. */
const SIGN_IN_CODES_MAX = 1_000

interface Waiting {
  readonly holder: CredentialHolder
  readonly untilMs: number
}

/**
 * Single-use codes that sign a browser in as the caller who created them. They are only in memory, so a restart cannot
 * make a used code valid again.
 */
export class SignInCodes {
  readonly #clock: Clock
  readonly #random: Random
  readonly #waiting = new Map<string, Waiting>()

  constructor(clock: Clock, random: Random) {
    this.#clock = clock
    this.#random = random
  }

  create(holder: CredentialHolder): { readonly code: string; readonly expiresInMs: number } {
    const code = Buffer.from(this.#random.bytes(18)).toString('base64url')
    const untilMs = this.#clock.monotonicMs() + SIGN_IN_CODE_MS
    setNewest(this.#waiting, code, { holder, untilMs }, SIGN_IN_CODES_MAX)
    return { code, expiresInMs: SIGN_IN_CODE_MS }
  }

  /** Consumes a code and returns its key or user. */
  redeem(code: string): CredentialHolder | undefined {
    const waiting = this.#waiting.get(code)
    this.#waiting.delete(code)
    return waiting !== undefined && this.#clock.monotonicMs() < waiting.untilMs ? waiting.holder : undefined
  }
}

/** Time limit for signing in at the identity provider. */
export const SIGN_IN_MS = 10 * 60 * 1_000

/** Stores the state of an SSO sign-in in a cookie, so that any central can complete the sign-in. */
export class SignInStates {
  readonly cookieName: string
  readonly #seal: CookieSeal
  readonly #clock: Clock

  constructor(cookieName: string, seal: CookieSeal, clock: Clock) {
    this.cookieName = cookieName
    this.#seal = seal
    this.#clock = clock
  }

  seal(memory: SignInState): string {
    const untilMs = this.#clock.wallMs() + SIGN_IN_MS
    return this.#seal.seal(Buffer.from(JSON.stringify({ ...memory, untilMs })))
  }

  fromCookies(cookies: string | undefined): SignInState | undefined {
    const plain = this.#seal.open(cookieIn(cookies, this.cookieName) ?? '')
    if (plain === undefined) return undefined
    const { untilMs, ...memory } = JSON.parse(plain.toString('utf8')) as SignInState & { untilMs: number }
    return this.#clock.wallMs() < untilMs ? memory : undefined
  }
}
