import { createHash, sign, verify } from 'node:crypto'
import { privateKeyOf, publicBytesOf, publicKeyOf } from '../../../../actors/vocabulary/raw-keys.ts'
import { type MemberId, RECORD_STATE_RANKS, type RecordSeal, type Update } from '../core/messages.ts'
import { encodeCanonical } from '../../../../actors/vocabulary/canonical/encode-canonical.ts'

export const PUBLIC_KEY_BYTES = 32
const SEED_BYTES = 32
const SIGNATURE_BYTES = 64
/** A proof is the public key and the signature that it verifies: a member that sees it first needs no other source. */
export const PROOF_BYTES = PUBLIC_KEY_BYTES + SIGNATURE_BYTES
const ID_BYTES = 16

/** Whether `proof` is of the member called `id` and of just this statement. */
export type VerifyProof = (proof: Uint8Array, id: MemberId, statement: Uint8Array) => boolean

/** A member is the holder of an Ed25519 key. Name and address are attributes, never identity. */
export interface MemberIdentity {
  /** The first 16 bytes of SHA-256 over the public key, as hex. */
  readonly id: MemberId
  /** Public key and Ed25519 signature (RFC 8032) of `statement`, 96 bytes. */
  prove(statement: Uint8Array): Uint8Array
  /** Holds others to theirs. */
  readonly verify: VerifyProof
}

/** The identity of an Ed25519 seed of 32 bytes (of a 64-byte secret key, its first half). */
export function createMemberIdentity(seed: Uint8Array): MemberIdentity {
  const privateKey = privateKeyOf('Ed25519', seed.subarray(0, SEED_BYTES))
  const publicKey = publicBytesOf(privateKey)
  return {
    id: memberIdOf(publicKey),
    prove: statement => Uint8Array.from(Buffer.concat([publicKey, sign(null, statement, privateKey)])),
    verify: verifyProof,
  }
}

export function memberIdOf(publicKey: Uint8Array): MemberId {
  return createHash('sha256')
    .update(publicKey)
    .digest('hex')
    .slice(0, ID_BYTES * 2)
}

/** Whether `proof` is of the member called `id` and of just this statement. */
export function verifyProof(proof: Uint8Array, id: MemberId, statement: Uint8Array): boolean {
  if (proof.length !== PROOF_BYTES) return false
  const publicKey = proof.subarray(0, PUBLIC_KEY_BYTES)
  if (memberIdOf(publicKey) !== id) return false
  return verify(null, statement, publicKeyOf('Ed25519', publicKey), proof.subarray(PUBLIC_KEY_BYTES))
}

/**
 * What a member's own word is about: canonical CBOR of `["konor record v1", cluster id, state, id, epoch, incarnation,
 * address or null, metadata hash or null]`. A member that relays a record can change none of it.
 */
function recordStatement(clusterId: string, update: Update): Uint8Array {
  return encodeCanonical([
    'konor record v1',
    clusterId,
    RECORD_STATE_RANKS[update.state],
    Buffer.from(update.id, 'hex'),
    update.epoch,
    update.incarnation,
    update.address ?? null,
    update.metaHash === undefined ? null : Buffer.from(update.metaHash, 'hex'),
  ])
}

/** The signature that the subject puts into its own `alive` and `left`: 96 bytes, public key first. */
export function signRecord(identity: MemberIdentity, clusterId: string, update: Update): Uint8Array {
  return identity.prove(recordStatement(clusterId, update))
}

/**
 * Whether the subject itself said this. It costs about a tenth of a millisecond: ask only when the record would
 * supersede what is held.
 */
export function verifyRecord(clusterId: string, update: Update, verify: VerifyProof = verifyProof): boolean {
  if (update.signature === undefined) return false
  return verify(update.signature, update.id, recordStatement(clusterId, update))
}

/** The seal of a member's core: it signs as this identity and believes nothing that its subject has not signed. */
export function createRecordSeal(identity: MemberIdentity, clusterId: string): RecordSeal {
  return {
    sign: update => signRecord(identity, clusterId, update),
    verify: update => verifyRecord(clusterId, update, identity.verify),
  }
}
