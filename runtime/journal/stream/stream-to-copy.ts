import { type Digest, digestOfBytes, isDigest } from '../../../actors/domain/canonical/digest.ts'
import { BATCH_BLOBS_MAX } from '../copy-blobs.ts'
import type { CopySource } from '../copy-journal.ts'
import type { PositionedBlob } from '../delta/skip-delta.ts'
import type { Blob } from '../journal.ts'
import { RecentDigests } from '../recent-digests.ts'
import type { KeyedValue, LogService } from './log-service.ts'
import type { RetryDelays } from './retry-budget.ts'
import { retryWhileUnreachable } from './service-error.ts'
import { BLOB_PREFIX, blobKey, loadLine } from './stream-blobs.ts'
import type { StreamValues } from './stream-values.ts'
import { CHAIN_PREFIX } from './chain-mark.ts'
import { VALUE_OVERHEAD_BYTES } from './stream-size.ts'

/** The listing returns each value. One up to this size is cached, which saves a request. */
const CACHED_BYTES_MAX = 8 * 1024

export type StoredBlobs = Required<Pick<CopySource, 'blobDigests' | 'readWithBases' | 'streamSizes'>>

/** Reads blobs by revision, because the cost of each page of a listing by key grows with the number of keys. */
export function storedBlobs(service: LogService, values: StreamValues, waits: RetryDelays): StoredBlobs {
  const listed = new RecentDigests<Uint8Array>(BATCH_BLOBS_MAX)
  async function* allValues(): AsyncGenerator<KeyedValue> {
    for (let next = 1; ;) {
      const page = await retryWhileUnreachable(waits.begin(), () => service.readValues(next, BATCH_BLOBS_MAX))
      const last = page.at(-1)
      if (last === undefined) return
      yield* page
      next = last.revision + 1
    }
  }
  return {
    async *blobDigests() {
      for await (const { key, bytes } of allValues()) {
        const [prefix, name = ''] = key.split('.')
        if (prefix !== BLOB_PREFIX || !isDigest(name)) continue
        // Copy, because a view would retain the whole network buffer.
        if (bytes.length <= CACHED_BYTES_MAX) listed.set(name, new Uint8Array(bytes))
        yield name
      }
    },
    async *streamSizes() {
      for await (const { key, bytes } of allValues())
        if (key.startsWith(BLOB_PREFIX) || key.startsWith(CHAIN_PREFIX))
          yield VALUE_OVERHEAD_BYTES + bytes.length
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
