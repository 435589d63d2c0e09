import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import { decodeCanonical } from '../../../actors/vocabulary/canonical/decode-cbor.ts'
import { type Digest, digestOfBytes, isDigest } from '../../../actors/vocabulary/canonical/digest.ts'
import { encodeCanonical } from '../../../actors/vocabulary/canonical/encode-canonical.ts'
import { damagedBlob } from '../journal-errors.ts'
import type { Blob } from '../journal.ts'
import type { LogService } from './log-service.ts'
import type { StreamValues, TreeRef } from './stream-values.ts'

/**
 * Key prefix for parts of blobs and of records too large for a message. Parts are content-addressed and may be shared.
 */
export const PART_PREFIX = 'part'
export const BLOB_PREFIX = 'blob'
/** Number of blobs in flight. Servers sync concurrent writes together. */
const CONCURRENT_BLOBS = 32

/** Stores blobs durably. After one fails, no further blob is started. */
export async function storeBlobs(values: StreamValues, blobs: readonly Blob[]): Promise<void> {
  const waiting = sharedIterator(blobs)
  const storeNext = async (): Promise<void> => {
    // A loop that throws closes the shared generator, which stops the other loops.
    for (const blob of waiting) await storeBlob(values, blob)
  }
  await Promise.all(Array.from({ length: Math.min(CONCURRENT_BLOBS, blobs.length) }, storeNext))
}

function* sharedIterator(blobs: readonly Blob[]): Generator<Blob, void> {
  yield* blobs
}

/** Stores a blob under its digest. A large blob's parts are stored first, so that a reader finds them all. */
async function storeBlob(values: StreamValues, { digest, bytes }: Blob): Promise<void> {
  if (bytes.length <= values.partBytesMax) return await values.store(keyOf(digest), encodeCanonical([bytes]))
  const { digest: top, depth } = await values.storeTree(PART_PREFIX, bytes)
  await values.store(keyOf(digest), encodeCanonical([top, depth]))
}

/** Returns undefined for a missing blob. Throws `KONOR_JOURNAL_CORRUPT` on a digest mismatch. */
export async function loadBlob(values: StreamValues, digest: Digest): Promise<Uint8Array | undefined> {
  const named = await values.load(keyOf(digest))
  if (named === undefined) return undefined
  const content = contentOf(named)
  if (content === undefined) throw damagedBlob(digest)
  const bytes = content instanceof Uint8Array ? content : await values.loadTree(PART_PREFIX, content)
  if (digestOfBytes(bytes) !== digest) throw damagedBlob(digest)
  return bytes
}

/** Reads the tree of a large blob from the leader. Returns undefined for a small or missing blob. */
export async function treeOfBlob(service: LogService, digest: Digest): Promise<TreeRef | undefined> {
  const named = await service.get(keyOf(digest), 'leader')
  const content = named === undefined ? undefined : contentOf(named.bytes)
  return content instanceof Uint8Array ? undefined : content
}

/** Returns undefined if the value is not a valid blob. */
function contentOf(named: Uint8Array): Uint8Array | TreeRef | undefined {
  const [top, depth] = decodeCanonical(named) as readonly CborValue[]
  if (top instanceof Uint8Array) return top
  if (typeof top !== 'string' || !isDigest(top) || typeof depth !== 'number') return undefined
  return { digest: top, depth }
}

function keyOf(digest: Digest): string {
  return `${BLOB_PREFIX}.${digest}`
}
