import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import {
  type DialOptions,
  handlerFailed,
  type Link,
  LINK_QUEUE_BYTES_MAX,
  type LinkHandler,
  type LinkServer,
  type LinkTransport,
  type ListenOptions,
  type PublicKey,
  refuseOversized,
} from './link.ts'

export interface MemoryTransportOptions {
  /**
   * With both `clock` and `latencyMs`, each message and close is delayed by that time. Otherwise it takes one
   * microtask.
   */
  readonly clock?: Clock
  readonly latencyMs?: () => number
}

type Scheduler = (run: () => void) => void

/**
 * Creates in-process links for tests and the simulator, with the ordering, limits, backpressure and closing of real
 * ones. Keys are not authenticated. Each transport is an isolated network.
 */
export function createMemoryTransport(options: MemoryTransportOptions = {}): LinkTransport {
  const servers = new Map<string, MemoryServer>()
  let lastPort = 0
  const { clock, latencyMs } = options
  const schedule: Scheduler =
    clock === undefined || latencyMs === undefined
      ? run => queueMicrotask(run)
      : run => void clock.startTimer(latencyMs(), run)
  return {
    async listen(listenOptions) {
      const address = listenOptions.address.replace(/:0$/, () => `:${++lastPort}`)
      if (servers.has(address))
        throw new KonorError('KONOR_LINK_LISTEN', `cannot listen for links at ${address}`)
      const server = new MemoryServer(address, listenOptions, () => servers.delete(address))
      servers.set(address, server)
      return server
    },
    dial: dialOptions =>
      new Promise((resolve, reject) => {
        schedule(() => {
          try {
            resolve(connect(servers.get(dialOptions.address), dialOptions, schedule))
          } catch (error) {
            reject(error as Error)
          }
        })
      }),
  }
}

function connect(server: MemoryServer | undefined, options: DialOptions, schedule: Scheduler): Link {
  const { address } = options
  if (server === undefined) throw new KonorError('KONOR_LINK_UNREACHABLE', `cannot connect to ${address}`)
  if (server.isFull) throw new KonorError('KONOR_LINK_REFUSED', `${address} has reached its connection limit`)
  if (Buffer.compare(server.options.keyPair.publicKey, options.remotePublicKey) !== 0)
    throw new KonorError('KONOR_LINK_WRONG_PEER', `${address} did not prove that it has the pinned key`)
  const near = new MemoryLink(server.options.keyPair.publicKey, address, schedule)
  const far = new MemoryLink(options.keyPair.publicKey, 'memory', schedule)
  near.peer = far
  far.peer = near
  near.open(options.handler)
  server.add(far)
  return near
}

class MemoryServer implements LinkServer {
  readonly address: string
  readonly options: ListenOptions
  readonly #links = new Set<MemoryLink>()
  readonly #onClose: () => void
  #closing = false

  constructor(address: string, options: ListenOptions, onClose: () => void) {
    this.address = address
    this.options = options
    this.#onClose = onClose
  }

  get connections(): number {
    return this.#links.size
  }

  get isFull(): boolean {
    return this.#closing || this.#links.size >= this.options.connectionsMax
  }

  add(link: MemoryLink): void {
    this.#links.add(link)
    void link.closed.then(() => this.#links.delete(link))
    link.open(this.options.onLink)
  }

  async close(): Promise<void> {
    this.#closing = true
    this.#onClose()
    const links = [...this.#links]
    for (const link of links) link.close()
    await Promise.all(links.map(link => link.closed))
  }
}

class MemoryLink implements Link {
  readonly remotePublicKey: PublicKey
  readonly remoteAddress: string
  /** Both ends are on this machine. */
  readonly localAddress = '127.0.0.1:0'
  readonly closed: Promise<Error | undefined>
  peer: MemoryLink | undefined
  #resolveClosed: (reason: Error | undefined) => void = () => {}
  readonly #schedule: Scheduler
  #handler: LinkHandler | undefined
  #closing = false
  #peerEnded = false
  #held = false
  /**
   * Messages that arrived or are in flight, in order. They wait at the receiver and count against the sender's limit.
   */
  readonly #inbox: Uint8Array[] = []
  #arrived = 0
  #inboxBytes = 0
  #waiting: (() => void)[] = []

  constructor(remotePublicKey: PublicKey, remoteAddress: string, schedule: Scheduler) {
    this.remotePublicKey = remotePublicKey
    this.remoteAddress = remoteAddress
    this.#schedule = schedule
    this.closed = new Promise(resolve => (this.#resolveClosed = resolve))
  }

  open(onLink: (link: Link) => LinkHandler): void {
    try {
      this.#handler = onLink(this)
    } catch (thrown) {
      this.close(handlerFailed(thrown))
    }
  }

  send(message: Uint8Array): boolean {
    refuseOversized(message)
    const { peer } = this
    if (this.#closing || peer === undefined) return true
    if (peer.#inboxBytes + message.length > LINK_QUEUE_BYTES_MAX) return false
    // Copy, as every other transport does, so that the two ends share no memory.
    peer.#inbox.push(message.slice())
    peer.#inboxBytes += message.length
    this.#schedule(() => {
      peer.#arrived++
      peer.#deliver()
    })
    return true
  }

  async drained(): Promise<void> {
    if (this.#closing || this.peer === undefined || this.peer.#inboxBytes === 0) return
    await new Promise<void>(resolve => this.#waiting.push(resolve))
  }

  close(reason?: Error): void {
    if (this.#closing) return
    this.#end(reason)
    this.#schedule(() => {
      if (this.peer === undefined) return
      this.peer.#peerEnded = true
      this.peer.#deliver()
    })
  }

  #end(reason: Error | undefined): void {
    this.#closing = true
    this.#inbox.length = 0
    this.#inboxBytes = 0
    this.#release()
    if (this.peer !== undefined) this.peer.#release()
    this.#resolveClosed(reason)
  }

  #deliver(): void {
    while (!this.#closing && !this.#held && this.#arrived > 0) {
      const message = this.#inbox.shift()
      if (message === undefined) return
      this.#arrived--
      this.#inboxBytes -= message.length
      this.#handle(message)
      if (this.#inboxBytes === 0 && this.peer !== undefined) this.peer.#release()
    }
    if (this.#peerEnded && !this.#closing && this.#inbox.length === 0) this.#end(undefined)
  }

  #handle(message: Uint8Array): void {
    try {
      const handled = this.#handler?.onMessage(message)
      if (handled === undefined) return
      this.#held = true
      handled.then(
        () => {
          this.#held = false
          this.#deliver()
        },
        (thrown: unknown) => this.close(handlerFailed(thrown)),
      )
    } catch (thrown) {
      this.close(handlerFailed(thrown))
    }
  }

  #release(): void {
    for (const resolve of this.#waiting.splice(0)) resolve()
  }
}
