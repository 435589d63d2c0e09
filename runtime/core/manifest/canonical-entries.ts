import { type Digest, digestOfBytes } from '../../../actors/domain/canonical/digest.ts'
import { decodeVerified } from '../../lib/decode-verified.ts'
import { encodeCanonical } from '../../../actors/domain/canonical/encode-canonical.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { inWrittenOrder, withWrittenOrder } from '../../../actors/domain/canonical/written-order.ts'

/** Cache limit, in encoded bytes. The decoded maps use a small multiple of this. */
export const DECODED_BYTES_MAX = 8 * 1024 * 1024

/** An immutable map from key to value, or from key to version. */
export type CanonicalMap = Readonly<Record<string, CborValue>>

/** The canonical bytes of a map, and their digest. */
export interface CanonicalForm {
  readonly digest: Digest
  readonly bytes: Uint8Array
}

const forms = new WeakMap<CanonicalMap, CanonicalForm>()
/** The canonical bytes of each map, from encoding, decoding or an edit. */
const sources = new WeakMap<CanonicalMap, Uint8Array>()
/** Keyed by buffer identity instead of digest, so a read from a corrupt disk is never confused with another read. */
const decoded = new Map<Uint8Array, CanonicalMap>()
let decodedBytes = 0

/**
 * Returns the canonical form of entries, memoized per object. Validation, comparison, declaration, planning and
 * layering all need it.
 */
export function canonicalForm(map: CanonicalMap): CanonicalForm {
  const known = forms.get(map)
  if (known !== undefined) return known
  const bytes = canonicalBytes(map)
  const form = { digest: digestOfBytes(bytes), bytes }
  forms.set(map, form)
  return form
}

/** Like `canonicalForm`, without the cost of the digest. */
export function canonicalBytes(map: CanonicalMap): Uint8Array {
  const bytes = sources.get(map) ?? encodeCanonical(withWrittenOrder(map))
  sources.set(map, bytes)
  return bytes
}

export function rememberBytes(map: CanonicalMap, bytes: Uint8Array): void {
  sources.set(map, bytes)
}

/** Caches the form of a map that was encoded elsewhere. */
export function rememberForm(map: CanonicalMap, form: CanonicalForm): void {
  forms.set(map, form)
  sources.set(map, form.bytes)
}

/** Decodes canonical bytes and restores the written order of values. */
export function decodeEntries(bytes: Uint8Array): CanonicalMap {
  return inWrittenOrder(decodeVerified(bytes) as CanonicalMap)
}

/** Decodes the map in a blob, with an LRU cache. */
export function mapInBlob(bytes: Uint8Array): CanonicalMap {
  const map = decoded.get(bytes) ?? decodeEntries(bytes)
  sources.set(map, bytes)
  cacheDecoded(map)
  return map
}

/** Caches a map that is about to be stored, so that `mapInBlob` need not decode its blob. */
export function cacheDecoded(map: CanonicalMap): void {
  const bytes = canonicalBytes(map)
  if (!decoded.delete(bytes)) decodedBytes += bytes.length
  decoded.set(bytes, map)
  for (const oldest of decoded.keys()) {
    // The two newest maps always stay, because a change compares a version with its predecessor.
    if (decodedBytes <= DECODED_BYTES_MAX || decoded.size <= 2) break
    decoded.delete(oldest)
    decodedBytes -= oldest.length
  }
}

/**
 * Returns a lower bound on a value's canonical size without encoding it, so that oversized values are rejected before
 * memory is allocated. The true size is at most nine times larger.
 */
export function minEncodedBytes(value: CborValue): number {
  if (typeof value === 'string' || value instanceof Uint8Array) return 1 + value.length
  if (typeof value !== 'object' || value === null) return 1
  let sizeBytes = 1
  if (Array.isArray(value)) {
    for (const item of value as readonly CborValue[]) sizeBytes += minEncodedBytes(item)
    return sizeBytes
  }
  const map = value as Readonly<Record<string, CborValue>>
  for (const key of Object.keys(map)) sizeBytes += 1 + key.length + minEncodedBytes(map[key] ?? null)
  return sizeBytes
}
