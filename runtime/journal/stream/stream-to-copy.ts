import { type Digest, digestOfBytes, isDigest } from '../../../actors/domain/canonical/digest.ts'
import { BATCH_BLOBS_MAX } from '../copy-blobs.ts'
import type { CopySource } from '../copy-journal.ts'
import type { PositionedBlob } from '../delta/skip-delta.ts'
import type { Blob } from '../journal.ts'
import { RecentDigests } from '../recent-digests.ts'
import type { LogService } from './log-service.ts'
import type { RetryDelays } from './retry-budget.ts'
import { retryWhileUnreachable } from './service-error.ts'
import { BLOB_PREFIX, blobKey, loadLine } from './stream-blobs.ts'
import type { StreamValues } from './stream-values.ts'

/** The listing returns each value. One up to this size is cached, which saves a request. */
const CACHED_BYTES_MAX = 8 * 1024

export type StoredBlobs = Required<Pick<CopySource, 'blobDigests' | 'readWithBases'>>

/** Reads blobs by revision, because the cost of each page of a listing by key grows with the number of keys. */
export function storedBlobs(service: LogService, values: StreamValues, waits: RetryDelays): StoredBlobs {
  const listed = new RecentDigests<Uint8Array>(BATCH_BLOBS_MAX)
  return {
    async *blobDigests() {
      for (let next = 1; ;) {
        const page = await retryWhileUnreachable(waits.begin(), () =>
          service.readValues(next, BATCH_BLOBS_MAX),
        )
        if (page.length === 0) return
        for (const { key, revision, bytes } of page) {
          next = revision + 1
          const [prefix, name = ''] = key.split('.')
          if (prefix !== BLOB_PREFIX || !isDigest(name)) continue
          // Copy, because a view would retain the whole network buffer.
          if (bytes.length <= CACHED_BYTES_MAX) listed.set(name, new Uint8Array(bytes))
          yield name
        }
      }
    },
    async readWithBases(digest) {
      const value = listed.get(digest) ?? (await values.load(blobKey(digest)))
      return nearestFirst(digest, await loadLine(service, values, digest, value))
    },
  }
}

/** A base may have no key of its own any more, or a later revision than its deltas. */
function* nearestFirst(last: Digest, line: readonly PositionedBlob[]): Generator<Blob> {
  let digest = last
  for (const [at, { bytes, place }] of [...line.entries()].toReversed()) {
    const base = line[at - 1]
    if (base === undefined) return yield { digest, bytes }
    const like = digestOfBytes(base.bytes)
    yield { digest, bytes, like, place }
    digest = like
  }
}
