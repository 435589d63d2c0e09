import type { CancelTimer, Clock } from '../../../lib/ports/clock.ts'

/** The rate at which central asks nodes for their request counts, across all groups. */
const POLLED_NODES_PER_SECOND_MAX = 500
/** No poll waits until the polls are this far ahead of the rate. */
const BURST_MS = 2_000
/** A longer wait could outlast a policy's overtime of 70 s. This limit takes precedence over the rate. */
const WAIT_MS_MAX = 30_000

/** Spreads the polls of many groups over time. Each answer has three minutes of counts, so a wait loses none. */
export class PollPacer {
  readonly #clock: Clock
  readonly #delayed = new Map<CancelTimer, string>()
  /** When the rate has caught up with all polls so far. */
  #freeAtMs = -Infinity

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Whether a poll of this group had to wait, and has not finished. */
  isDelayed(group: string): boolean {
    return [...this.#delayed.values()].includes(group)
  }

  /** Runs a poll of that many nodes, in the order of the calls. */
  run<T>(group: string, nodes: number, poll: (hasWaited: boolean) => Promise<T>): Promise<T> {
    const nowMs = this.#clock.monotonicMs()
    const aheadMs = Math.min(Math.max(0, this.#freeAtMs - nowMs), BURST_MS + WAIT_MS_MAX)
    this.#freeAtMs = nowMs + aheadMs + (1_000 * nodes) / POLLED_NODES_PER_SECOND_MAX
    if (aheadMs <= BURST_MS) return poll(false)
    return new Promise(resolve => {
      const cancel = this.#clock.startTimer(aheadMs - BURST_MS, () =>
        resolve(poll(true).finally(() => this.#delayed.delete(cancel))),
      )
      this.#delayed.set(cancel, group)
    })
  }

  /** Abandons the waiting polls. The next leader repeats them. */
  close(): void {
    for (const cancel of this.#delayed.keys()) cancel()
  }
}
