import type { Logger } from '../../../lib/ports/logger.ts'
import type { LinkTransport, PublicKey, DialOptions, Link } from '../link.ts'
import { createTcpTransport } from '../tcp-link.ts'
import {
  type DhtOptions,
  loadHyperswarm,
  createDht,
  type HyperDht,
  localEndpoint,
  type SwarmLibrary,
  type SwarmPeer,
  type SwarmStream,
} from './load-hyperswarm.ts'
import { openSwarmListener, topicOfCluster } from './swarm-listener.ts'
import { isKonorError, KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { dialHandshake } from '../noise-link.ts'
import { TCP_LIMITS } from '../tcp-limits.ts'
import { SwarmSocket } from './swarm-socket.ts'

export interface SwarmTransportOptions extends DhtOptions {
  readonly logger: Logger
  /** Returns the topic of the server with this key. `address` is its TCP address. */
  topicOf?(server: { readonly key: PublicKey; readonly address: string }): Uint8Array
}

export interface SwarmTransport extends LinkTransport {
  /** Leaves the swarm. Call it after closing all links. */
  close(): Promise<void>
}

/** Dials links by topic. It stays in the swarm until it is closed. */
class SwarmDialler {
  readonly #library: SwarmLibrary
  readonly #dht: HyperDht

  constructor(options: DhtOptions) {
    this.#library = loadHyperswarm()
    this.#dht = createDht(this.#library, options)
  }

  /** Makes one attempt. The topic's first responding peer must prove the pinned key within `timeoutMs`. */
  dial(topic: Uint8Array, options: DialOptions): Promise<Link> {
    return new Promise((resolve, reject) => {
      const giveUp = new AbortController()
      const fail = (reason: unknown): void => {
        clearTimeout(timer)
        giveUp.abort()
        reject(isKonorError(reason) ? reason : this.#notFound(reason))
      }
      const timer = setTimeout(() => fail(timedOut(options.timeoutMs)), options.timeoutMs)
      const established = (link: Link): void => {
        clearTimeout(timer)
        resolve(link)
      }
      const take = (socket: SwarmSocket): void => {
        giveUp.signal.addEventListener('abort', () => socket.destroy())
        dialHandshake(socket, options, TCP_LIMITS, established, fail)
      }
      this.#find(topic, giveUp.signal).then(
        socket => (socket === undefined ? fail(undefined) : take(socket)),
        fail,
      )
    })
  }

  close(): Promise<void> {
    return this.#dht.destroy()
  }

  async #find(topic: Uint8Array, signal: AbortSignal): Promise<SwarmSocket | undefined> {
    await this.#dht.fullyBootstrapped()
    const end = localEndpoint(this.#dht)
    return await firstPeer(this.#dht, this.#library, topic, signal, stream => new SwarmSocket(stream, end))
  }

  #notFound(cause: unknown): KonorError {
    const isAlone = this.#dht.toArray().length === 0
    const why = isAlone ? 'no swarm node is reachable' : 'central not found in the swarm'
    return new KonorError('KONOR_LINK_UNREACHABLE', why, { cause })
  }
}

/** Maximum peers of a topic tried concurrently. It exceeds a cluster's centrals plus a few stale entries. */
const PEERS_MAX = 16

/**
 * Creates links that find each other by topic through hyperswarm, across any network in between. The swarm's own
 * encryption accepts any peer. The link on top is the same as over TCP and authenticates the same keys. Throws
 * `KONOR_LINK_SWARM_MISSING`.
 */
export function createSwarmTransport(options: SwarmTransportOptions): SwarmTransport {
  const { topicOf = ({ key }) => topicOfCluster(key) } = options
  // Fail fast. A failed dial is retried forever, and no retry can install a package.
  loadHyperswarm()
  const tcp = createTcpTransport()
  let dialler: SwarmDialler | undefined
  return {
    async listen(listening) {
      const server = await tcp.listen(listening)
      const { address } = server
      const topic = topicOf({ key: listening.keyPair.publicKey, address })
      const listener = openSwarmListener({ ...options, topic, link: address })
      await listener.announced
      return {
        address,
        get connections() {
          return server.connections
        },
        close: () => Promise.all([server.close(), listener.close()]).then(() => {}),
      }
    },
    dial(dialling) {
      dialler ??= new SwarmDialler(options)
      const { remotePublicKey: key, address } = dialling
      return dialler.dial(topicOf({ key, address }), dialling)
    },
    async close() {
      await dialler?.close()
    },
  }
}

function timedOut(timeoutMs: number): KonorError {
  return new KonorError('KONOR_LINK_TIMEOUT', `no central responded through the swarm within ${timeoutMs} ms`)
}

/**
 * Connects to the first responding peer of a topic, or resolves to undefined. `take` must attach the stream's
 * listeners, because they are needed before the promise continues.
 */
function firstPeer<T>(
  dht: HyperDht,
  { HyperDht }: SwarmLibrary,
  topic: Uint8Array,
  signal: AbortSignal,
  take: (stream: SwarmStream) => T,
): Promise<T | undefined> {
  return new Promise((resolve, reject) => {
    const tried = new Map<string, SwarmStream>()
    let isFound = false
    /** Counts the lookup and each stream that may still open. */
    let pendingCount = 1
    const giveUpOne = (): void => {
      if (--pendingCount === 0) resolve(undefined)
    }
    const leaveOthers = (taken?: SwarmStream): void => {
      isFound = true
      for (const stream of tried.values()) if (stream !== taken) stream.destroy()
    }
    const attempt = ({ publicKey, relayAddresses }: SwarmPeer): void => {
      const key = Buffer.from(publicKey).toString('hex')
      if (isFound || tried.has(key) || tried.size >= PEERS_MAX) return
      // Use a one-time key, so that the swarm cannot identify the agent. The agent authenticates to central inside the
      // stream.
      const stream = dht.connect(publicKey, { keyPair: HyperDht.keyPair(), relayAddresses })
      tried.set(key, stream)
      pendingCount++
      stream.on('error', () => {})
      stream.on('close', giveUpOne)
      stream.on('open', () => {
        if (isFound) return
        leaveOthers(stream)
        resolve(take(stream))
      })
    }
    signal.addEventListener('abort', () => leaveOthers())
    const search = async (): Promise<void> => {
      for await (const { peers } of dht.lookup(topic)) {
        if (isFound) return
        peers.forEach(attempt)
      }
    }
    search().then(giveUpOne, reject)
  })
}
