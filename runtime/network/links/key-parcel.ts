import { createCipheriv, createDecipheriv, hkdfSync } from 'node:crypto'
import { LINK_KEY_BYTES, LINK_PARCEL_LABEL_BYTES } from './message-bounds.ts'
import type { KeyIssue, KeyParcel } from './protocol.ts'

/** Gossip keys as central issued them, the one to seal with first. */
export interface IssuedKeys {
  readonly issue: KeyIssue
  readonly keys: readonly Uint8Array[]
}

const ALGORITHM = 'aes-256-gcm'
const ISSUE_BYTES = 16
const TAG_BYTES = 16
/** Each issue has a key of its own and one content, so the nonce may be fixed. Equal parcels cost agents no write. */
const NONCE = new Uint8Array(12)

/** What the parcels of the node with this key are asked for by. It says nothing of the node. */
export function parcelLabelOf(parcelKey: Uint8Array): Uint8Array {
  return derive(parcelKey, new Uint8Array(), 'konorkestra/parcel-label/v1', LINK_PARCEL_LABEL_BYTES)
}

/** Seals gossip keys for one node: epoch and stage of the issue (8 bytes each), ciphertext, tag. */
export function sealKeyParcel(parcelKey: Uint8Array, { issue, keys }: IssuedKeys): KeyParcel {
  const head = Buffer.alloc(ISSUE_BYTES)
  head.writeBigUInt64BE(BigInt(issue.epoch))
  head.writeBigUInt64BE(BigInt(issue.stage), 8)
  const cipher = createCipheriv(ALGORITHM, sealKeyOf(parcelKey, head), NONCE)
  const sealed = [cipher.update(Buffer.concat(keys)), cipher.final(), cipher.getAuthTag()]
  return { label: parcelLabelOf(parcelKey), bytes: Uint8Array.from(Buffer.concat([head, ...sealed])) }
}

/** Undefined for anything that central did not seal for the node with this key. */
export function openKeyParcel(parcelKey: Uint8Array, bytes: Uint8Array): IssuedKeys | undefined {
  if (bytes.length < ISSUE_BYTES + LINK_KEY_BYTES + TAG_BYTES) return undefined
  const head = Buffer.from(bytes.subarray(0, ISSUE_BYTES))
  const decipher = createDecipheriv(ALGORITHM, sealKeyOf(parcelKey, head), NONCE, {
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

function sealKeyOf(parcelKey: Uint8Array, head: Uint8Array): Uint8Array {
  return derive(parcelKey, head, 'konorkestra/parcel-seal/v1', LINK_KEY_BYTES)
}

function derive(key: Uint8Array, salt: Uint8Array, info: string, sizeBytes: number): Uint8Array {
  return new Uint8Array(hkdfSync('sha256', key, salt, info, sizeBytes))
}
