import type { GossipConfig } from './config.ts'
import { DATAGRAM_BYTES_MAX } from './messages.ts'

/**
 * A token bucket for the datagrams that spread failures and departures. It holds one full round, and refills in one
 * gossip interval. Without it, early rounds and piggybacked updates would add half again to the traffic of a mass
 * failure. `alive` updates are exempt, because a late refutation causes a false death.
 */
export class SendBudget {
  readonly #intervalMs: number
  readonly #msPerByte: number
  /** The time at which the bucket is full again. */
  #fullAtMs = -Infinity

  constructor({ fanout, gossipIntervalMs }: GossipConfig) {
    this.#intervalMs = gossipIntervalMs
    this.#msPerByte = gossipIntervalMs / (fanout * DATAGRAM_BYTES_MAX)
  }

  isSpent(nowMs: number): boolean {
    return this.#fullAtMs >= nowMs + this.#intervalMs
  }

  /** The last datagram or an early round may overdraw the bucket. */
  spend(nowMs: number, bytes: number): void {
    this.#fullAtMs = Math.max(this.#fullAtMs, nowMs) + bytes * this.#msPerByte
  }
}
