import type { Clock } from '../../../lib/ports/clock.ts'

/**
 * A clock that excludes the time in which this process was stalled. A late timer indicates a local stall (a long
 * computation, a stopped or suspended machine), not a peer failure. After a stall, no peer is marked as failed until
 * `graceMs` has passed undisturbed. Based on Lifeguard's local health (arXiv 1707.00788).
 */
export class ObservedTime {
  readonly #clock: Clock
  readonly #toleratedLagMs: number
  readonly #graceMs: number
  #stalledMs = 0
  #reliableAtMs = 0

  constructor(clock: Clock, options: { readonly toleratedLagMs: number; readonly graceMs: number }) {
    this.#clock = clock
    this.#toleratedLagMs = options.toleratedLagMs
    this.#graceMs = options.graceMs
  }

  nowMs(): number {
    return this.#clock.monotonicMs() - this.#stalledMs
  }

  /** Measures lag. Call from a timer that was due at `dueMs` on the monotonic clock. */
  fired(dueMs: number): void {
    const lagMs = this.#clock.monotonicMs() - dueMs
    if (lagMs <= this.#toleratedLagMs) return
    this.#stalledMs += lagMs
    this.#reliableAtMs = this.nowMs() + this.#graceMs
  }

  /** Whether silence may currently count against a peer. */
  get isReliable(): boolean {
    return this.nowMs() >= this.#reliableAtMs
  }
}

/** Tolerated timer lag, as a fraction of the heartbeat interval. A longer lag counts as a local stall. */
const TOLERATED_LAG_FRACTION = 0.5

/** Creates the observed time for links with this heartbeat interval. Central and rehearsals both use it. */
export function observedTimeFor(clock: Clock, heartbeatMs: number): ObservedTime {
  return new ObservedTime(clock, {
    toleratedLagMs: heartbeatMs * TOLERATED_LAG_FRACTION,
    graceMs: heartbeatMs,
  })
}
