import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import { decodeCanonical } from '../../../actors/vocabulary/canonical/decode-cbor.ts'
import { type Digest, digestOfBytes, isDigest } from '../../../actors/vocabulary/canonical/digest.ts'
import { encodeCanonical } from '../../../actors/vocabulary/canonical/encode-canonical.ts'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { Blob } from '../journal.ts'
import type { LogService } from './log-service.ts'
import type { StreamValues, TreeRef } from './stream-values.ts'

/**
 * Where parts of blobs, and records too large for a message, are. Named by their digests, they may be shared.
 */
export const PART_PREFIX = 'part'
export const BLOB_PREFIX = 'blob'
/** Blobs on their way at one time. Servers sync together what comes together. */
const BLOBS_AT_ONCE = 32

/** Durable when it resolves. When one cannot be stored, no other is begun. */
export async function storeBlobs(values: StreamValues, blobs: readonly Blob[]): Promise<void> {
  const waiting = inTurn(blobs)
  const storeNext = async (): Promise<void> => {
    // A loop that throws ends the generator, and so the loops beside it.
    for (const blob of waiting) await storeBlob(values, blob)
  }
  await Promise.all(Array.from({ length: Math.min(BLOBS_AT_ONCE, blobs.length) }, storeNext))
}

function* inTurn(blobs: readonly Blob[]): Generator<Blob, void> {
  yield* blobs
}

/** Stores a blob under its digest. The parts of a large one come first: a reader of the value finds them all. */
async function storeBlob(values: StreamValues, { digest, bytes }: Blob): Promise<void> {
  if (bytes.length <= values.partBytesMax) return await values.store(keyOf(digest), encodeCanonical([bytes]))
  const { digest: top, depth } = await values.storeTree(PART_PREFIX, bytes)
  await values.store(keyOf(digest), encodeCanonical([top, depth]))
}

/** Undefined when there is none; `KONOR_JOURNAL_CORRUPT` when it is not what its name says. */
export async function loadBlob(values: StreamValues, digest: Digest): Promise<Uint8Array | undefined> {
  const named = await values.load(keyOf(digest))
  if (named === undefined) return undefined
  const content = contentOf(named)
  if (content === undefined) throw damaged(digest)
  const bytes = content instanceof Uint8Array ? content : await values.loadTree(PART_PREFIX, content)
  if (digestOfBytes(bytes) !== digest) throw damaged(digest)
  return bytes
}

/** Where the parts of a large blob are, as the leader has it. Undefined for a small one, and when there is none. */
export async function treeOfBlob(service: LogService, digest: Digest): Promise<TreeRef | undefined> {
  const named = await service.get(keyOf(digest), 'leader')
  const content = named === undefined ? undefined : contentOf(named.bytes)
  return content instanceof Uint8Array ? undefined : content
}

/** Undefined for a value that no blob has. */
function contentOf(named: Uint8Array): Uint8Array | TreeRef | undefined {
  const [top, depth] = decodeCanonical(named) as readonly CborValue[]
  if (top instanceof Uint8Array) return top
  if (typeof top !== 'string' || !isDigest(top) || typeof depth !== 'number') return undefined
  return { digest: top, depth }
}

function keyOf(digest: Digest): string {
  return `${BLOB_PREFIX}.${digest}`
}

function damaged(digest: Digest): KonorError {
  return new KonorError('KONOR_JOURNAL_CORRUPT', `blob ${digest} is damaged`, { details: { digest } })
}
