import { connect, createServer, type Server, type Socket } from 'node:net'
import { once } from 'node:events'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import {
  type DialOptions,
  formatLinkAddress,
  type Link,
  type LinkServer,
  type LinkTransport,
  type ListenOptions,
  parseLinkAddress,
} from './link.ts'
import { LINK_BACKLOG, TCP_LIMITS, type TcpLimits } from './tcp-limits.ts'
import { NoiseLink, dialHandshake } from './noise-link.ts'
import type { UnfinishedBudget } from './guarded-socket.ts'

/**
 * Creates links over TCP: Noise IK, in which the dialer pins the server's key and presents its own, then encrypted
 * messages. There is no weaker fallback. References: Noise Protocol Framework rev. 34, pattern IK; libsodium
 * secretstream.
 */
export function createTcpTransport(narrowed: Partial<TcpLimits> = {}): LinkTransport {
  const limits = { ...TCP_LIMITS, ...narrowed }
  return {
    listen: options => TcpServer.listen(options, limits),
    dial: async options => dialTcp(options, limits),
  }
}

/**
 * In a large fleet an agent pings rarely, and gossip watches no follower that relays its link. TCP probes notice a
 * silent path ten seconds after this delay. The peer's kernel answers them, so they cost central's thread nothing.
 */
const KEEPALIVE = { keepAlive: true, keepAliveInitialDelay: 3_000 }

/** Makes one attempt to connect over TCP and authenticate the peer, within `timeoutMs`. */
function dialTcp(options: DialOptions, limits: TcpLimits): Promise<Link> {
  const { host, port } = parseLinkAddress(options.address)
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port, allowHalfOpen: true, ...KEEPALIVE })
    const end = (error: Error): void => {
      clearTimeout(timer)
      socket.destroy()
      reject(error)
    }
    const timer = setTimeout(() => end(timedOut(options)), options.timeoutMs)
    const unreachable = (cause: Error): void => end(dialError(options, cause))
    socket.once('error', unreachable)
    const { connectTimeoutMs = 0 } = options
    socket.setTimeout(connectTimeoutMs, () => end(timedOut({ ...options, timeoutMs: connectTimeoutMs })))
    socket.once('connect', () => {
      socket.setTimeout(0)
      socket.off('error', unreachable)
      const established = (link: Link): void => {
        clearTimeout(timer)
        resolve(link)
      }
      dialHandshake(socket, options, limits, established, reason =>
        end(reason ?? dialError(options, undefined)),
      )
    })
  })
}

function timedOut({ address, timeoutMs }: DialOptions): KonorError {
  return new KonorError(
    'KONOR_LINK_TIMEOUT',
    `${address} did not finish the handshake within ${timeoutMs} ms`,
  )
}

function dialError({ address }: DialOptions, cause: NodeJS.ErrnoException | undefined): KonorError {
  // A listener may close an accepted connection before this side sees it as connected.
  if (cause?.code === 'ECONNRESET')
    return new KonorError('KONOR_LINK_REFUSED', `${address} reset the connection immediately`, { cause })
  const why = cause?.message ?? 'closed'
  return new KonorError('KONOR_LINK_UNREACHABLE', `cannot connect to ${address}: ${why}`, { cause })
}

/** The TCP link server. A flood of unfinished handshakes evicts only other unfinished handshakes. */
class TcpServer implements LinkServer {
  readonly #options: ListenOptions
  readonly #limits: TcpLimits
  readonly #server: Server
  readonly #budget: UnfinishedBudget
  /** Connections with a pending handshake, oldest first. */
  readonly #handshaking = new Map<NoiseLink, NodeJS.Timeout>()
  readonly #open = new Set<NoiseLink>()
  #closing = false
  #allClosed: () => void = () => {}

  private constructor(options: ListenOptions, limits: TcpLimits) {
    this.#options = options
    this.#limits = limits
    this.#budget = { usedBytes: 0, maxBytes: limits.unfinishedBytesMax }
    this.#server = createServer({ allowHalfOpen: true }, socket => this.#accept(socket))
  }

  static async listen(options: ListenOptions, limits: TcpLimits): Promise<TcpServer> {
    const { host, port } = parseLinkAddress(options.address)
    const server = new TcpServer(options, limits)
    server.#server.listen({ host, port, backlog: LINK_BACKLOG })
    try {
      await once(server.#server, 'listening')
    } catch (cause) {
      throw new KonorError('KONOR_LINK_LISTEN', `cannot listen for links at ${options.address}`, { cause })
    }
    // Without an error listener, one failed accept would crash the process.
    server.#server.on('error', cause => options.onError?.(acceptFailed(cause)))
    return server
  }

  get address(): string {
    const bound = this.#server.address()
    if (bound === null || typeof bound === 'string') return this.#options.address
    return formatLinkAddress({ host: bound.address, port: bound.port })
  }

  get connections(): number {
    return this.#handshaking.size + this.#open.size
  }

  async close(): Promise<void> {
    this.#closing = true
    const stopped = new Promise<void>(resolve => this.#server.close(() => resolve()))
    const emptied = new Promise<void>(resolve => (this.#allClosed = resolve))
    for (const link of [...this.#handshaking.keys(), ...this.#open]) link.close()
    if (this.connections === 0) this.#allClosed()
    await Promise.all([stopped, emptied])
  }

  #accept(socket: Socket): void {
    if (this.#closing || !this.#makeRoom()) {
      // The peer may already have reset the connection. Ignore that, because it is being closed anyway.
      socket.on('error', () => {})
      socket.destroy()
      return
    }
    const link: NoiseLink = new NoiseLink(socket, {
      keyPair: this.#options.keyPair,
      budget: this.#budget,
      frameTimeoutMs: this.#limits.frameTimeoutMs,
      onOpen: () => this.#opened(link),
      onClosed: () => this.#closed(link),
    })
    const late = (): void =>
      link.fail(new KonorError('KONOR_LINK_TIMEOUT', 'the peer did not finish its handshake in time'))
    this.#handshaking.set(link, setTimeout(late, this.#options.handshakeTimeoutMs))
  }

  #makeRoom(): boolean {
    const isFull = this.connections >= this.#options.connectionsMax
    if (!isFull && this.#handshaking.size < this.#limits.handshakesMax) return true
    const [oldest] = this.#handshaking.keys()
    if (oldest === undefined) return false
    this.#forget(oldest)
    oldest.fail(new KonorError('KONOR_LINK_REFUSED', 'handshake dropped to make room for a newer connection'))
    return true
  }

  #opened(link: NoiseLink) {
    this.#forget(link)
    this.#open.add(link)
    return this.#options.onLink(link)
  }

  #forget(link: NoiseLink): void {
    clearTimeout(this.#handshaking.get(link))
    this.#handshaking.delete(link)
  }

  #closed(link: NoiseLink): void {
    this.#forget(link)
    this.#open.delete(link)
    if (this.#closing && this.connections === 0) this.#allClosed()
  }
}

function acceptFailed(cause: Error): KonorError {
  return new KonorError('KONOR_LINK_ACCEPT', `cannot accept a connection: ${cause.message}`, {
    cause,
  })
}
