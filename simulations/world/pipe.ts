import type { Network } from './network.ts'
import type { Program } from './program.ts'

/**
 * One direction of a connection between two programs. Data arrives in order and intact, or not at all. During a
 * partition it waits, as with TCP.
 */
export class Pipe {
  readonly #network: Network
  readonly #from: Program
  readonly #to: Program
  readonly #onPeerGone: () => void
  /** Packets in order. The first `#due` are due, but a partition holds them. */
  readonly #queue: { readonly arrive: () => void; readonly expectsResponse: boolean }[] = []
  #due = 0
  #lastArrivalMs = 0

  /** `onPeerGone` is called when a packet reaches a running machine whose program has exited, like a TCP reset. */
  constructor(network: Network, from: Program, to: Program, onPeerGone: () => void) {
    this.#network = network
    this.#from = from
    this.#to = to
    this.#onPeerGone = onPeerGone
  }

  /**
   * Runs `arrive` at the other end after all earlier packets. A packet that closes the connection sets `wantsAnswer`
   * to false.
   */
  send(arrive: () => void, expectsResponse = true): void {
    const { world } = this.#network
    this.#queue.push({ arrive, expectsResponse })
    const delayMs = this.#network.linkDelayMs(this.#from.machine.name, this.#to.machine.name)
    this.#lastArrivalMs = Math.max(this.#lastArrivalMs, world.nowMs + delayMs)
    world.after(this.#lastArrivalMs - world.nowMs, () => {
      this.#due++
      this.#deliver()
    })
  }

  /** Resumes delivery after a partition. */
  release(): void {
    const delayMs = this.#network.linkDelayMs(this.#from.machine.name, this.#to.machine.name)
    this.#network.world.after(delayMs, () => this.#deliver())
  }

  #deliver(): void {
    const from = this.#from.machine.name
    const to = this.#to.machine.name
    if (this.#network.isBlocked(from, to)) return this.#network.hold(from, to, this)
    while (this.#due > 0) {
      this.#due--
      const packet = this.#queue.shift()
      if (packet === undefined) return
      if (this.#to.isAlive) this.#to.enter(packet.arrive)
      else if (this.#to.machine.isUp && packet.expectsResponse) this.#onPeerGone()
    }
  }
}
