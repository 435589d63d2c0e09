import type { Digest } from '../../../actors/domain/canonical/digest.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { corruptJournal } from '../../journal/journal-errors.ts'
import { BlobsNeeded, type Leader } from './leader.ts'

/** Size of the in-memory cache of heads and bundles that the next change is likely to need. */
export const BLOB_CACHE_BYTES_MAX = 64 * 1024 * 1024

type ReadBlob = (digest: Digest) => Promise<Uint8Array | undefined>

/** An LRU cache of blobs, bounded by bytes. Concurrent reads of one digest are coalesced. */
export class BlobCache {
  readonly #blobs = new Map<Digest, Uint8Array>()
  readonly #loading = new Map<Digest, Promise<Uint8Array | undefined>>()
  #bytes = 0

  get(digest: Digest): Uint8Array | undefined {
    const bytes = this.#blobs.get(digest)
    if (bytes !== undefined) {
      this.#blobs.delete(digest)
      this.#blobs.set(digest, bytes)
    }
    return bytes
  }

  /** Returns the blob from the cache or from `read`, or undefined if it does not exist. */
  async load(digest: Digest, read: ReadBlob): Promise<Uint8Array | undefined> {
    return this.get(digest) ?? this.#loading.get(digest) ?? this.#start(digest, read)
  }

  set(digest: Digest, bytes: Uint8Array): void {
    if (this.#blobs.has(digest)) return
    this.#blobs.set(digest, bytes)
    this.#bytes += bytes.length
    for (const [oldest, held] of this.#blobs) {
      // Never evict the new blob, whatever its size. The caller is about to use it.
      if (this.#bytes <= BLOB_CACHE_BYTES_MAX || oldest === digest) break
      this.#blobs.delete(oldest)
      this.#bytes -= held.length
    }
  }

  #start(digest: Digest, read: ReadBlob): Promise<Uint8Array | undefined> {
    const loading = read(digest)
      .then(bytes => {
        if (bytes !== undefined) this.set(digest, bytes)
        return bytes
      })
      .finally(() => this.#loading.delete(digest))
    this.#loading.set(digest, loading)
    return loading
  }
}

/** Maximum bytes of stored entries that one change may read. This is several times what it may write. */
export const NEEDED_BYTES_MAX = 256 * 1024 * 1024

/**
 * Pins the blobs that one change needs until it completes. A cache could evict the first blob to load the last, and
 * the change would retry forever.
 */
export class NeededBlobs {
  readonly #blobs = new Map<Digest, Uint8Array>()
  readonly #read: (digest: Digest) => Promise<Uint8Array | undefined>
  #bytes = 0

  constructor(read: (digest: Digest) => Promise<Uint8Array | undefined>) {
    this.#read = read
  }

  get(digest: Digest): Uint8Array | undefined {
    return this.#blobs.get(digest)
  }

  /**
   * Throws `KONOR_JOURNAL_CORRUPT` if a blob is missing and `KONOR_JOURNAL_TOO_LARGE` above the limit. Journal errors
   * propagate.
   */
  async load(digests: readonly Digest[]): Promise<void> {
    for (const digest of digests) {
      if (this.#blobs.has(digest)) continue
      const bytes = await this.#read(digest)
      if (bytes === undefined) throw missingBlobError(digest)
      this.#bytes += bytes.length
      if (this.#bytes > NEEDED_BYTES_MAX) throw readLimitError()
      this.#blobs.set(digest, bytes)
    }
  }
}

function missingBlobError(digest: Digest): KonorError {
  const message = `blob ${digest} is missing from the journal`
  return corruptJournal(message, { digest })
}

function readLimitError(): KonorError {
  const message = `this change reads more than ${NEEDED_BYTES_MAX} bytes of stored entries: split it into smaller changes`
  return new KonorError('KONOR_JOURNAL_TOO_LARGE', message, {
    details: { bound: 'NEEDED_BYTES_MAX', max: NEEDED_BYTES_MAX },
  })
}

/** Runs `compute` again until it has every blob that it reads. */
export async function computeWithBlobs<Result>(
  source: Pick<Leader, 'getBlob' | 'cachedBlob'>,
  compute: (blob: (digest: Digest) => Uint8Array) => Result,
): Promise<Result> {
  const held = new NeededBlobs(digest => source.getBlob(digest))
  const blob = (digest: Digest): Uint8Array => {
    const bytes = held.get(digest) ?? source.cachedBlob?.(digest)
    if (bytes === undefined) throw new BlobsNeeded([digest])
    return bytes
  }
  for (;;) {
    try {
      return compute(blob)
    } catch (thrown) {
      if (!(thrown instanceof BlobsNeeded)) throw thrown
      await held.load(thrown.digests)
    }
  }
}
