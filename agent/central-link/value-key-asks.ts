import type { ValueKeysMessage } from '../../runtime/network/links/protocol.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import type { ValueKey } from '../../runtime/lib/sealing/value-key.ts'

/** An older central ignores the question. */
const ANSWER_MS_MAX = 10_000

/** Questions for value keys that central has not answered. It answers a link in order, each of them once. */
export class ValueKeyAsks {
  readonly #clock: Clock
  readonly #waiting: ((keys: readonly ValueKey[] | undefined) => void)[] = []

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** What central answers to the question that was just sent; undefined when the link ends before. */
  next(): Promise<readonly ValueKey[] | undefined> {
    return new Promise(resolve => {
      const cancel = this.#clock.startTimer(ANSWER_MS_MAX, () => resolve([]))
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
