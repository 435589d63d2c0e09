// The X25519 key of one process, the proof that it belongs to a member, and the keys of pairs that follow from it.

import { diffieHellman, type KeyObject } from 'node:crypto'
import { privateKeyOf, publicBytesOf, publicKeyOf } from '../../../../actors/vocabulary/raw-keys.ts'
import { encodeCanonical } from '../../../../actors/vocabulary/canonical/encode-canonical.ts'
import type { MemberId } from '../core/messages.ts'
import type { MemberIdentity } from './member-identity.ts'
import { pairKeyOf } from './packet-cipher.ts'
import { KEYS_MAX } from './wire-limits.ts'

/** Bytes of an X25519 key, either half (RFC 7748). */
export const SESSION_KEY_BYTES = 32

/** The X25519 key of one start of a process. It is never stored, so that nobody can open later what it sealed. */
export interface SessionKey {
  /** 32 bytes. */
  readonly publicKey: Uint8Array
  /** What only the holders of both keys can compute, 32 bytes; undefined for a public key that no honest peer has. */
  agree(peerPublicKey: Uint8Array): Uint8Array | undefined
}

/** The key of 32 random bytes. */
export function createSessionKey(secret: Uint8Array): SessionKey {
  const privateKey = privateKeyOf('X25519', secret)
  return {
    publicKey: publicBytesOf(privateKey),
    agree: peerPublicKey => agreed(privateKey, peerPublicKey),
  }
}

function agreed(privateKey: KeyObject, peerPublicKey: Uint8Array): Uint8Array | undefined {
  if (peerPublicKey.length !== SESSION_KEY_BYTES) return undefined
  try {
    return diffieHellman({ privateKey, publicKey: publicKeyOf('X25519', peerPublicKey) })
  } catch {
    // A point of low order, with which everybody would agree on zero: OpenSSL refuses it (RFC 7748, section 6.1).
    return undefined
  }
}

/** What a session says of itself when it is asked to prove itself. */
export interface SessionClaim {
  readonly clusterId: string
  /** 16 hexadecimal digits. */
  readonly session: string
  /** Counter of the packet that says so: the replay window begins there, so nobody else may choose it. */
  readonly counter: number
  /** The session's X25519 public key, 32 bytes. */
  readonly key: Uint8Array
  /** What is answered: in a datagram `askedBy`, on a stream the nonces and the side. */
  readonly asked: Uint8Array
}

/**
 * What a datagram's echo answers: the cookie, and the session that asked for it. Without the latter a member could have
 * another one sign the cookie of a third, and take its place.
 */
export function askedBy(cookie: Uint8Array, askerSession: string): Uint8Array {
  return Buffer.concat([cookie, Buffer.from(askerSession, 'hex')])
}

/**
 * What binds a session and its key to a member: canonical CBOR of `["konor session v1", cluster id, session, counter,
 * key, asked]`. What was asked is fresh, and chosen by the asker.
 */
function sessionStatement({ clusterId, session, counter, key, asked }: SessionClaim): Uint8Array {
  return encodeCanonical([
    'konor session v1',
    clusterId,
    Buffer.from(session, 'hex'),
    counter,
    Uint8Array.from(key),
    Uint8Array.from(asked),
  ])
}

/** The proof that goes with an echo: this session, with this key, speaks for this member. */
export function proveSession(identity: MemberIdentity, claim: SessionClaim): Uint8Array {
  return identity.prove(sessionStatement(claim))
}

/** Whether that session speaks for the member called `id`, as `identity` holds others to their proofs. */
export function verifySession(
  { verify }: MemberIdentity,
  proof: Uint8Array,
  id: MemberId,
  claim: SessionClaim,
): boolean {
  return verify(proof, id, sessionStatement(claim))
}

/**
 * The packet keys of two sessions, either direction, under each group key. They follow from what the X25519 keys of
 * both agree on and from the group key: another member has not the one, and a member that was rotated out not the
 * other.
 */
export class PairKeys {
  readonly #shared: Uint8Array
  readonly #session: string
  readonly #peerSession: string
  readonly #outgoing = new Map<string, Uint8Array>()
  readonly #incoming = new Map<string, Uint8Array>()

  constructor(shared: Uint8Array, session: string, peerSession: string) {
    this.#shared = shared
    this.#session = session
    this.#peerSession = peerSession
  }

  /** What we seal for the peer with. */
  outgoing(keyId: string, groupKey: Uint8Array): Uint8Array {
    return remembered(this.#outgoing, keyId, () =>
      pairKeyOf(this.#shared, groupKey, this.#session, this.#peerSession),
    )
  }

  /** What the peer seals for us with. */
  incoming(keyId: string, groupKey: Uint8Array): Uint8Array {
    return remembered(this.#incoming, keyId, () =>
      pairKeyOf(this.#shared, groupKey, this.#peerSession, this.#session),
    )
  }
}

/** Only keys of our keyring get here, so nobody outside fills a cache. */
function remembered(cache: Map<string, Uint8Array>, keyId: string, derive: () => Uint8Array): Uint8Array {
  const held = cache.get(keyId)
  if (held !== undefined) return held
  // Keys that were rotated out are forgotten here at the latest.
  if (cache.size >= KEYS_MAX) cache.clear()
  const derived = derive()
  cache.set(keyId, derived)
  return derived
}
