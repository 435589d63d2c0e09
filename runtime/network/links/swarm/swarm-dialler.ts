import { isKonorError, KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import type { DialOptions, Link } from '../link.ts'
import { dialHandshake } from '../noise-link.ts'
import { TCP_LIMITS } from '../tcp-limits.ts'
import {
  createDht,
  type DhtOptions,
  type HyperDht,
  loadHyperswarm,
  localEnd,
  type SwarmLibrary,
  type SwarmPeer,
  type SwarmStream,
} from './load-hyperswarm.ts'
import { SwarmSocket } from './swarm-socket.ts'

/** Dials links by topic. It stays in the swarm until it is closed. */
export class SwarmDialler {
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
    const end = localEnd(this.#dht)
    return await firstPeer(this.#dht, this.#library, topic, signal, stream => new SwarmSocket(stream, end))
  }

  #notFound(cause: unknown): KonorError {
    const isAlone = this.#dht.toArray().length === 0
    const why = isAlone ? 'no swarm node is reachable' : 'central not found in the swarm'
    return new KonorError('KONOR_LINK_UNREACHABLE', why, { cause })
  }
}

function timedOut(timeoutMs: number): KonorError {
  return new KonorError('KONOR_LINK_TIMEOUT', `no central responded through the swarm within ${timeoutMs} ms`)
}

/** Maximum peers of a topic tried concurrently. It exceeds a cluster's centrals plus a few stale entries. */
const PEERS_MAX = 16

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
