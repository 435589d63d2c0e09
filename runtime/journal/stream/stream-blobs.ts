import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { decodeCanonical } from '../../../actors/domain/canonical/decode-cbor.ts'
import { type Digest, digestOfBytes, isDigest } from '../../../actors/domain/canonical/digest.ts'
import { encodeCanonical } from '../../../actors/domain/canonical/encode-canonical.ts'
import { isKonorError } from '../../../actors/domain/errors/konor-error.ts'
import { unpack } from '../delta/pack.ts'
import { applyEncodedDelta, type PositionedBlob, chainPositionOf } from '../delta/skip-delta.ts'
import { corruptStream } from './corrupt-stream.ts'
import { BLOB_BYTES_MAX } from '../journal.ts'
import { arrayOf } from '../record-rows.ts'
import { chainKey, isRetired } from './chain-mark.ts'
import { type ChainPointer, type Piece, pointerIn } from './chain-pointer.ts'
import type { LogService } from './log-service.ts'
import type { StreamValues, TreeRef } from './stream-values.ts'

/**
 * Key prefix for parts of records too large for a message, and of blobs outside a delta chain. Parts are
 * content-addressed and may be shared.
 */
export const PART_PREFIX = 'part'
export const BLOB_PREFIX = 'blob'

/** What the value under a blob's key holds. */
export type BlobContent =
  | { readonly kind: 'bytes'; readonly bytes: Uint8Array }
  | { readonly kind: 'tree'; readonly tree: TreeRef }
  | { readonly kind: 'chain'; readonly pointer: ChainPointer }

/** A reconstructed member of a delta chain, and the piece that produces it. */
export interface ChainMember extends PositionedBlob {
  readonly piece: Piece
}

export function blobKey(digest: Digest): string {
  return `${BLOB_PREFIX}.${digest}`
}

/** Returns the value for a blob outside any chain. Stores a large blob's parts, so that a reader finds them all. */
export async function unchainedValue(values: StreamValues, bytes: Uint8Array): Promise<Uint8Array> {
  if (bytes.length <= values.partBytesMax) return encodeCanonical([bytes])
  const { digest, depth } = await values.storeTree(PART_PREFIX, bytes)
  return encodeCanonical([digest, depth])
}

/** Returns undefined if the value is not a valid blob. */
export function contentOf(value: Uint8Array): BlobContent | undefined {
  let fields: readonly CborValue[]
  try {
    fields = arrayOf(decodeCanonical(value))
  } catch (thrown) {
    if (isKonorError(thrown)) return undefined
    throw thrown
  }
  const [top, depth] = fields
  if (top instanceof Uint8Array) return { kind: 'bytes', bytes: top }
  if (typeof top === 'string' && isDigest(top) && typeof depth === 'number')
    return { kind: 'tree', tree: { digest: top, depth } }
  const pointer = pointerIn(fields)
  return pointer && { kind: 'chain', pointer }
}

/**
 * Returns undefined for a missing or collected blob. Throws `KONOR_JOURNAL_CORRUPT` on a digest mismatch, and if a
 * delta base is damaged or missing.
 */
export async function loadBlob(
  service: LogService,
  values: StreamValues,
  digest: Digest,
): Promise<Uint8Array | undefined> {
  return (await loadLine(service, values, digest, await values.load(blobKey(digest)))).at(-1)?.bytes
}

/** Like `loadBlob`, from the value under the blob's key. Returns its delta bases and then the blob, or nothing. */
export async function loadLine(
  service: LogService,
  values: StreamValues,
  digest: Digest,
  value: Uint8Array | undefined,
): Promise<readonly PositionedBlob[]> {
  if (value === undefined) return []
  const content = contentOf(value)
  if (content === undefined) throw corruptStream(`blob ${digest} is damaged`, { digest })
  if (content.kind === 'chain') {
    const found = await loadChain(values, content.pointer, digest)
    // The last member would rebuild its bytes again.
    if (found !== undefined)
      return [...found.members.slice(0, -1), { place: found.members.at(-1)?.place ?? 0, bytes: found.bytes }]
    if (await isRetired(service, content.pointer.chainId)) return []
    throw corruptStream(`blob ${digest} is damaged: a part of its delta chain is missing`, { digest })
  }
  const bytes = content.kind === 'bytes' ? content.bytes : await values.loadTree(PART_PREFIX, content.tree)
  if (digestOfBytes(bytes) !== digest) throw corruptStream(`blob ${digest} is damaged`, { digest })
  return [{ place: 0, bytes }]
}

/** Reads a blob's value from the leader. Returns undefined if it is missing or invalid. */
export async function storedContent(service: LogService, digest: Digest): Promise<BlobContent | undefined> {
  const value = await service.get(blobKey(digest), 'leader')
  return value && contentOf(value.bytes)
}

/**
 * Reconstructs and verifies a blob. `members` lists its bases and then the blob. Returns undefined if a part is still
 * missing after `forMs`. Throws `KONOR_JOURNAL_CORRUPT` on damage.
 */
export async function loadChain(
  values: StreamValues,
  { chainId, pieces }: ChainPointer,
  digest: Digest,
  forMs?: number,
): Promise<{ readonly bytes: Uint8Array; readonly members: readonly ChainMember[] } | undefined> {
  const load = async (piece: Piece) => ({
    piece,
    stored: piece instanceof Uint8Array ? piece : await values.findTree(chainKey(chainId), piece, forMs),
  })
  const loaded = await Promise.all(pieces.map(load))
  const members: ChainMember[] = []
  try {
    for (const { piece, stored } of loaded) {
      if (stored === undefined) return undefined
      const base = members.at(-1)
      if (base === undefined) members.push({ piece, place: 0, bytes: stored })
      else members.push(derivedMember(base, piece, await unpack(stored, BLOB_BYTES_MAX)))
    }
    const bytes = members.at(-1)?.bytes
    if (bytes !== undefined && digestOfBytes(bytes) === digest) return { bytes, members }
  } catch (cause) {
    throw corruptStream(`blob ${digest} is damaged: a delta does not fit its base`, { digest }, cause)
  }
  throw corruptStream(`blob ${digest} is damaged`, { digest })
}

/** Retains only the delta, so that a chain needs little more memory than its first blob. */
export function derivedMember(base: ChainMember, piece: Piece, encoded: Uint8Array): ChainMember {
  return {
    piece,
    place: chainPositionOf(encoded),
    get bytes() {
      return applyEncodedDelta(base.bytes, encoded)
    },
  }
}
