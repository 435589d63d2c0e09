import { createRequire } from 'node:module'
import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { decodeCanonical } from '../../actors/domain/canonical/decode-cbor.ts'

/** Smaller inputs gain too little to be worth loading the package. */
export const FAST_BYTES_MIN = 16 * 1024

const PROTO_KEY = Buffer.from('__proto__')
const BYTE_ORDER_MARK = Buffer.from('\ufeff')
/** The head of a negative 64-bit integer, and the first byte of its argument. */
const NEGATIVE_64 = Buffer.from([0x3b, 0x00])
/** The next byte of an argument below 2^53 is less than this. */
const SAFE_SECOND_BYTE = 0x20

interface FastDecoder {
  decode(bytes: Uint8Array): unknown
}

let decoder: FastDecoder | undefined

/**
 * Returns the same value as `decodeCanonical`, faster. It does not check that the bytes are canonical. The caller must
 * have verified them against the digest of bytes that `encodeCanonical` wrote or `decodeCanonical` accepted.
 */
export function decodeVerified(bytes: Uint8Array): CborValue {
  if (bytes.length < FAST_BYTES_MIN || mayBeMisread(bytes)) return decodeCanonical(bytes)
  decoder ??= loadDecoder()
  try {
    // The package adds a property to its input, and gives byte strings the class of its input.
    return decoder.decode(new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length)) as CborValue
  } catch {
    // The strict decoder throws an error that has a code and quotes no data.
    return decodeCanonical(bytes)
  }
}

/**
 * `cbor-x` renames the key `__proto__`, can drop a leading byte order mark, and truncates negative integers below
 * -2^32. A match elsewhere in the bytes costs only time.
 */
function mayBeMisread(bytes: Uint8Array): boolean {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  for (let at = buffer.indexOf(NEGATIVE_64); at >= 0; at = buffer.indexOf(NEGATIVE_64, at + 1))
    if ((buffer[at + NEGATIVE_64.length] ?? 0) < SAFE_SECOND_BYTE) return true
  return buffer.includes(PROTO_KEY) || buffer.includes(BYTE_ORDER_MARK)
}

/** `.ci/build.mjs` copies the decoder of `cbor-x` beside this module. */
function loadDecoder(): FastDecoder {
  const require = createRequire(import.meta.url)
  const { Decoder } = require('./cbor-x.cjs') as { Decoder: new (options: object) => FastDecoder }
  const options = { useRecords: false, mapsAsObjects: true, int64AsNumber: true, copyBuffers: true }
  return new Decoder(options)
}
