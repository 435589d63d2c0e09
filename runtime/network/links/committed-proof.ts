import { sign, verify } from 'node:crypto'
import { oncePerObject } from '../../lib/collections/once-per-object.ts'
import { encodeCanonical } from '../../../actors/domain/canonical/encode-canonical.ts'
import { privateKeyOf, publicKeyOf } from '../../../actors/domain/raw-keys.ts'
import type { Generation } from '../../../actors/domain/revision.ts'

const STATEMENT_VERSION = 1
const SEED_BYTES = 32

/** The statement that central signs: the group has committed this revision, as of this timeline and epoch. */
export interface CommittedStatement extends Generation {
  readonly cluster: string
  readonly group: string
  readonly timeline: number
  readonly epoch: number
  /** The bundle is for only some of the group's nodes. Older programs reject such a signature. */
  readonly isVariant?: boolean
}

/**
 * Signs a committed revision with the key that agents pin. Returns a deterministic 64-byte Ed25519 signature (RFC
 * 8032).
 */
export type SignCommitted = (statement: CommittedStatement) => Uint8Array

/** Creates a signer. `secretKey` is the 64-byte seed and public key, in the format that links use. */
export function createCommittedSigner(secretKey: Uint8Array): SignCommitted {
  const key = privateKeyOf('Ed25519', secretKey.subarray(0, SEED_BYTES))
  return statement => Uint8Array.from(sign(null, bytesOf(statement), key))
}

/** Whether the holder of `publicKey` signed exactly this statement. */
export function verifyCommitted(
  publicKey: Uint8Array,
  statement: CommittedStatement,
  signature: Uint8Array,
): boolean {
  return verify(null, bytesOf(statement), verifyingKeyOf(publicKey), signature)
}

const verifyingKeyOf = oncePerObject((publicKey: Uint8Array) => publicKeyOf('Ed25519', publicKey))

/**
 * Returns the canonical CBOR map that is signed. The same key signs gossip member records, which are lists, so the two
 * cannot be confused (domain separation).
 */
function bytesOf(statement: CommittedStatement): Uint8Array {
  const { cluster, group, timeline, epoch, revision, digest, sizeBytes } = statement
  const order = { timeline, epoch }
  const header = {
    v: STATEMENT_VERSION,
    kind: statement.isVariant === true ? 'variant' : 'committed',
    cluster,
    group,
  }
  return encodeCanonical({ ...header, ...order, revision, digest, sizeBytes })
}
