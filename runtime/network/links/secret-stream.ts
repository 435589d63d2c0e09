import { createRequire } from 'node:module'
import type { KeyPair, PublicKey } from './link.ts'

/**
 * The subset of `@hyperswarm/secret-stream` 6.9 in use. The package is CommonJS without types, and only this file
 * imports it. It runs Noise (here IK) over any stream. Each later frame is a 3-byte little-endian length and one
 * libsodium secretstream message.
 */
export interface SecretStream {
  readonly remotePublicKey: PublicKey | null
  on(event: 'connect' | 'end' | 'close', listener: () => void): void
  on(event: 'data', listener: (message: Uint8Array) => void): void
  on(event: 'error', listener: (error: Error) => void): void
  write(message: Uint8Array): boolean
  end(): void
  pause(): void
  resume(): void
  destroy(error?: Error): void
}

/** The interface that the secret stream needs from the underlying byte stream. */
export interface RawStream {
  on(event: 'data', listener: (bytes: Uint8Array) => void): void
  on(event: 'error', listener: (error: Error) => void): void
  on(event: 'end' | 'drain' | 'close', listener: () => void): void
  write(bytes: Uint8Array): boolean
  end(): void
  pause(): void
  resume(): void
  destroy(error?: Error | null): void
}

export interface SecretStreamOptions {
  readonly pattern: 'IK'
  readonly keyPair: KeyPair
  /** Initiator only: the key that the responder must prove. */
  readonly remotePublicKey?: PublicKey
  /** Disables unordered messages, which only datagram transports support. */
  readonly enableSend: false
}

interface SecretStreamClass {
  new (isInitiator: boolean, rawStream: RawStream, options: SecretStreamOptions): SecretStream
  keyPair(seed?: Uint8Array): KeyPair
}

let loaded: SecretStreamClass | undefined

/** Loads the package lazily. Loading takes as long as starting Node, and an agent serves processes before it links. */
function secretStreamClass(): SecretStreamClass {
  loaded ??= createRequire(import.meta.url)('@hyperswarm/secret-stream') as SecretStreamClass
  return loaded
}

export function createSecretStream(
  isInitiator: boolean,
  raw: RawStream,
  options: SecretStreamOptions,
): SecretStream {
  return new (secretStreamClass())(isInitiator, raw, options)
}

/** Creates an Ed25519 key pair, deterministically if given a 32-byte seed. */
export function createKeyPair(seed?: Uint8Array): KeyPair {
  // Copy the keys. They may be views of a pooled buffer, which would retain and expose adjacent memory.
  const { publicKey, secretKey } = secretStreamClass().keyPair(seed)
  return { publicKey: new Uint8Array(publicKey), secretKey: new Uint8Array(secretKey) }
}
