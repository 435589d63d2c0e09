import { createCipheriv, createDecipheriv, hkdfSync } from 'node:crypto'
import { LINK_KEY_BYTES, LINK_ENVELOPE_LABEL_BYTES } from '../../../actors/domain/message-bounds.ts'
import type { KeyIssue, KeyEnvelope } from './protocol.ts'

/** Gossip keys as central issued them, with the primary encryption key first. */
export interface IssuedKeys {
  readonly issue: KeyIssue
  readonly keys: readonly Uint8Array[]
}

const ALGORITHM = 'aes-256-gcm'
const ISSUE_BYTES = 16
const TAG_BYTES = 16
/**
 * A fixed nonce is safe, because each issue has its own key and only one plaintext. Identical envelopes also save
 * agents a write.
 */
const NONCE = new Uint8Array(12)

/** Returns the label by which a node's key envelopes are requested. It reveals nothing about the node. */
export function envelopeLabelOf(envelopeKey: Uint8Array): Uint8Array {
  return derive(envelopeKey, new Uint8Array(), 'konorkestra/parcel-label/v1', LINK_ENVELOPE_LABEL_BYTES)
}

/** Encrypts gossip keys for one node. Layout: the issue's epoch and stage (8 bytes each), ciphertext, tag. */
export function sealKeyEnvelope(envelopeKey: Uint8Array, { issue, keys }: IssuedKeys): KeyEnvelope {
  const head = Buffer.alloc(ISSUE_BYTES)
  head.writeBigUInt64BE(BigInt(issue.epoch))
  head.writeBigUInt64BE(BigInt(issue.stage), 8)
  const cipher = createCipheriv(ALGORITHM, sealKeyOf(envelopeKey, head), NONCE)
  const sealed = [cipher.update(Buffer.concat(keys)), cipher.final(), cipher.getAuthTag()]
  return { label: envelopeLabelOf(envelopeKey), bytes: Uint8Array.from(Buffer.concat([head, ...sealed])) }
}

/** Returns undefined unless central encrypted the envelope for the node with this key. */
export function openKeyEnvelope(envelopeKey: Uint8Array, bytes: Uint8Array): IssuedKeys | undefined {
  if (bytes.length < ISSUE_BYTES + LINK_KEY_BYTES + TAG_BYTES) return undefined
  const head = Buffer.from(bytes.subarray(0, ISSUE_BYTES))
  const decipher = createDecipheriv(ALGORITHM, sealKeyOf(envelopeKey, head), NONCE, {
    authTagLength: TAG_BYTES,
  })
  decipher.setAuthTag(bytes.subarray(-TAG_BYTES))
  const plain = decipher.update(bytes.subarray(ISSUE_BYTES, -TAG_BYTES))
  try {
    decipher.final()
  } catch {
    // `final` throws only for a tag that does not verify.
    return undefined
  }
  const keys = Array.from({ length: plain.length / LINK_KEY_BYTES }, (_, index) =>
    Uint8Array.from(plain.subarray(index * LINK_KEY_BYTES, (index + 1) * LINK_KEY_BYTES)),
  )
  return { issue: { epoch: Number(head.readBigUInt64BE()), stage: Number(head.readBigUInt64BE(8)) }, keys }
}

/** Whether central issued `one` after `other`. */
export function isLaterIssue(one: KeyIssue, other: KeyIssue): boolean {
  return (one.epoch - other.epoch || one.stage - other.stage) > 0
}

function sealKeyOf(envelopeKey: Uint8Array, head: Uint8Array): Uint8Array {
  return derive(envelopeKey, head, 'konorkestra/parcel-seal/v1', LINK_KEY_BYTES)
}

function derive(key: Uint8Array, salt: Uint8Array, info: string, sizeBytes: number): Uint8Array {
  return new Uint8Array(hkdfSync('sha256', key, salt, info, sizeBytes))
}
