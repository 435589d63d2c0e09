import { createRequire } from 'node:module'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { KeyPair, PublicKey } from '../link.ts'

/**
 * The subset of `hyperswarm` 4.17 and `hyperdht` 6.32 in use. Both are CommonJS without types, and only this file
 * loads them.
 */
export interface Hyperswarm {
  /** The DHT nodes that introduce peers to this server. If empty, it is unreachable. */
  readonly server: { readonly relayAddresses: readonly unknown[] }
  on(event: 'connection', listener: (stream: SwarmStream) => void): void
  join(topic: Uint8Array, options: { readonly server: boolean; readonly client: boolean }): Discovery
  destroy(): Promise<void>
}

export interface Discovery {
  /** Resolves to whether the topic is announced. */
  flushed(): Promise<boolean>
}

export interface SwarmPeer {
  readonly publicKey: PublicKey
  readonly relayAddresses: readonly unknown[]
}

export interface HyperDht {
  /** Returns the known DHT nodes. Empty if none ever responded. */
  toArray(): readonly unknown[]
  /** Returns the bound address, or null before binding. */
  address(): { readonly host: string; readonly port: number } | null
  /** Returns this machine's address on its local network. */
  localAddress(): { readonly host: string; readonly port: number } | null
  lookup(topic: Uint8Array): AsyncIterable<{ readonly peers: readonly SwarmPeer[] }>
  connect(
    publicKey: PublicKey,
    options: { readonly keyPair: KeyPair; readonly relayAddresses: readonly unknown[] },
  ): SwarmStream
  fullyBootstrapped(): Promise<void>
  destroy(): Promise<void>
}

/** A `streamx` stream to a peer that is encrypted but not yet authenticated. */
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

/**
 * Loads the packages only for `--swarm`, because their native modules are not available on every machine.
 */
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
  /** Bootstrap nodes of a private DHT, as `HOST:PORT`. If empty, the public DHT is used. */
  readonly bootstrap: readonly string[]
}

/** Returns this process's address on its local network. */
export function localEndpoint(dht: HyperDht): { readonly localHost: string; readonly localPort: number } {
  const bound = dht.address()
  const { host, port } = (bound?.host === '127.0.0.1' ? bound : dht.localAddress()) ?? {
    host: '0.0.0.0',
    port: 0,
  }
  return { localHost: host, localPort: port }
}

/** Creates this process's DHT node. With a loopback DHT, no traffic leaves the machine. */
export function createDht({ HyperDht }: SwarmLibrary, { bootstrap }: DhtOptions): HyperDht {
  return new HyperDht({
    ...(bootstrap.length === 0 ? {} : { bootstrap }),
    host: bootstrap.length > 0 && bootstrap.every(node => LOOPBACK.test(node)) ? '127.0.0.1' : '0.0.0.0',
    // An ephemeral node sends queries but stores nothing for others.
    ephemeral: true,
  })
}
