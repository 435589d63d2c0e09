import { isKonorError, KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { conflict } from '../check-append.ts'
import type { Blob, JournalHead, JournalRecord } from '../journal.ts'
import { AppendView, type BlobRow, isOtherBase } from './append-view.ts'
import { BlobRows, pagesOf } from './blob-rows.ts'
import type { Connection } from './connection.ts'

/** Differences are tried from the lines that are remembered, and then from those that are read anew. */
const DIFFERENCE_ATTEMPTS = 2

/** Writes the records of a journal, with the blobs that they name. */
export class RecordWriter {
  readonly #connection: Connection
  readonly #view: AppendView
  readonly #blobRows: BlobRows

  constructor(connection: Connection) {
    this.#connection = connection
    this.#view = new AppendView(connection)
    this.#blobRows = new BlobRows(connection)
  }

  /** Before the first write, when the file is of our format. */
  begin(): Promise<void> {
    return this.#view.create()
  }

  /** One commit; resolves when it is synced. Unless it is very large, it is one job of the thread pool. */
  async append(head: JournalHead, records: readonly JournalRecord[], blobs: readonly Blob[]): Promise<void> {
    const namedSeq = records.at(-1)?.seq ?? head.seq + 1
    if (records.length === 0 && blobs.length === 0) return
    const pages = pagesOf(blobs)
    for (let attempt = 1; ; attempt++) {
      const isWhole = attempt > DIFFERENCE_ATTEMPTS
      try {
        return await this.#commit(pages, records, page =>
          isWhole ? this.#blobRows.whole(page, namedSeq) : this.#blobRows.asDifferences(page, namedSeq),
        )
      } catch (error) {
        if (isWhole || !isOtherBase(error)) throw appendError(error, head)
        this.#blobRows.forget()
      }
    }
  }

  /** One record, within the caller's transaction. */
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
    // The one constraint that a checked append can meet is the index of record ids: a sequence beyond the
    // head that is there already is damage.
    const cause = error.cause instanceof Error ? error.cause.message : ''
    if (cause.includes('record.id')) return conflict('a record id already exists in the journal', head, error)
    return new KonorError(
      'KONOR_JOURNAL_CORRUPT',
      'the journal is damaged: it contains a record beyond its head',
      {
        cause: error,
      },
    )
  }
  if (isKonorError(error, 'KONOR_JOURNAL_IO')) {
    // A failed write or sync may have left a whole commit in the log. After a full disk it cannot have: a
    // commit's last page is the one that seals it, and it is written last.
    return new KonorError(
      'KONOR_JOURNAL_AMBIGUOUS',
      'the disk failed during an append: check whether its records were written before appending more',
      { cause: error, details: { seq: head.seq } },
    )
  }
  return error
}
