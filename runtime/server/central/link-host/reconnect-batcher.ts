import type { Input } from '../../../core/kernel/input.ts'
import type { Leader, RecordedInput } from '../../../core/leader/leader.ts'
import type { CancelTimer, Clock } from '../../../lib/ports/clock.ts'
import { RECONNECT_BURST_MAX, RECONNECT_RECORD_INTERVAL_MS } from './link-host-options.ts'

/**
 * Submits the facts of links, and makes agents that reconnect together share records. A token bucket limits the records
 * for the `hello` and the first report of such links. An input that finds the bucket empty waits for the next token, so
 * only a crowd waits. If such an input changes nothing, it needs no record. It still waits, because the reports that
 * follow a batch of replies then share records too.
 * Each link has at most one `hello` and `REPORTS_WAITING_MAX` reports in a batch.
 */
export class ReconnectBatcher {
  readonly #leader: Pick<Leader, 'submitFact' | 'answerIfRepeated'>
  readonly #clock: Clock
  /** Links that have reconnected and not reported yet. */
  readonly #unreported = new WeakSet<object>()
  /** The links with an input in `#batch`. Their later inputs must not overtake it. */
  readonly #waiting = new Set<object>()
  /** The number of inputs without a reply, by sender. Some may be from the sender's previous link. */
  readonly #unanswered = new Map<string, number>()
  readonly #batch: (() => void)[] = []
  /** The time at which the bucket is full again. */
  #fullAtMs = -Infinity
  #cancel: CancelTimer = () => {}

  constructor(leader: Pick<Leader, 'submitFact' | 'answerIfRepeated'>, clock: Clock) {
    this.#leader = leader
    this.#clock = clock
  }

  /** @param isReconnect False for a link that has redeemed a token. A join never waits. */
  hello(link: object, input: Input, isReconnect: boolean): Promise<RecordedInput> {
    if (!isReconnect) return this.#submit(input)
    this.#unreported.add(link)
    return this.#pace(link, input)
  }

  report(link: object, input: Input): Promise<RecordedInput> {
    const isPaced = this.#unreported.delete(link) || this.#waiting.has(link)
    return isPaced ? this.#pace(link, input) : this.#submit(input)
  }

  /** Submits the waiting inputs in one turn, so that they share a record. */
  flush(): void {
    this.#cancel()
    this.#waiting.clear()
    for (const submit of this.#batch.splice(0)) submit()
  }

  #submitIfNew(input: Input): Promise<RecordedInput> {
    const known = this.#unanswered.has(input.by) ? undefined : this.#leader.answerIfRepeated?.(input)
    return known === undefined ? this.#submit(input) : Promise.resolve(known)
  }

  #submit(input: Input): Promise<RecordedInput> {
    const { by } = input
    const reply = this.#leader.submitFact(input)
    this.#unanswered.set(by, (this.#unanswered.get(by) ?? 0) + 1)
    const forget = (): void => {
      const left = (this.#unanswered.get(by) ?? 1) - 1
      if (left === 0) this.#unanswered.delete(by)
      else this.#unanswered.set(by, left)
    }
    reply.then(forget, forget)
    return reply
  }

  #pace(link: object, input: Input): Promise<RecordedInput> {
    if (this.#batch.length === 0) {
      const nowMs = this.#clock.monotonicMs()
      this.#fullAtMs = Math.max(this.#fullAtMs, nowMs) + RECONNECT_RECORD_INTERVAL_MS
      const waitMs = this.#fullAtMs - nowMs - RECONNECT_BURST_MAX * RECONNECT_RECORD_INTERVAL_MS
      if (waitMs <= 0) return this.#submitIfNew(input)
      this.#cancel = this.#clock.startTimer(Math.ceil(waitMs), () => this.flush())
    }
    this.#waiting.add(link)
    return new Promise(resolve => this.#batch.push(() => resolve(this.#submitIfNew(input))))
  }
}
