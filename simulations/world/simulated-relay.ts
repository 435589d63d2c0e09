import type { LinkTransport } from '../../runtime/network/links/link.ts'
import type { Network } from './network.ts'
import { Pipe } from './pipe.ts'
import type { Program } from './program.ts'

/** A follower's link port, in place of the sockets of `LinkRelay`. It passes links on without reading them. */
export class SimulatedRelay {
  readonly program: Program
  /** Returns the address to pass a new link to, or undefined to close it. */
  readonly target: () => string | undefined
  readonly #network: Network
  readonly #closers: (() => void)[] = []

  /** A link listener at the same address takes precedence. */
  constructor(network: Network, program: Program, address: string, target: () => string | undefined) {
    this.#network = network
    this.program = program
    this.target = target
    network.relays.set(address, this)
    program.onEnd(end => {
      network.relays.delete(address)
      if (end !== 'power') this.#closeLinks()
    })
  }

  /** Wraps a transport so that its listener borrows the port, which closes the relayed links. */
  wrapTransport(transport: LinkTransport): LinkTransport {
    return {
      dial: options => transport.dial(options),
      listen: options => {
        if (this.program.isAlive) this.#closeLinks()
        return transport.listen(options)
      },
    }
  }

  /** Returns one direction of a relayed link. `onClosed` runs at `to` when the relay closes the link. */
  pipe(from: Program, to: Program, onPeerGone: () => void, onClosed: () => void): Pick<Pipe, 'send'> {
    const first = new Pipe(this.#network, from, this.program, () => {})
    const second = new Pipe(this.#network, this.program, to, onPeerGone)
    let isOpen = true
    this.#closers.push(() => {
      isOpen = false
      second.send(onClosed, false)
    })
    return {
      send: (arrive, expectsResponse) =>
        first.send(() => isOpen && second.send(arrive, expectsResponse), expectsResponse),
    }
  }

  #closeLinks(): void {
    for (const close of this.#closers.splice(0)) close()
  }
}
