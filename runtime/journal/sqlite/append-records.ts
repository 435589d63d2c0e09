import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { conflict } from '../check-append.ts'
import { damagedJournal } from '../journal-errors.ts'
import type { Blob, JournalHead, JournalRecord } from '../journal.ts'
import { AppendView, type BlobRow, isBaseMismatch } from './append-view.ts'
import { type Connection, digestBytes } from './connection.ts'
import type { Digest } from '../../../actors/domain/canonical/digest.ts'
import {
  startDeltaChain,
  extendDeltaChain,
  DELTA_BYTES_MIN,
  type DeltaChain,
  type ChainBlob,
} from './delta-chain.ts'
import { markBlobsReferenced, missingBlobs, ROWS_PER_STATEMENT, verifiedChains } from './blobs.ts'

/** The first attempt computes deltas from cached chains, and the second from chains reread from the database. */
const DELTA_ATTEMPTS = 2

/** With fewer blobs, a search for the stored ones would cost more than it saves. */
const SEARCHED_BLOBS_MIN = 32

const PAGE_BLOBS_MAX = 512
/** A page is full at this size. Each of its blobs is held in memory with its chain. */
const PAGE_BYTES_MAX = 4 * 1024 * 1024
/**
 * Limits of the chain cache. It must hold the bundles of one wide change, or the next change reads every base back. A
 * blob counts once for each chain that contains it.
 */
const RECENT_CHAINS_MAX = 16_384
const RECENT_BYTES_MAX = 64 * 1024 * 1024

/**
 * Builds the rows that store blobs. Caches recent chains, so that the next version of a blob needs no read. The cache
 * may be wrong: a blob may have been collected, damaged, never committed, or previously stored in another form. Each
 * delta is therefore preceded by rows that make SQLite verify its bases in the same statement.
 */
class BlobRows {
  readonly #connection: Connection
  /** Oldest first. */
  readonly #recent = new Map<Digest, DeltaChain>()
  #recentBytes = 0

  constructor(connection: Connection) {
    this.#connection = connection
  }

  /** Stores each blob with `like` as a delta, if the delta is small. */
  async asDeltas(page: readonly Blob[], namedSeq: number): Promise<BlobRow[]> {
    const lines = await this.#similarChains(page)
    const checked = new Set<ChainBlob>()
    const rows: BlobRow[] = []
    for (const blob of page) {
      const like = deltaBaseOf(blob)
      const line = this.#recent.get(blob.digest) ?? (await newChain(blob, like && lines.get(like)))
      for (const [index, base] of line.slice(0, -1).entries()) {
        if (!checked.has(base)) rows.push({ line, index, namedSeq: null })
        checked.add(base)
      }
      rows.push({ line, index: line.length - 1, namedSeq })
      lines.set(blob.digest, line)
      if (blob.bytes.length >= DELTA_BYTES_MIN) this.#remember(blob.digest, line)
    }
    return rows
  }

  /** Stores every blob in full. */
  async whole(page: readonly Blob[], namedSeq: number): Promise<BlobRow[]> {
    const rows: BlobRow[] = []
    for (const blob of page) rows.push({ line: await newChain(blob, undefined), index: 0, namedSeq })
    return rows
  }

  forget(): void {
    this.#recent.clear()
    this.#recentBytes = 0
  }

  /** Returns the chains that a page's blobs are similar to, except those created earlier in the same page. */
  async #similarChains(page: readonly Blob[]): Promise<Map<Digest, DeltaChain>> {
    const lines = new Map<Digest, DeltaChain>()
    const earlier = new Set<Digest>()
    const unread = new Set<Digest>()
    for (const blob of page) {
      const like = deltaBaseOf(blob)
      const line = like && this.#recent.get(like)
      if (like && line) lines.set(like, line)
      else if (like && !earlier.has(like)) unread.add(like)
      earlier.add(blob.digest)
    }
    for (const [digest, line] of await verifiedChains(this.#connection, [...unread])) lines.set(digest, line)
    return lines
  }

  #remember(digest: Digest, line: DeltaChain): void {
    this.#drop(digest)
    if (bytesOf(line) > RECENT_BYTES_MAX) return
    this.#recent.set(digest, line)
    this.#recentBytes += bytesOf(line)
    if (this.#hasRoom()) return
    for (const oldest of this.#recent.keys()) {
      this.#drop(oldest)
      if (this.#hasRoom()) return
    }
  }

  #hasRoom(): boolean {
    return this.#recent.size <= RECENT_CHAINS_MAX && this.#recentBytes <= RECENT_BYTES_MAX
  }

  #drop(digest: Digest): void {
    this.#recentBytes -= bytesOf(this.#recent.get(digest) ?? [])
    this.#recent.delete(digest)
  }
}

/** Writes journal records and the blobs that they reference. */
export class RecordWriter {
  readonly #connection: Connection
  readonly #view: AppendView
  readonly #blobRows: BlobRows

  constructor(connection: Connection) {
    this.#connection = connection
    this.#view = new AppendView(connection)
    this.#blobRows = new BlobRows(connection)
  }

  /** Call before the first write, after the file is upgraded to the current format. */
  begin(): Promise<void> {
    return this.#view.create()
  }

  /** Commits once and resolves after the sync. This is a single thread pool job unless the append is very large. */
  async append(head: JournalHead, records: readonly JournalRecord[], blobs: readonly Blob[]): Promise<void> {
    const namedSeq = records.at(-1)?.seq ?? head.seq + 1
    if (records.length === 0 && blobs.length === 0) return
    const pages = pagesOf(
      blobs.length < SEARCHED_BLOBS_MIN
        ? blobs
        : await this.#withoutStored(blobs, namedSeq).catch((error: unknown) => {
            throw appendError(error, head)
          }),
    )
    for (let attempt = 1; ; attempt++) {
      const isWhole = attempt > DELTA_ATTEMPTS
      try {
        return await this.#commit(pages, records, page =>
          isWhole ? this.#blobRows.whole(page, namedSeq) : this.#blobRows.asDeltas(page, namedSeq),
        )
      } catch (error) {
        if (isWhole || !isBaseMismatch(error)) throw appendError(error, head)
        this.#blobRows.forget()
      }
    }
  }

  /** Inserts one record within the caller's transaction. */
  insert(record: JournalRecord): Promise<void> {
    return this.#view.insert([], [record])
  }

  close(): Promise<void> {
    return this.#view.close()
  }

  /**
   * Marks the blobs that are stored already, and returns the others. A wide undo has only such bundles, and their
   * deltas would be discarded. If the append then fails, the marks only delay a sweep.
   */
  async #withoutStored(blobs: readonly Blob[], namedSeq: number): Promise<readonly Blob[]> {
    const connection = this.#connection
    const digests = blobs.map(({ digest }) => digest)
    const missing = new Set<Digest>()
    for (let start = 0; start < digests.length; start += ROWS_PER_STATEMENT)
      for (const digest of await missingBlobs(connection, digests.slice(start, start + ROWS_PER_STATEMENT)))
        missing.add(digest)
    const stored = digests.filter(digest => !missing.has(digest))
    if (stored.length < SEARCHED_BLOBS_MIN) return blobs
    await connection.transaction(() => markBlobsReferenced(connection, stored, namedSeq))
    return blobs.filter(({ digest }) => missing.has(digest))
  }

  async #commit(
    [first = [], ...further]: readonly (readonly Blob[])[],
    records: readonly JournalRecord[],
    rowsOf: (page: readonly Blob[]) => Promise<BlobRow[]>,
  ): Promise<void> {
    if (further.length === 0) return this.#view.insert(await rowsOf(first), records)
    await this.#connection.transaction(async () => {
      await this.#view.insert(await rowsOf(first), records)
      for (const page of further) await this.#view.insert(await rowsOf(page), [])
    })
  }
}

function appendError(error: unknown, head: JournalHead): unknown {
  if (isKonorError(error, 'KONOR_JOURNAL_CONFLICT')) {
    // The only constraint that a validated append can violate is the record ID index. An existing sequence number
    // beyond the head means corruption.
    const cause = error.cause instanceof Error ? error.cause.message : ''
    if (cause.includes('record.id')) return conflict('a record id already exists in the journal', head, error)
    return damagedJournal('it contains a record beyond its head', {}, error)
  }
  if (isKonorError(error, 'KONOR_JOURNAL_IO')) {
    // A failed write or sync may have left a complete commit in the log. A full disk cannot, because the page that
    // seals a commit is written last.
    return new KonorError(
      'KONOR_JOURNAL_AMBIGUOUS',
      'the disk failed during an append: check whether its records were written before appending more',
      { cause: error, details: { seq: head.seq } },
    )
  }
  return error
}

/** Deduplicates the blobs of an append and splits them into pages, in storage order. */
function pagesOf(blobs: readonly Blob[]): Blob[][] {
  const distinct = [...new Map(blobs.map(blob => [blob.digest, blob])).values()]
  const pages: Blob[][] = []
  let page: Blob[] = []
  let sizeBytes = 0
  // Blobs without `like` go first, because the others may use them as a base.
  for (const blob of [...distinct.filter(one => !deltaBaseOf(one)), ...distinct.filter(deltaBaseOf)]) {
    if (page.length >= PAGE_BLOBS_MAX || sizeBytes >= PAGE_BYTES_MAX) [page, sizeBytes] = [[], 0]
    if (page.length === 0) pages.push(page)
    page.push(blob)
    sizeBytes += blob.bytes.length
  }
  return pages
}

function deltaBaseOf({ like, bytes }: Blob): Digest | undefined {
  return bytes.length >= DELTA_BYTES_MIN ? like : undefined
}

async function newChain(blob: Blob, like: DeltaChain | undefined): Promise<DeltaChain> {
  const digest = digestBytes(blob.digest)
  const extended = like && (await extendDeltaChain(like, digest, blob.bytes, blob.place))
  // A cached chain needs a copy, because the caller may mutate its bytes after the append.
  return extended ?? startDeltaChain(digest, new Uint8Array(blob.bytes))
}

function bytesOf(line: DeltaChain): number {
  return line.reduce(
    (sum, blob) => sum + (blob.deltaBytes ?? blob.bytes.length) + (blob.packed?.length ?? 0),
    0,
  )
}
