import { createHash, sign, verify } from 'node:crypto'
import { privateKeyOf, publicBytesOf, publicKeyOf } from '../../../../actors/domain/raw-keys.ts'
import { type MemberId, RECORD_STATE_RANKS, type RecordSigner, type Update } from '../core/messages.ts'
import { encodeCanonical } from '../../../../actors/domain/canonical/encode-canonical.ts'

export const PUBLIC_KEY_BYTES = 32
const SEED_BYTES = 32
const SIGNATURE_BYTES = 64
/** A proof is a public key followed by its signature, so a member can verify it without prior knowledge. */
export const PROOF_BYTES = PUBLIC_KEY_BYTES + SIGNATURE_BYTES
const ID_BYTES = 16

/** Whether `proof` is member `id`'s signature of exactly this statement. */
export type VerifyProof = (proof: Uint8Array, id: MemberId, statement: Uint8Array) => boolean

/** A member is identified by an Ed25519 key. Its name and address are only attributes. */
export interface MemberIdentity {
  /** The first 16 bytes of the SHA-256 of the public key, as hex. */
  readonly id: MemberId
  /** Returns the public key and the Ed25519 signature (RFC 8032) of `statement`, 96 bytes in total. */
  prove(statement: Uint8Array): Uint8Array
  /** Verifies other members' proofs. */
  readonly verify: VerifyProof
}

/** Creates the identity for a 32-byte Ed25519 seed, or for the first half of a 64-byte secret key. */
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

/** Whether `proof` is member `id`'s signature of exactly this statement. */
export function verifyProof(proof: Uint8Array, id: MemberId, statement: Uint8Array): boolean {
  if (proof.length !== PROOF_BYTES) return false
  const publicKey = proof.subarray(0, PUBLIC_KEY_BYTES)
  if (memberIdOf(publicKey) !== id) return false
  return verify(null, statement, publicKeyOf('Ed25519', publicKey), proof.subarray(PUBLIC_KEY_BYTES))
}

/**
 * Returns the signed form of a record: the canonical CBOR of `["konor record v1", cluster id, state, id, epoch,
 * incarnation, address or null, metadata hash or null]`. A relaying member cannot change any of it.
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

/** Signs the subject's own `alive` or `left` update. The result is 96 bytes, public key first. */
export function signRecord(identity: MemberIdentity, clusterId: string, update: Update): Uint8Array {
  return identity.prove(recordStatement(clusterId, update))
}

/**
 * Whether the subject signed this update. It costs about 0.1 ms, so call it only if the update would supersede the
 * stored record.
 */
export function verifyRecord(clusterId: string, update: Update, verify: VerifyProof = verifyProof): boolean {
  if (update.signature === undefined) return false
  return verify(update.signature, update.id, recordStatement(clusterId, update))
}

/** Creates the core's `RecordSigner`, which signs as this identity and accepts only records signed by their subject. */
export function createRecordSigner(identity: MemberIdentity, clusterId: string): RecordSigner {
  return {
    sign: update => signRecord(identity, clusterId, update),
    verify: update => verifyRecord(clusterId, update, identity.verify),
  }
}
