import { Feistel } from '../../../runtime/network/gossip/core/probe-order.ts'
import type { GossipRandom } from '../../../runtime/network/gossip/core/config.ts'

/** memberlist's probe order, which reshuffles the whole list for each pass. */
export class ShuffledRound {
  readonly #random: GossipRandom
  readonly #size: number
  #order: Feistel
  #position: number

  /** Starts at a random position in a pass, like a cluster that has been running for a while. */
  constructor(random: GossipRandom, size: number) {
    this.#random = random
    this.#size = size
    this.#order = new Feistel(random, size)
    this.#position = Math.floor(random.fraction() * size)
  }

  next(): number {
    if (this.#position >= this.#size) {
      this.#order = new Feistel(this.#random, this.#size)
      this.#position = 0
    }
    return this.#order.permute(this.#position++)
  }
}
