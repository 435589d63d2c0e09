import { type Digest, digestOfBytes } from '../../../actors/vocabulary/canonical/digest.ts'
import { decodeCanonical } from '../../../actors/vocabulary/canonical/decode-cbor.ts'
import { encodeCanonical } from '../../../actors/vocabulary/canonical/encode-canonical.ts'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import { inWrittenOrder, withWrittenOrder } from '../../../actors/vocabulary/canonical/written-order.ts'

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
/** The bytes that each map was decoded from. They are canonical, so encoding the map would reproduce them. */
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
  const bytes = sources.get(map) ?? encodeCanonical(withWrittenOrder(map))
  const form = { digest: digestOfBytes(bytes), bytes }
  forms.set(map, form)
  return form
}

/** Caches the form of a map that was encoded elsewhere. */
export function rememberForm(map: CanonicalMap, form: CanonicalForm): void {
  forms.set(map, form)
}

/** Decodes canonical bytes and restores the written order of values. */
export function decodeEntries(bytes: Uint8Array): CanonicalMap {
  return inWrittenOrder(decodeCanonical(bytes) as CanonicalMap)
}

/** Decodes the map in a blob, with an LRU cache. */
export function mapInBlob(bytes: Uint8Array): CanonicalMap {
  const known = decoded.get(bytes)
  if (known !== undefined) {
    decoded.delete(bytes)
    decoded.set(bytes, known)
    return known
  }
  const map = decodeEntries(bytes)
  sources.set(map, bytes)
  decoded.set(bytes, map)
  decodedBytes += bytes.length
  for (const oldest of decoded.keys()) {
    if (decodedBytes <= DECODED_BYTES_MAX) break
    decoded.delete(oldest)
    decodedBytes -= oldest.length
  }
  return map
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
