import { isKonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { JournalRecord } from '../journal.ts'
import type { DeltaChain } from './delta-chain.ts'
import { type Connection, digestBytes, type PreparedStatement, type SqlValue } from './connection.ts'

/** The blob at `index` of a delta chain. */
export interface BlobRow {
  readonly line: DeltaChain
  readonly index: number
  /**
   * With a sequence number, the blob is stored, or only marked if it exists. With null, it must already be stored
   * exactly like this, or the whole statement fails with an error that `isBaseMismatch` recognizes.
   */
  readonly namedSeq: number | null
}

/** A statement retains its last bound values, so one with more bytes than this is not cached. */
const CACHED_BYTES_MAX = 1024 * 1024

/** The values of a record row that a statement skips. */
const UNUSED_ROW: readonly SqlValue[] = Array.from({ length: 9 }, () => null)

const BASE_MISMATCH = 'a base is not stored as it was'
/** A row references its base by digest, because the base may get its key in the same statement. */
const BASE_KEY = `iif(typeof(new.base) = 'blob', (SELECT key FROM blob WHERE digest = new.base), new.base)`

/**
 * The view is temporary, so it belongs to the connection and is not stored in the file. Records use its columns by
 * position.
 */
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
    SELECT RAISE(ABORT, '${BASE_MISMATCH}') WHERE NOT EXISTS
      (SELECT 1 FROM blob WHERE digest = new.name AND bytes = new.bytes AND base IS ${BASE_KEY});
  END`

export function isBaseMismatch(error: unknown): boolean {
  return isKonorError(error, 'KONOR_JOURNAL_CONFLICT') && error.message.includes(BASE_MISMATCH)
}

/**
 * Writes records and blobs in one statement, which outside a transaction is one thread pool job, one commit and one
 * sync. A statement can insert into only one table, so it inserts into a view whose triggers forward each row.
 * Statements are compiled for 1, 2, 4 … records and skip unused rows, so there are at most eleven.
 */
export class AppendView {
  readonly #connection: Connection
  readonly #statements = new Map<number, PreparedStatement>()

  constructor(connection: Connection) {
    this.#connection = connection
  }

  /** Call before the first `insert`, outside a transaction, after the file is upgraded to the current format. */
  create(): Promise<void> {
    return this.#connection.exec(VIEW_SQL)
  }

  async insert(blobs: readonly BlobRow[], records: readonly JournalRecord[]): Promise<void> {
    const { places, bytes } = joined(blobs)
    const values: SqlValue[] = [places, bytes]
    let sizeBytes = bytes.length
    for (const { seq, id, timeline, epoch, timeMs, wallMs, payload, outputs, hash } of records) {
      values.push(seq, id, timeline, epoch, timeMs, wallMs, payload, outputs, digestBytes(hash))
      sizeBytes += payload.length + outputs.length
    }
    const capacity = 2 ** Math.ceil(Math.log2(Math.max(1, records.length)))
    for (let unused = records.length; unused < capacity; unused++) values.push(...UNUSED_ROW)
    if (sizeBytes > CACHED_BYTES_MAX) return this.#connection.run(insertSql(capacity), values)
    const statement = this.#statements.get(capacity) ?? (await this.#connection.prepare(insertSql(capacity)))
    this.#statements.set(capacity, statement)
    await statement.run(values)
  }

  async close(): Promise<void> {
    for (const statement of this.#statements.values()) await statement.finalize()
    this.#statements.clear()
  }
}

/**
 * Packs all blobs into two values, because binding each value takes microseconds. For each blob, `bytes` holds its
 * digest, its stored bytes and the digest of its base, if any. `places` is JSON with each blob's `namedSeq`, 1-based
 * offset, stored length and form: null (raw), 0 (compressed) or 1 (delta).
 */
function joined(blobs: readonly BlobRow[]): { readonly places: string; readonly bytes: Buffer } {
  const pieces: Uint8Array[] = []
  const places: (number | null)[][] = []
  let at = 1
  for (const { line, index, namedSeq } of blobs) {
    const [blob, base] = [line[index], index > 0 ? line[index - 1] : undefined]
    if (blob === undefined) throw new RangeError(`a chain of ${line.length} blobs has no blob at ${index}`)
    const stored = blob.packed ?? blob.bytes
    places.push([namedSeq, at, stored.length, blob.packed ? Number(base !== undefined) : null])
    for (const piece of base ? [blob.digest, stored, base.digest] : [blob.digest, stored]) {
      pieces.push(piece)
      at += piece.length
    }
  }
  return { places: JSON.stringify(places), bytes: Buffer.concat(pieces) }
}

function insertSql(records: number): string {
  const rows = Array.from({ length: records }, () => `(${UNUSED_ROW.map(() => '?').join(', ')})`).join(', ')
  return `
    WITH place (named_seq, at, size, form) AS MATERIALIZED
      (SELECT value ->> 0, value ->> 1, value ->> 2, value ->> 3 FROM json_each(?1))
    INSERT INTO appended
    SELECT named_seq, substr(?2, at, 32), substr(?2, at + 32, size),
      iif(form = 1, substr(?2, at + 32 + size, 32), form), NULL, NULL, NULL, NULL, NULL FROM place
    UNION ALL SELECT * FROM (VALUES ${rows}) WHERE column1 NOT NULL`
}
