import { createCipheriv, createDecipheriv, createHmac, hkdfSync, timingSafeEqual } from 'node:crypto'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import { decodeCanonical } from '../../../actors/vocabulary/canonical/decode-cbor.ts'
import { encodeCanonical } from '../../../actors/vocabulary/canonical/encode-canonical.ts'
import {
  type Entries,
  inWrittenOrder,
  withWrittenOrder,
} from '../../../actors/vocabulary/canonical/written-order.ts'
import { partsOf, type SealedValue, sealedOf } from './sealed-value.ts'

const HALF_BYTES = 32
const ID_BYTES = 8
const TAG_BYTES = 16
/** Values are padded to a multiple of it, so that a sealed one hardly tells how long it is. */
const BLOCK_BYTES = 32
const PAD = 0x80

export const VALUE_KEY_BYTES = 2 * HALF_BYTES

/** Seals and opens the values of one ConfigSet. An agent gets those of the ConfigSets that its groups layer. */
export interface ValueKey {
  /** As sealed values name it. */
  readonly id: string
  readonly key: Uint8Array
}

/** The value key of a ConfigSet, from a secret of the key ring (HKDF, RFC 5869). */
export function valueKeyOf(secret: Uint8Array, path: string): ValueKey {
  const derived = Buffer.from(
    hkdfSync('sha256', secret, '', `konorkestra/value-key/v1 ${path}`, VALUE_KEY_BYTES + ID_BYTES),
  )
  return {
    id: derived.subarray(VALUE_KEY_BYTES).toString('base64url'),
    key: Uint8Array.from(derived.subarray(0, VALUE_KEY_BYTES)),
  }
}

/**
 * Seals the value of an entry. The same value at the same place is the same text again, so that what is applied twice
 * changes nothing: the nonce is an HMAC over both, which also authenticates them (SIV, RFC 5297, with HMAC-SHA-256 and
 * AES-256-CTR, which Node has natively).
 */
export function sealValue({ id, key }: ValueKey, entry: string, value: CborValue): SealedValue {
  const plain = padded(encodeCanonical(withWrittenOrder({ value })))
  const tag = tagOf(key, entry, plain)
  const cipher = createCipheriv('aes-256-ctr', key.subarray(HALF_BYTES), tag)
  return sealedOf({ keyId: id, bytes: Buffer.concat([tag, cipher.update(plain), cipher.final()]) })
}

/** The value; undefined when it was sealed with another key, as another entry, or is damaged. */
export function openValue({ id, key }: ValueKey, entry: string, sealed: SealedValue): CborValue | undefined {
  const { keyId, bytes } = partsOf(sealed)
  if (keyId !== id) return undefined
  const tag = bytes.subarray(0, TAG_BYTES)
  const decipher = createDecipheriv('aes-256-ctr', key.subarray(HALF_BYTES), tag)
  const plain = Buffer.concat([decipher.update(bytes.subarray(TAG_BYTES)), decipher.final()])
  if (!timingSafeEqual(tag, tagOf(key, entry, plain))) return undefined
  return inWrittenOrder(decodeCanonical(unpadded(plain)) as Entries)['value']
}

function tagOf(key: Uint8Array, entry: string, plain: Uint8Array): Buffer {
  const name = Buffer.from(entry)
  const length = Buffer.alloc(4)
  // Else the end of the name could be taken for the beginning of the value.
  length.writeUInt32BE(name.length)
  const hmac = createHmac('sha256', key.subarray(0, HALF_BYTES))
  return hmac.update(length).update(name).update(plain).digest().subarray(0, TAG_BYTES)
}

function padded(bytes: Uint8Array): Buffer {
  const whole = Buffer.alloc(Math.ceil((bytes.length + 1) / BLOCK_BYTES) * BLOCK_BYTES)
  whole.set(bytes)
  whole[bytes.length] = PAD
  return whole
}

function unpadded(bytes: Buffer): Buffer {
  return bytes.subarray(0, bytes.lastIndexOf(PAD))
}
