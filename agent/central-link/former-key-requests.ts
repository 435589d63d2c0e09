import type { Clock } from '../../runtime/lib/ports/clock.ts'
import type {
  FormerKey,
  FormerKeysAnswer,
  FormerKeysLookup,
  FormerKeysQuery,
} from '../../runtime/network/links/former-keys.ts'

const RESPONSE_MS_MAX = 10_000

/** Asks central for former keys on one link, and caches the newest answer for each group. */
export class FormerKeyRequests {
  readonly #clock: Clock
  readonly #send: (query: FormerKeysQuery) => void
  readonly #asked = new Map<string, { revision: number; atMs: number; keys?: readonly FormerKey[] }>()

  constructor(clock: Clock, send: (query: FormerKeysQuery) => void) {
    this.#clock = clock
    this.#send = send
  }

  lookUp(group: string, revision: number): FormerKeysLookup {
    const nowMs = this.#clock.monotonicMs()
    const asked = this.#asked.get(group)
    if (asked?.revision !== revision) {
      this.#asked.set(group, { revision, atMs: nowMs })
      this.#send({ t: 'ask-former-keys', group, revision })
      return { pending: true }
    }
    if (asked.keys !== undefined) return { formerKeys: asked.keys }
    return nowMs - asked.atMs < RESPONSE_MS_MAX ? { pending: true } : {}
  }

  answered({ group, revision, keys }: FormerKeysAnswer): void {
    const asked = this.#asked.get(group)
    if (asked?.revision === revision) asked.keys = keys
  }
}
