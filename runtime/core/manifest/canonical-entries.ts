import { type Digest, digestOfBytes } from '../../../actors/vocabulary/canonical/digest.ts'
import { decodeCanonical } from '../../../actors/vocabulary/canonical/decode-cbor.ts'
import { encodeCanonical } from '../../../actors/vocabulary/canonical/encode-canonical.ts'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import { inWrittenOrder, withWrittenOrder } from '../../../actors/vocabulary/canonical/written-order.ts'

/** Encoded bytes of the decoded blobs that are kept; decoded ones take a small multiple of that. */
export const DECODED_BYTES_MAX = 8 * 1024 * 1024

/** Key → value, or key → version: never changed once it is made. */
export type CanonicalMap = Readonly<Record<string, CborValue>>

/** The canonical bytes of a map, and their digest. */
export interface CanonicalForm {
  readonly digest: Digest
  readonly bytes: Uint8Array
}

const forms = new WeakMap<CanonicalMap, CanonicalForm>()
/** What a map was decoded from: being canonical, it is what the map would be encoded to. */
const sources = new WeakMap<CanonicalMap, Uint8Array>()
/** By the very bytes: what a damaged disk gives for a digest is never taken for what another one gave. */
const decoded = new Map<Uint8Array, CanonicalMap>()
let decodedBytes = 0

/**
 * The canonical form of entries. From a manifest to its bundle they are checked, compared, declared, planned and
 * layered, and each of these needs it: it is made once for each object.
 */
export function canonicalForm(map: CanonicalMap): CanonicalForm {
  const known = forms.get(map)
  if (known !== undefined) return known
  const bytes = sources.get(map) ?? encodeCanonical(withWrittenOrder(map))
  const form = { digest: digestOfBytes(bytes), bytes }
  forms.set(map, form)
  return form
}

/** Keeps the form of a map that was encoded elsewhere, so that it is not encoded again. */
export function rememberForm(map: CanonicalMap, form: CanonicalForm): void {
  forms.set(map, form)
}

/** The map that canonical bytes hold, its values as they were written. */
export function decodeEntries(bytes: Uint8Array): CanonicalMap {
  return inWrittenOrder(decodeCanonical(bytes) as CanonicalMap)
}

/** The map that a blob holds. The ones used longest ago are forgotten. */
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
 * A lower bound of a value's canonical size, found without encoding it: refuses what is far too large before
 * memory is taken for it. At most nine times less than the true size.
 */
export function atLeastBytes(value: CborValue): number {
  if (typeof value === 'string' || value instanceof Uint8Array) return 1 + value.length
  if (typeof value !== 'object' || value === null) return 1
  let sizeBytes = 1
  if (Array.isArray(value)) {
    for (const item of value as readonly CborValue[]) sizeBytes += atLeastBytes(item)
    return sizeBytes
  }
  const map = value as Readonly<Record<string, CborValue>>
  for (const key of Object.keys(map)) sizeBytes += 1 + key.length + atLeastBytes(map[key] ?? null)
  return sizeBytes
}
