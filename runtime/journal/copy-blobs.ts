import type { Digest } from '../../actors/domain/canonical/digest.ts'
import {
  type BlobReference,
  type CheckOptions,
  describeMissingBlob,
  inBatches,
  type StateRange,
} from './blob-references.ts'
import { corruptJournal } from './journal-errors.ts'
import type { Blob, Journal } from './journal.ts'
import { RecentDigests } from './recent-digests.ts'

/** Limits of one append to the target. */
export const BATCH_BLOBS_MAX = 1_024
const BATCH_BYTES_MAX = 16 * 1024 * 1024
/** Reads in flight. Each may hold a blob of the maximum size. */
const CONCURRENT_READS = 8
/** A delta base is written again only after this many other blobs. Writing it again takes time, but no space. */
const RECENT_DIGESTS = 16_384

/** A journal that can list its blobs. */
export interface BlobSource {
  readonly journal: Journal
  /** Lists blobs in write order. The list may have gaps, repeats and blobs that were collected since. */
  blobDigests(): AsyncIterable<Digest> | Iterable<Digest>
  /**
   * Returns a blob with its `like` and `place`, and then its delta bases that may not be listed earlier, nearest
   * first. Returns nothing for a missing blob. Without this method, all blobs are copied in full.
   */
  readWithBases?(digest: Digest): Promise<Iterable<Blob>>
}

export interface BlobTarget extends Journal {
  /**
   * Protects existing blobs from collection as if record `namedSeq` referenced them, and returns the missing digests.
   * Without this method, all blobs are rewritten.
   */
  keepBlobs?(digests: readonly Digest[], namedSeq: number): Promise<readonly Digest[]>
}

/**
 * Copies the listed blobs, and then reads every blob that `range` references back from the target. Returns the number
 * written. Throws `KONOR_JOURNAL_CORRUPT` if neither journal has a referenced blob.
 */
export async function copyBlobs(
  from: BlobSource,
  to: BlobTarget,
  range: StateRange,
  options: CheckOptions,
): Promise<number> {
  const copier = new BlobCopier(from, to, (await to.head()).seq, range.toSeq + 1, options)
  for await (const digests of inBatches(from.blobDigests(), BATCH_BLOBS_MAX)) await copier.copyListed(digests)
  for await (const references of inBatches(
    options.references?.(from.journal, range, options) ?? [],
    CONCURRENT_READS,
  ))
    await copier.ensure(references)
  return copier.count
}

class BlobCopier {
  count = 0
  readonly #from: BlobSource
  readonly #to: BlobTarget
  readonly #expectedSeq: number
  /** The target retains all copied blobs until it drops the whole copied history. */
  readonly #namedSeq: number
  readonly #options: CheckOptions
  readonly #written = new RecentDigests<true>(RECENT_DIGESTS)
  #batch: Blob[] = []
  #batchBytes = 0

  constructor(
    from: BlobSource,
    to: BlobTarget,
    expectedSeq: number,
    namedSeq: number,
    options: CheckOptions,
  ) {
    this.#from = from
    this.#to = to
    this.#expectedSeq = expectedSeq
    this.#namedSeq = namedSeq
    this.#options = options
  }

  async copyListed(digests: readonly Digest[]): Promise<void> {
    for await (const some of inBatches(await this.#keep(digests), CONCURRENT_READS))
      for (const line of await Promise.all(some.map(digest => this.#read(digest)))) await this.#add(line)
    await this.#flush()
  }

  /** A damaged or lagging replica lists too few blobs, but another one may return them. */
  async ensure(references: readonly BlobReference[]): Promise<void> {
    const unlisted = await this.#missingInTarget(references)
    for (const line of await Promise.all(unlisted.map(({ digest }) => this.#read(digest))))
      await this.#add(line)
    await this.#flush()
    const [lost] = await this.#missingInTarget(unlisted)
    if (lost !== undefined)
      throw corruptJournal(`the copy is incomplete: ${describeMissingBlob(lost)}`, { ...lost })
  }

  async #missingInTarget(references: readonly BlobReference[]): Promise<BlobReference[]> {
    const found = await Promise.all(references.map(({ digest }) => this.#to.getBlob(digest)))
    return references.filter((_, at) => found[at] === undefined)
  }

  async #read(digest: Digest): Promise<Iterable<Blob>> {
    if (this.#from.readWithBases !== undefined) return await this.#from.readWithBases(digest)
    const bytes = await this.#from.journal.getBlob(digest)
    return bytes === undefined ? [] : [{ digest, bytes }]
  }

  async #add(line: Iterable<Blob>): Promise<void> {
    const basesFirst: Blob[] = []
    for (const blob of line) {
      if (this.#written.get(blob.digest)) break
      basesFirst.unshift(blob)
    }
    for (const blob of basesFirst) {
      this.#written.set(blob.digest, true)
      this.#batch.push(blob)
      this.#batchBytes += blob.bytes.length
      if (this.#batchBytes > BATCH_BYTES_MAX) await this.#flush()
    }
  }

  async #flush(): Promise<void> {
    const blobs = this.#batch
    if (blobs.length === 0) return
    this.#batch = []
    this.#batchBytes = 0
    await this.#to.append({ expectedSeq: this.#expectedSeq, records: [], blobs })
    await this.#keep(blobs.map(({ digest }) => digest))
    this.count += blobs.length
    this.#options.onProgress?.('blobs copied', this.count)
  }

  async #keep(digests: readonly Digest[]): Promise<readonly Digest[]> {
    return (await this.#to.keepBlobs?.(digests, this.#namedSeq)) ?? digests
  }
}
