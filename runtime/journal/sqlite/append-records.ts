import { isKonorError, KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { conflict } from '../check-append.ts'
import { damagedJournal } from '../journal-errors.ts'
import type { Blob, JournalHead, JournalRecord } from '../journal.ts'
import { AppendView, type BlobRow, isBaseMismatch } from './append-view.ts'
import { BlobRows, pagesOf } from './blob-rows.ts'
import type { Connection } from './connection.ts'

/** The first attempt computes deltas from cached chains, and the second from chains reread from the database. */
const DELTA_ATTEMPTS = 2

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
    const pages = pagesOf(blobs)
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
