import { createRequire } from 'node:module'
import { KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import type { KeyPair, PublicKey } from '../link.ts'

/**
 * `hyperswarm` and `hyperdht` are CommonJS without types: this is the one place that loads them, with the part of
 * their surface that we use (4.17, 6.32).
 */
export interface Hyperswarm {
  /** The nodes that introduce programs that look for this one; empty: nobody can reach it. */
  readonly server: { readonly relayAddresses: readonly unknown[] }
  on(event: 'connection', listener: (stream: SwarmStream) => void): void
  join(topic: Uint8Array, options: { readonly server: boolean; readonly client: boolean }): Discovery
  destroy(): Promise<void>
}

export interface Discovery {
  /** Whether the topic is announced, once that is known. */
  flushed(): Promise<boolean>
}

export interface SwarmPeer {
  readonly publicKey: PublicKey
  readonly relayAddresses: readonly unknown[]
}

export interface HyperDht {
  /** Nodes that it knows of; empty: nobody ever answered. */
  toArray(): readonly unknown[]
  /** Where it is bound; undefined until it is. */
  address(): { readonly host: string; readonly port: number } | null
  /** This machine on its network. */
  localAddress(): { readonly host: string; readonly port: number } | null
  lookup(topic: Uint8Array): AsyncIterable<{ readonly peers: readonly SwarmPeer[] }>
  connect(
    publicKey: PublicKey,
    options: { readonly keyPair: KeyPair; readonly relayAddresses: readonly unknown[] },
  ): SwarmStream
  fullyBootstrapped(): Promise<void>
  destroy(): Promise<void>
}

/** An encrypted stream to a peer that is not proven yet, of the package `streamx`. */
export interface SwarmStream {
  readonly rawStream: { readonly remoteHost?: string; readonly remotePort?: number } | null
  on(event: 'data', listener: (bytes: Uint8Array) => void): void
  on(event: 'error', listener: (error: Error) => void): void
  on(event: 'open' | 'end' | 'drain' | 'close', listener: () => void): void
  write(bytes: Uint8Array): boolean
  end(): void
  pause(): void
  resume(): void
  destroy(error?: Error): void
}

interface HyperDhtClass {
  new (options: {
    readonly bootstrap?: readonly string[]
    readonly host: string
    readonly ephemeral: true
  }): HyperDht
  keyPair(): KeyPair
}

export interface SwarmLibrary {
  readonly Hyperswarm: new (options: { readonly dht: HyperDht }) => Hyperswarm
  readonly HyperDht: HyperDhtClass
}

/** They bring native modules, which not every machine has: they are optional, and loaded for `--swarm` alone. */
export function loadHyperswarm(): SwarmLibrary {
  const require = createRequire(import.meta.url)
  try {
    return {
      Hyperswarm: require('hyperswarm') as SwarmLibrary['Hyperswarm'],
      HyperDht: require('hyperdht') as HyperDhtClass,
    }
  } catch (cause) {
    const why = cause instanceof Error ? cause.message.split('\n')[0] : String(cause)
    throw new KonorError('KONOR_LINK_SWARM_MISSING', `cannot load hyperswarm: ${why}`, { cause })
  }
}

const LOOPBACK = /^(127\.|localhost:)/

export interface DhtOptions {
  /** Nodes of a DHT of one's own, `HOST:PORT` each; none: the public one. */
  readonly bootstrap: readonly string[]
}

/** Where others on its network reach this program. */
export function localEnd(dht: HyperDht): { readonly localHost: string; readonly localPort: number } {
  const bound = dht.address()
  const { host, port } = (bound?.host === '127.0.0.1' ? bound : dht.localAddress()) ?? {
    host: '0.0.0.0',
    port: 0,
  }
  return { localHost: host, localPort: port }
}

/** This program's place among the programs that find each other. With a DHT on loopback nothing leaves the machine. */
export function createDht({ HyperDht }: SwarmLibrary, { bootstrap }: DhtOptions): HyperDht {
  return new HyperDht({
    ...(bootstrap.length === 0 ? {} : { bootstrap }),
    host: bootstrap.length > 0 && bootstrap.every(node => LOOPBACK.test(node)) ? '127.0.0.1' : '0.0.0.0',
    // It asks, and keeps nothing for others.
    ephemeral: true,
  })
}
