import { isKonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { JournalRecord } from '../journal.ts'
import type { Line } from './blob-line.ts'
import {
  bindable,
  type Connection,
  digestBytes,
  type PreparedStatement,
  type SqlValue,
} from './connection.ts'

/** A record, a blob, or a blob that has to be there; columns that are left out are null. */
export type AppendRow = readonly SqlValue[]

const COLUMNS = 9
/** SQLite takes 32,766 values in one statement. */
export const STATEMENT_ROWS_MAX = 2_048
/** A statement holds on to its last values, so one with more bytes than this is not kept. */
const KEPT_BYTES_MAX = 1024 * 1024

const OTHER_BASE = 'a base is not stored as it was'
/** A row names its base by digest, since the base may get its key in the same statement. */
const BASE_KEY = `iif(typeof(new.base) = 'blob', (SELECT key FROM blob WHERE digest = new.base), new.base)`

/** Temporary: it belongs to the connection, and the file knows nothing of it. A record uses the columns by position. */
const VIEW_SQL = `
  CREATE TEMP VIEW IF NOT EXISTS appended (seq, name, bytes, base, time_ms, wall_ms, payload, outputs, hash)
    AS SELECT 0, 0, 0, 0, 0, 0, 0, 0, 0;
  CREATE TEMP TRIGGER IF NOT EXISTS append_record INSTEAD OF INSERT ON appended WHEN new.hash NOT NULL BEGIN
    INSERT INTO record
      VALUES (new.seq, new.name, new.bytes, new.base, new.time_ms, new.wall_ms, new.payload, new.outputs, new.hash);
  END;
  CREATE TEMP TRIGGER IF NOT EXISTS append_blob INSTEAD OF INSERT ON appended
  WHEN new.hash IS NULL AND new.seq NOT NULL BEGIN
    INSERT INTO blob (named_seq, digest, bytes, base) VALUES (new.seq, new.name, new.bytes, ${BASE_KEY})
      ON CONFLICT (digest) DO UPDATE SET named_seq = max(named_seq, excluded.named_seq);
  END;
  CREATE TEMP TRIGGER IF NOT EXISTS expect_blob INSTEAD OF INSERT ON appended WHEN new.seq IS NULL BEGIN
    SELECT RAISE(ABORT, '${OTHER_BASE}') WHERE NOT EXISTS
      (SELECT 1 FROM blob WHERE digest = new.name AND bytes = new.bytes AND base IS ${BASE_KEY});
  END`

export function recordRow(record: JournalRecord): AppendRow {
  const { seq, id, timeline, epoch, timeMs, wallMs, payload, outputs, hash } = record
  return [seq, id, timeline, epoch, timeMs, wallMs, payload, outputs, digestBytes(hash)]
}

/**
 * The blob at `index` of a line. With `namedSeq` it is stored, or only marked when it is there already. With null it
 * has to be there exactly so, or the whole statement fails with an error that `isOtherBase` knows.
 */
export function blobRow(line: Line, index: number, namedSeq: number | null): AppendRow {
  const blob = line[index]
  if (blob === undefined) throw new RangeError(`a line of ${line.length} blobs has none at ${index}`)
  const base = blob.packed === undefined ? null : (line[index - 1]?.digest ?? 0)
  return [namedSeq, blob.digest, blob.packed ?? blob.bytes, base]
}

export function isOtherBase(error: unknown): boolean {
  return isKonorError(error, 'KONOR_JOURNAL_CONFLICT') && error.message.includes(OTHER_BASE)
}

/**
 * Writes records and blobs with one statement, which outside of a transaction is one job of the thread pool, one
 * commit and one sync. A statement can insert into one table only, so it inserts into a view whose triggers pass each
 * row on. Statements are compiled for powers of two, and rows without values are dropped: so there are twelve at most.
 */
export class AppendView {
  readonly #connection: Connection
  readonly #statements = new Map<number, PreparedStatement>()

  constructor(connection: Connection) {
    this.#connection = connection
  }

  /** Before the first `insert`, outside of a transaction, and when the file is of our format. */
  create(): Promise<void> {
    return this.#connection.exec(VIEW_SQL)
  }

  /** More than `STATEMENT_ROWS_MAX` rows are several statements, and need a transaction around them. */
  async insert(rows: readonly AppendRow[]): Promise<void> {
    for (let start = 0; start < rows.length; start += STATEMENT_ROWS_MAX)
      await this.#insertAtOnce(rows.slice(start, start + STATEMENT_ROWS_MAX))
  }

  async close(): Promise<void> {
    for (const statement of this.#statements.values()) await statement.finalize()
    this.#statements.clear()
  }

  async #insertAtOnce(rows: readonly AppendRow[]): Promise<void> {
    const values: SqlValue[] = []
    let sizeBytes = 0
    for (const row of rows) {
      for (let column = 0; column < COLUMNS; column++) {
        const value = row[column] ?? null
        if (value instanceof Uint8Array) sizeBytes += value.length
        values.push(bindable(value))
      }
    }
    if (sizeBytes > KEPT_BYTES_MAX) return this.#connection.run(insertSql(rows.length), values)
    const room = 2 ** Math.ceil(Math.log2(rows.length))
    const statement = this.#statements.get(room) ?? (await this.#connection.prepare(insertSql(room)))
    this.#statements.set(room, statement)
    // The client sets every parameter to null before it binds these.
    await statement.run(values)
  }
}

function insertSql(rows: number): string {
  const row = `(${Array.from({ length: COLUMNS }, () => '?').join(', ')})`
  const values = Array.from({ length: rows }, () => row).join(', ')
  return `INSERT INTO appended SELECT * FROM (VALUES ${values}) WHERE column2 NOT NULL`
}
