import { createCipheriv, createDecipheriv, createHmac, hkdfSync, timingSafeEqual } from 'node:crypto'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { decodeCanonical } from '../../../actors/domain/canonical/decode-cbor.ts'
import { encodeCanonical } from '../../../actors/domain/canonical/encode-canonical.ts'
import {
  type Entries,
  inWrittenOrder,
  withWrittenOrder,
} from '../../../actors/domain/canonical/written-order.ts'
import { parseSealed, type SealedValue, sealedOf } from './sealed-value.ts'

const HALF_BYTES = 32
const ID_BYTES = 8
const TAG_BYTES = 16
/** Values are padded to a multiple of this size, to mostly hide their length. */
const BLOCK_BYTES = 32
const PAD = 0x80

export const VALUE_KEY_BYTES = 2 * HALF_BYTES

/** The key for one ConfigSet's sealed values. An agent receives the keys of the ConfigSets in its groups. */
export interface ValueKey {
  /** The ID that sealed values refer to. */
  readonly id: string
  readonly key: Uint8Array
}

/** Derives a ConfigSet's value key from a key ring secret (HKDF, RFC 5869). */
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
 * Encrypts an entry's value deterministically, so that applying the same value twice changes nothing. The nonce is an
 * HMAC of the entry name and the value, and also authenticates both (SIV, RFC 5297, with HMAC-SHA-256 and AES-256-CTR,
 * which Node supports natively).
 */
export function sealValue({ id, key }: ValueKey, entry: string, value: CborValue): SealedValue {
  const plain = padded(encodeCanonical(withWrittenOrder({ value })))
  const tag = tagOf(key, entry, plain)
  const cipher = createCipheriv('aes-256-ctr', key.subarray(HALF_BYTES), tag)
  return sealedOf({ keyId: id, bytes: Buffer.concat([tag, cipher.update(plain), cipher.final()]) })
}

/** Decrypts a value. Returns `undefined` if the key or entry name differs, or if the data is corrupt. */
export function openValue({ id, key }: ValueKey, entry: string, sealed: SealedValue): CborValue | undefined {
  const { keyId, bytes } = parseSealed(sealed)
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
  // The length prefix makes the boundary between name and value unambiguous.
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
