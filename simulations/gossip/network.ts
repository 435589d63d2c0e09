import type { GossipRandom } from '../../runtime/network/gossip/core/config.ts'

/** Network conditions for datagrams. Streams retransmit after a loss, which adds delay. Partitions block both. */
export interface NetworkOptions {
  /** One-way latency. */
  readonly latencyMs?: number
  /** Uniform extra delay per datagram. A value above the latency reorders datagrams. */
  readonly jitterMs?: number
  readonly loss?: number
  readonly duplication?: number
}

/** Initial retransmission timeout of a stream. It doubles on each loss. */
const RETRANSMISSION_MS = 200
/** One-way trips that a handshake takes before the first payload byte. */
const HANDSHAKE_TRIPS = 2

/** Decides each datagram's delay, loss and duplication from its own random stream. */
export class Network {
  readonly #random: GossipRandom
  readonly #latencyMs: number
  readonly #jitterMs: number
  readonly #duplication: number
  loss: number
  /** Defines a partition. Returns whether traffic from `from` to `to` is blocked. */
  isCut: (from: number, to: number) => boolean = () => false
  /** Additional inbound loss per member. */
  lossInto: (to: number) => number = () => 0

  constructor(random: GossipRandom, options: NetworkOptions = {}) {
    this.#random = random
    this.#latencyMs = options.latencyMs ?? 1
    this.#jitterMs = options.jitterMs ?? 0
    this.#duplication = options.duplication ?? 0
    this.loss = options.loss ?? 0
  }

  /** Returns the delay of each copy that arrives. The list is empty if the datagram is lost. */
  datagram(from: number, to: number): readonly number[] {
    if (this.isCut(from, to)) return []
    const lost = (this.loss > 0 && this.#chance(this.loss)) || this.#chance(this.lossInto(to))
    if (lost) return []
    return this.#chance(this.#duplication) ? [this.#trip(), this.#trip()] : [this.#trip()]
  }

  /** Returns the delay of a message on a new stream, or undefined if no stream can be opened. */
  stream(from: number, to: number): number | undefined {
    if (this.isCut(from, to) || this.isCut(to, from)) return undefined
    let tookMs = this.#trip()
    for (let trip = 0; trip < HANDSHAKE_TRIPS; trip++) tookMs += this.#trip()
    const loss = Math.max(this.loss, this.lossInto(to), this.lossInto(from))
    for (let waitMs = RETRANSMISSION_MS; this.#chance(loss); waitMs *= 2) tookMs += waitMs
    return tookMs
  }

  #trip(): number {
    if (this.#jitterMs === 0) return this.#latencyMs
    return this.#latencyMs + roundUpToStep(this.#random.fraction() * this.#jitterMs)
  }

  #chance(probability: number): boolean {
    return probability > 0 && this.#random.fraction() < probability
  }
}

/** Virtual time steps per millisecond. A power of two keeps floating-point sums exact. */
const STEPS_PER_MS = 64

/**
 * Rounds up to the next step of virtual time. Real timers also have a granularity. Here it makes a run independent of
 * a member's clock offset.
 */
export function roundUpToStep(timeMs: number): number {
  return Math.ceil(timeMs * STEPS_PER_MS) / STEPS_PER_MS
}
