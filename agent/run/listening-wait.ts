import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { type Interruption, type Readiness, StartPoll } from './readiness.ts'
import type { RunningCommand } from './running-command.ts'

/** A restart waits this long, or three times the last outage if that is longer. */
const WAIT_MIN_MS = 10_000
/** How long a start is watched for its listeners. */
const WATCH_MS = 120_000

/**
 * Waits until a restarted program has as many listening sockets as before. It never rejects a change, because a change
 * may close a port.
 */
export class ListeningWait implements Readiness {
  /** The last time from a stop, or the first start, until the program listened. */
  outageMs = 0
  readonly #clock: Clock
  #poll: StartPoll | undefined
  #latest: RunningCommand | undefined
  /** The listeners that the latest start should reach, and those that it has reached. */
  #expected = 0
  #reached = 0
  /** Set after a start that never listened. A second one shows that the program is no longer a server. */
  #wasDeaf = false
  #stoppedMs: number | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get isReady(): boolean {
    return this.#expected === 0 || (this.#latest?.listeners().count ?? 0) > 0
  }

  async withdraw(running: RunningCommand, graceMs: number): Promise<number> {
    const hasHadTime = running.exit === undefined && (this.#poll?.elapsedMs ?? 0) >= this.#waitMs
    const count = running.exit === undefined ? running.listeners().count : 0
    this.#poll?.cancel()
    this.#stoppedMs = this.#clock.monotonicMs()
    if (!hasHadTime) this.#expected = Math.max(this.#expected, this.#reached, count)
    else if (count > 0 || this.#wasDeaf) this.#expected = count
    this.#wasDeaf = hasHadTime && count === 0
    return graceMs
  }

  follow(started: RunningCommand): void {
    if (process.platform !== 'linux') return
    const sinceMs = this.#stoppedMs ?? this.#clock.monotonicMs()
    this.#latest = started
    this.#reached = 0
    this.#poll = new StartPoll(started, this.#clock, ({ elapsedMs }) => {
      const { count } = started.listeners()
      if (count > this.#reached) this.#measured(count, this.#clock.monotonicMs() - sinceMs)
      return (this.#expected > 0 && count >= this.#expected) || elapsedMs > WATCH_MS
    })
  }

  async wait({ isStopping, hasQueuedRevision, dueMs }: Interruption): Promise<void> {
    const poll = this.#poll
    if (poll === undefined || this.#expected === 0) return
    const isLate = (): boolean => poll.elapsedMs >= this.#waitMs || this.#clock.monotonicMs() >= dueMs
    await poll.wait(() => isLate() || isStopping() || hasQueuedRevision())
  }

  get #waitMs(): number {
    return Math.max(WAIT_MIN_MS, 3 * this.outageMs)
  }

  /** An early debug port must not shorten the wait for the main one. */
  #measured(count: number, outageMs: number): void {
    this.#reached = count
    if (count >= this.#expected || outageMs > this.outageMs) this.outageMs = outageMs
  }
}
