import type { ValueKeysMessage } from '../../runtime/network/links/protocol.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import type { ValueKey } from '../../runtime/lib/sealing/value-key.ts'

/** A link can stall without closing. */
const RESPONSE_MS_MAX = 10_000

/** Pending requests for value keys. Central responds to each request on a link once, in order. */
export class ValueKeyRequests {
  readonly #clock: Clock
  readonly #waiting: ((keys: readonly ValueKey[] | undefined) => void)[] = []

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Resolves with the response to the request that was just sent, or `undefined` if the link closes first. */
  next(): Promise<readonly ValueKey[] | undefined> {
    return new Promise(resolve => {
      const cancel = this.#clock.startTimer(RESPONSE_MS_MAX, () => resolve([]))
      this.#waiting.push(keys => {
        cancel()
        resolve(keys)
      })
    })
  }

  answered({ keys }: ValueKeysMessage): void {
    this.#waiting.shift()?.(keys)
  }

  linkDown(): void {
    for (const answer of this.#waiting.splice(0)) answer(undefined)
  }
}
