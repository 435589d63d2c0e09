import { once } from 'node:events'
import { connect, createServer, type Server, type Socket } from 'node:net'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import {
  formatLinkAddress,
  type LinkServer,
  type LinkTransport,
  type ListenOptions,
  parseLinkAddress,
} from '../../../network/links/link.ts'

/** Matches the leader's limit. */
const CONNECTIONS_MAX = 20_000
const CONNECT_TIMEOUT_MS = 3_000
const LEADER_CHECK_MS = 500

/**
 * A follower's link port. Relays agent connections to the leader byte for byte. All centrals share one key, so the
 * link is encrypted end to end and the relay sees no plaintext. While this central leads, its link host uses the port.
 */
export class LinkRelay {
  readonly #leaderLink: () => string | undefined
  readonly #sockets = new Set<Socket>()
  #address: string
  #server: Server | undefined
  /** The leader that all open connections lead to. */
  #target: string | undefined

  private constructor(address: string, leaderLink: () => string | undefined) {
    this.#address = address
    this.#leaderLink = leaderLink
  }

  /** @param leaderLink Returns the leader's link address, or undefined if there is no leader. */
  static async open(address: string, leaderLink: () => string | undefined): Promise<LinkRelay> {
    const relay = new LinkRelay(address, leaderLink)
    await relay.#listen()
    return relay
  }

  /** The bound address. It does not change with the role. */
  get address(): string {
    return this.#address
  }

  /** Wraps a transport so that its listener borrows the port while it listens. */
  lending(transport: LinkTransport): LinkTransport {
    return { dial: options => transport.dial(options), listen: options => this.#lend(transport, options) }
  }

  async close(): Promise<void> {
    const server = this.#server
    this.#server = undefined
    if (server === undefined) return
    const closed = once(server, 'close')
    server.close()
    for (const socket of this.#sockets) socket.destroy()
    await closed
  }

  async #lend(transport: LinkTransport, options: ListenOptions): Promise<LinkServer> {
    await this.close()
    const reopen = (): Promise<void> => this.#listen()
    try {
      const server = await transport.listen({ ...options, address: this.#address })
      return {
        address: server.address,
        get connections() {
          return server.connections
        },
        close: () => server.close().then(reopen),
      }
    } catch (cause) {
      await reopen()
      throw cause
    }
  }

  async #listen(): Promise<void> {
    const { host, port } = parseLinkAddress(this.#address)
    const server = createServer({ allowHalfOpen: true }, socket => this.#accept(socket))
    server.maxConnections = CONNECTIONS_MAX
    server.listen({ host, port })
    try {
      await once(server, 'listening')
    } catch (cause) {
      throw new KonorError('KONOR_LINK_LISTEN', `cannot listen for links at ${this.#address}`, { cause })
    }
    server.on('error', () => {})
    const timer = setInterval(() => this.#followLeader(), LEADER_CHECK_MS).unref()
    server.once('close', () => clearInterval(timer))
    const bound = server.address()
    if (bound !== null && typeof bound === 'object')
      this.#address = formatLinkAddress({ host: bound.address, port: bound.port })
    this.#server = server
  }

  /** Returns the leader's address, and closes the connections to its predecessor, which may be silent. */
  #followLeader(): string | undefined {
    const address = this.#leaderLink()
    if (address === undefined || address === this.#target) return address
    for (const socket of this.#sockets) socket.destroy()
    return (this.#target = address)
  }

  #accept(agent: Socket): void {
    const address = this.#followLeader()
    this.#keep(agent)
    // The agent retries, here or at another central.
    if (address === undefined || address === this.#address) return void agent.destroy()
    const leader = connect({ ...parseLinkAddress(address), allowHalfOpen: true })
    this.#keep(leader)
    leader.setTimeout(CONNECT_TIMEOUT_MS, () => leader.destroy())
    leader.once('connect', () => leader.setTimeout(0))
    agent.pipe(leader).pipe(agent)
    agent.once('close', () => leader.destroy())
    leader.once('close', () => agent.destroy())
  }

  #keep(socket: Socket): void {
    this.#sockets.add(socket)
    socket.setNoDelay(true)
    socket.on('error', () => socket.destroy())
    socket.once('close', () => this.#sockets.delete(socket))
  }
}
