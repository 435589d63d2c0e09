import { isKonorError, KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { conflict } from '../check-append.ts'
import type { Blob, JournalHead, JournalRecord } from '../journal.ts'
import { insertBlobs } from './blobs.ts'
import {
  bindable,
  type Connection,
  digestBytes,
  type PreparedStatement,
  type SqlValue,
} from './connection.ts'

/**
 * Writes records with the blobs that they name as one commit; resolves when it is synced. Records alone, the
 * way of nearly every input, are one statement and so one job of the thread pool.
 */
export async function appendRecords(
  connection: Connection,
  writer: RecordWriter,
  head: JournalHead,
  records: readonly JournalRecord[],
  blobs: readonly Blob[],
): Promise<void> {
  try {
    if (blobs.length === 0) {
      if (records.length > 0) await writer.insert(records)
      return
    }
    await connection.transaction(async () => {
      await insertBlobs(connection, blobs, records.at(-1)?.seq ?? head.seq + 1)
      if (records.length > 0) await writer.insert(records)
    })
  } catch (error) {
    throw appendError(error, head)
  }
}

function appendError(error: unknown, head: JournalHead): unknown {
  if (isKonorError(error, 'KONOR_JOURNAL_CONFLICT')) {
    // The one constraint that a checked append can meet is the index of record ids: a sequence beyond the
    // head that is there already is damage.
    const cause = error.cause instanceof Error ? error.cause.message : ''
    if (cause.includes('record.id')) return conflict('a record id is in the journal already', head, error)
    return new KonorError(
      'KONOR_JOURNAL_CORRUPT',
      'the journal is damaged: it holds a record beyond its head',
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
      'the disk failed under an append; look up its record ids before anything else is appended',
      { cause: error, details: { seq: head.seq } },
    )
  }
  return error
}

const COLUMNS = 9
const ABSENT_ROW: readonly null[] = Array.from({ length: COLUMNS }, () => null)

/**
 * Inserts any number of records with one statement, which outside of a transaction is one job of the thread
 * pool, one commit and one sync. Statements are compiled for powers of two, and a batch is padded with rows
 * that are dropped: so there are eleven of them at most, and none is compiled twice.
 */
export class RecordWriter {
  readonly #connection: Connection
  readonly #statements = new Map<number, PreparedStatement>()

  constructor(connection: Connection) {
    this.#connection = connection
  }

  async insert(records: readonly JournalRecord[]): Promise<void> {
    const rows = 2 ** Math.ceil(Math.log2(records.length))
    const statement = this.#statements.get(rows) ?? (await this.#prepare(rows))
    const values: SqlValue[] = []
    for (const record of records) {
      const { seq, id, timeline, epoch, timeMs, wallMs, payload, outputs, hash } = record
      values.push(
        seq,
        id,
        timeline,
        epoch,
        timeMs,
        wallMs,
        bindable(payload),
        bindable(outputs),
        digestBytes(hash),
      )
    }
    for (let row = records.length; row < rows; row++) values.push(...ABSENT_ROW)
    await statement.run(values)
  }

  async close(): Promise<void> {
    for (const statement of this.#statements.values()) await statement.finalize()
    this.#statements.clear()
  }

  async #prepare(rows: number): Promise<PreparedStatement> {
    const row = `(${ABSENT_ROW.map(() => '?').join(', ')})`
    const values = Array.from({ length: rows }, () => row).join(', ')
    const sql =
      rows === 1
        ? `INSERT INTO record VALUES ${values}`
        : `INSERT INTO record SELECT * FROM (VALUES ${values}) WHERE column1 IS NOT NULL`
    const statement = await this.#connection.prepare(sql)
    this.#statements.set(rows, statement)
    return statement
  }
}
