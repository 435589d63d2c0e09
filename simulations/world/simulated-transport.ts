import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { DialOptions, Link, LinkTransport, PublicKey } from '../../runtime/network/links/link.ts'
import { LinkListener } from './link-listener.ts'
import type { Machine } from './machine.ts'
import type { Network } from './network.ts'
import type { Program } from './program.ts'
import { SimulatedLink } from './simulated-link.ts'
import type { SimulatedRelay } from './simulated-relay.ts'

/** Interval between dial attempts during a partition, until the dial times out. */
const DIAL_RETRY_MS = 1_000
/** Delay before trying a name's next address, as in Node's Happy Eyeballs. */
const NEXT_ADDRESS_MS = 250
/** The connect timeout of `LinkRelay`. */
const RELAY_TIMEOUT_MS = 3_000
/** First ephemeral port. */
const FIRST_FREE_PORT = 40_000

/**
 * Creates a program's link transport over the simulated network. An address's `HOST` is a machine name. Keys are
 * compared instead of authenticated, because tests with real sockets cover the handshake. A program can therefore dial
 * as `asKey` without its secret key.
 */
export function createSimulatedTransport(
  network: Network,
  program: Program,
  asKey?: PublicKey,
): LinkTransport {
  return {
    async listen(options) {
      // A program that has ended must not bind the port that its next run needs.
      if (!program.isAlive) return new Promise(() => {})
      let port = FIRST_FREE_PORT
      const free = (): string => options.address.replace(/:0$/, `:${port}`)
      while (options.address.endsWith(':0') && network.listeners.has(free())) port++
      return new LinkListener(network, program, free(), options)
    },
    dial: options => {
      const address = network.redirects.get(program.machine.name) ?? options.address
      return new Promise(
        (resolve, reject) => new Dial(network, program, { asKey, ...options, address }, { resolve, reject }),
      )
    },
  }
}

interface Settle {
  resolve(link: Link): void
  reject(error: Error): void
}

type DialAs = DialOptions & { readonly asKey: PublicKey | undefined }

class Dial {
  readonly #network: Network
  readonly #program: Program
  readonly #options: DialAs
  readonly #settle: Settle
  #isSettled = false

  constructor(network: Network, program: Program, options: DialAs, settle: Settle) {
    this.#network = network
    this.#program = program
    this.#options = options
    const cancel = program.later(options.timeoutMs, () => this.#refuse('KONOR_LINK_UNREACHABLE', 'timed out'))
    this.#settle = {
      resolve: link => {
        cancel()
        settle.resolve(link)
      },
      reject: error => {
        cancel()
        settle.reject(error)
      },
    }
    const machines = network.machinesAt(options.address)
    const [far] = machines
    if (far === undefined) program.enter(() => this.#refuse('KONOR_LINK_UNREACHABLE', 'no such host'))
    else if (machines.length === 1) this.#attempt(far)
    else this.#tryEach(machines)
  }

  /** Connects to the first machine that accepts the connection. */
  #tryEach([far, ...others]: readonly Machine[]): void {
    if (this.#isSettled || !this.#program.isAlive) return
    if (far === undefined)
      return this.#program.enter(() =>
        this.#refuse('KONOR_LINK_UNREACHABLE', 'connection refused at every address'),
      )
    const near = this.#program.machine.name
    const { world } = this.#network
    const next = (): void => this.#tryEach(others)
    const delayMs = this.#network.linkDelayMs(near, far.name)
    if (delayMs > NEXT_ADDRESS_MS) return void world.after(NEXT_ADDRESS_MS, next)
    world.after(delayMs, () => {
      if (this.#isSettled || !this.#program.isAlive) return
      if (!this.#network.canConnect(near, far)) return void world.after(NEXT_ADDRESS_MS, next)
      const { address } = this.#options
      const there = `${far.name}${address.slice(address.lastIndexOf(':'))}`
      if (this.#network.listeners.has(there) || this.#network.relays.has(there))
        return this.#arrive(far, there)
      world.after(this.#network.linkDelayMs(far.name, near), next)
    })
  }

  #attempt(far: Machine): void {
    const near = this.#program.machine.name
    const delayMs = this.#network.linkDelayMs(near, far.name)
    this.#network.world.after(delayMs, () => {
      if (this.#isSettled || !this.#program.isAlive) return
      if (!this.#network.canConnect(near, far))
        return void this.#network.world.after(DIAL_RETRY_MS, () => this.#attempt(far))
      this.#arrive(far, this.#options.address)
    })
  }

  /** Continues the connection from a relay to its target. */
  #forwardFromRelay(relay: SimulatedRelay, close: () => void): void {
    const { machine } = relay.program
    const address = relay.target()
    const far = address === undefined ? undefined : this.#network.machineAt(address)
    if (address === undefined || far === undefined) return close()
    if (!this.#network.canConnect(machine.name, far)) return void relay.program.later(RELAY_TIMEOUT_MS, close)
    relay.program.later(this.#network.linkDelayMs(machine.name, far.name), () => {
      if (this.#isSettled || !this.#program.isAlive) return
      if (this.#network.listeners.has(address)) this.#arrive(far, address, relay)
      else close()
    })
  }

  #arrive(far: Machine, address: string, via?: SimulatedRelay): void {
    const { remotePublicKey, keyPair, asKey, handler } = this.#options
    const listener = this.#network.listeners.get(address)
    const backMs = this.#network.linkDelayMs(far.name, this.#program.machine.name)
    const answer = (act: () => void): void => void this.#program.later(backMs, act)
    const relay = listener === undefined ? this.#network.relays.get(address) : undefined
    const close = (): void => answer(() => this.#refuse('KONOR_LINK_UNREACHABLE', 'connection closed'))
    if (relay !== undefined) return relay.program.enter(() => this.#forwardFromRelay(relay, close))
    if (listener === undefined)
      return answer(() => this.#refuse('KONOR_LINK_UNREACHABLE', 'connection refused'))
    if (listener.isFull) return answer(() => this.#refuse('KONOR_LINK_REFUSED', 'connection limit reached'))
    const { publicKey } = listener.options.keyPair
    if (Buffer.compare(publicKey, remotePublicKey) !== 0)
      return answer(() => this.#refuse('KONOR_LINK_WRONG_PEER', 'did not prove that it has the pinned key'))
    const { near, far: farEnd } = SimulatedLink.pair(
      this.#network,
      { program: this.#program, publicKey: asKey ?? keyPair.publicKey },
      { program: listener.program, publicKey, address },
      via,
    )
    farEnd.announce(() => {
      if (this.#isSettled) return near.close()
      this.#isSettled = true
      near.open(handler)
      this.#settle.resolve(near)
    })
    listener.program.enter(() => listener.accept(farEnd))
  }

  #refuse(
    code: 'KONOR_LINK_UNREACHABLE' | 'KONOR_LINK_REFUSED' | 'KONOR_LINK_WRONG_PEER',
    why: string,
  ): void {
    if (this.#isSettled) return
    this.#isSettled = true
    this.#settle.reject(new KonorError(code, `${this.#options.address}: ${why}`))
  }
}
