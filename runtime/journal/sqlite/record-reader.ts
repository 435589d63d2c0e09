import type { JournalRecord } from '../journal.ts'
import { damagedJournal } from '../journal-errors.ts'
import { bytesIn, type Connection, digestIn, numberIn, type SqlRow, textIn } from './connection.ts'

/** Rows per page. Rows above `INLINE_BYTES_MAX` are fetched without their bytes, to bound a page's memory. */
export const PAGE_ROWS = 256
const INLINE_BYTES_MAX = 64 * 1024
/** Number of newest records that are scanned for an ID that the index lacks. */
const FIND_SCAN_MAX = 10_000

/** A record as stored in its row. Its `prevHash` is in the previous row. */
export type StoredRecord = Omit<JournalRecord, 'prevHash'>

const INLINE = `length(payload) + length(outputs) <= ${INLINE_BYTES_MAX}`
const PAGE_SQL = `
  SELECT seq, id, timeline, epoch, time_ms, wall_ms, hash, ${INLINE} AS inline,
    CASE WHEN ${INLINE} THEN payload END AS payload,
    CASE WHEN ${INLINE} THEN outputs END AS outputs
  FROM record WHERE seq BETWEEN ? AND ? ORDER BY seq LIMIT ${PAGE_ROWS}`

/** Reads a page of rows. Pass each to `loadRecord`, so that at most one large record is in memory. */
export function readPage(connection: Connection, fromSeq: number, toSeq: number): Promise<SqlRow[]> {
  return connection.all(PAGE_SQL, [fromSeq, toSeq])
}

/** Whether a row includes its bytes, so that loading it needs no further query. */
export function isInline(row: SqlRow): boolean {
  return row['inline'] === 1
}

/** Loads the record of a row. Call it in the same queued operation that read the page. */
export async function loadRecord(connection: Connection, row: SqlRow): Promise<StoredRecord> {
  if (isInline(row)) return recordIn(row)
  const large = await connection.get('SELECT payload, outputs FROM record WHERE seq = ?', [
    numberIn(row, 'seq'),
  ])
  return recordIn({ ...row, ...large })
}

export async function readLast(connection: Connection): Promise<StoredRecord | undefined> {
  const row = await connection.get('SELECT * FROM record ORDER BY seq DESC LIMIT 1')
  return row && recordIn(row)
}

/** Reads the row of `seq` without its bytes. */
export async function readHashAt(connection: Connection, seq: number): Promise<SqlRow | undefined> {
  return connection.get('SELECT timeline, epoch, time_ms, hash FROM record WHERE seq = ?', [seq])
}

/**
 * Returns the sequence number of a record ID. An index miss is confirmed by scanning the newest rows. Otherwise a
 * damaged index would hide a written record, and its writer would write it twice.
 */
export async function findRecord(connection: Connection, recordId: string): Promise<number | undefined> {
  const [hit] = await (await connection.cached('SELECT seq, id FROM record WHERE id = ?')).all([recordId])
  if (hit !== undefined) {
    const seq = numberIn(hit, 'seq')
    const row = await connection.get('SELECT id FROM record WHERE seq = ?', [seq])
    if (row !== undefined && textIn(row, 'id') === recordId) return seq
    // The damage can be in the index or in the row, so neither answer can be trusted.
    throw damagedJournal(`record ${seq} does not match the index`, { seq })
  }
  const newest = `SELECT seq, id FROM record NOT INDEXED ORDER BY seq DESC LIMIT ${FIND_SCAN_MAX}`
  const scanned = await connection.get(`SELECT seq FROM (${newest}) WHERE id = ?`, [recordId])
  return scanned && numberIn(scanned, 'seq')
}

/** Converts a row with all columns to a record. */
export function recordIn(row: SqlRow): StoredRecord {
  return {
    seq: numberIn(row, 'seq'),
    id: textIn(row, 'id'),
    timeline: numberIn(row, 'timeline'),
    epoch: numberIn(row, 'epoch'),
    timeMs: numberIn(row, 'time_ms'),
    wallMs: numberIn(row, 'wall_ms'),
    payload: bytesIn(row, 'payload'),
    outputs: bytesIn(row, 'outputs'),
    hash: digestIn(row, 'hash'),
  }
}
