// A process's X25519 key, the proof that binds it to a member, and the pair keys derived from it.

import { diffieHellman, type KeyObject } from 'node:crypto'
import { privateKeyOf, publicBytesOf, publicKeyOf } from '../../../../actors/domain/raw-keys.ts'
import { encodeCanonical } from '../../../../actors/domain/canonical/encode-canonical.ts'
import type { MemberId } from '../core/messages.ts'
import type { MemberIdentity } from './member-identity.ts'
import { pairKeyOf } from './packet-cipher.ts'
import { KEYS_MAX } from './wire-limits.ts'

/** Size of an X25519 public or private key (RFC 7748). */
export const SESSION_KEY_BYTES = 32

/** An ephemeral X25519 key for one process run. It is never stored, which gives forward secrecy. */
export interface SessionKey {
  /** 32 bytes. */
  readonly publicKey: Uint8Array
  /** Returns the 32-byte shared secret, or undefined for an invalid public key. */
  agree(peerPublicKey: Uint8Array): Uint8Array | undefined
}

/** Creates a key from 32 random bytes. */
export function createSessionKey(secret: Uint8Array): SessionKey {
  const privateKey = privateKeyOf('X25519', secret)
  return {
    publicKey: publicBytesOf(privateKey),
    agree: peerPublicKey => sharedSecret(privateKey, peerPublicKey),
  }
}

function sharedSecret(privateKey: KeyObject, peerPublicKey: Uint8Array): Uint8Array | undefined {
  if (peerPublicKey.length !== SESSION_KEY_BYTES) return undefined
  try {
    return diffieHellman({ privateKey, publicKey: publicKeyOf('X25519', peerPublicKey) })
  } catch {
    // OpenSSL rejects a low-order point, which would yield an all-zero secret (RFC 7748, section 6.1).
    return undefined
  }
}

/** The claim that a session signs in response to a challenge. */
export interface SessionClaim {
  readonly clusterId: string
  /** 16 hexadecimal digits. */
  readonly session: string
  /** The counter of the packet that carries the claim. It is signed because the replay window starts there. */
  readonly counter: number
  /** The session's X25519 public key, 32 bytes. */
  readonly key: Uint8Array
  /** The challenge: `askedBy` in a datagram, or the nonces and the side on a stream. */
  readonly asked: Uint8Array
}

/**
 * Returns the challenge that a datagram's echo signs: the cookie and the challenger's session. Without the session, a
 * member could make another one sign a third member's cookie, and impersonate the signer.
 */
export function echoChallenge(cookie: Uint8Array, askerSession: string): Uint8Array {
  return Buffer.concat([cookie, Buffer.from(askerSession, 'hex')])
}

/**
 * Returns the statement that binds a session and its key to a member: the canonical CBOR of `["konor session v1",
 * cluster id, session, counter, key, asked]`. `asked` is fresh and chosen by the challenger.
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

/** Returns the proof for an echo: this session and key belong to this member. */
export function proveSession(identity: MemberIdentity, claim: SessionClaim): Uint8Array {
  return identity.prove(sessionStatement(claim))
}

/** Uses the identity's verifier to check that the session belongs to member `id`. */
export function verifySession(
  { verify }: MemberIdentity,
  proof: Uint8Array,
  id: MemberId,
  claim: SessionClaim,
): boolean {
  return verify(proof, id, sessionStatement(claim))
}

/**
 * The packet keys of two sessions, per direction and group key. They derive from the X25519 shared secret, which other
 * members lack, and from the group key, which a member that was rotated out lacks.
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

  /** Returns the key for packets to the peer. */
  outgoing(keyId: string, groupKey: Uint8Array): Uint8Array {
    return cachedKey(this.#outgoing, keyId, () =>
      pairKeyOf(this.#shared, groupKey, this.#session, this.#peerSession),
    )
  }

  /** Returns the key for packets from the peer. */
  incoming(keyId: string, groupKey: Uint8Array): Uint8Array {
    return cachedKey(this.#incoming, keyId, () =>
      pairKeyOf(this.#shared, groupKey, this.#peerSession, this.#session),
    )
  }
}

/** Only keys from the local keyring reach this cache, so an outsider cannot fill it. */
export function cachedKey(
  cache: Map<string, Uint8Array>,
  keyId: string,
  derive: () => Uint8Array,
): Uint8Array {
  const held = cache.get(keyId)
  if (held !== undefined) return held
  // This also clears keys that were rotated out.
  if (cache.size >= KEYS_MAX) cache.clear()
  const derived = derive()
  cache.set(keyId, derived)
  return derived
}
