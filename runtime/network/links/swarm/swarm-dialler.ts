import { isKonorError, KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import type { DialOptions, Link } from '../link.ts'
import { shakeHands } from '../noise-link.ts'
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

/** Finds links by a topic. It holds a place in the swarm until it is closed. */
export class SwarmDialler {
  readonly #library: SwarmLibrary
  readonly #dht: HyperDht

  constructor(options: DhtOptions) {
    this.#library = loadHyperswarm()
    this.#dht = createDht(this.#library, options)
  }

  /** One attempt: the first peer of the topic that answers must prove the pinned key, all within `timeoutMs`. */
  dial(topic: Uint8Array, options: DialOptions): Promise<Link> {
    return new Promise((resolve, reject) => {
      const giveUp = new AbortController()
      const fail = (reason: unknown): void => {
        clearTimeout(timer)
        giveUp.abort()
        reject(isKonorError(reason) ? reason : this.#nobody(reason))
      }
      const timer = setTimeout(() => fail(timedOut(options.timeoutMs)), options.timeoutMs)
      const established = (link: Link): void => {
        clearTimeout(timer)
        resolve(link)
      }
      const take = (socket: SwarmSocket): void => {
        giveUp.signal.addEventListener('abort', () => socket.destroy())
        shakeHands(socket, options, TCP_LIMITS, established, fail)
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

  #nobody(cause: unknown): KonorError {
    const isAlone = this.#dht.toArray().length === 0
    const why = isAlone ? 'no swarm node is reachable' : 'central not found in the swarm'
    return new KonorError('KONOR_LINK_UNREACHABLE', why, { cause })
  }
}

function timedOut(timeoutMs: number): KonorError {
  return new KonorError('KONOR_LINK_TIMEOUT', `no central responded through the swarm within ${timeoutMs} ms`)
}

/** Peers of a topic that are tried at once: more than a cluster has centrals, and some that are gone. */
const PEERS_MAX = 16

/**
 * A stream to the first peer of a topic that answers; undefined when none does. Its listeners must be there before
 * the promise is looked at: `take` puts them on.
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
    /** The search itself, and each stream that may yet open. */
    let hopes = 1
    const giveUpOne = (): void => {
      if (--hopes === 0) resolve(undefined)
    }
    const leaveOthers = (taken?: SwarmStream): void => {
      isFound = true
      for (const stream of tried.values()) if (stream !== taken) stream.destroy()
    }
    const attempt = ({ publicKey, relayAddresses }: SwarmPeer): void => {
      const key = Buffer.from(publicKey).toString('hex')
      if (isFound || tried.has(key) || tried.size >= PEERS_MAX) return
      // A key for this attempt alone: the swarm does not learn which agent this is. The agent proves that to central,
      // inside.
      const stream = dht.connect(publicKey, { keyPair: HyperDht.keyPair(), relayAddresses })
      tried.set(key, stream)
      hopes++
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
