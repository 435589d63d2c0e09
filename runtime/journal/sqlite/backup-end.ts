import { bytesIn, type Connection, numberIn } from './connection.ts'

/** No segment starts at 0, so earlier releases never read this row of `archive`. Every restore deletes it. */
const END_ROW = 0

/** Records the last sequence number in a backup, which has no witness file. */
export async function writeBackupEnd(connection: Connection, seq: number): Promise<void> {
  await connection.run('REPLACE INTO archive (from_seq, bytes) VALUES (?, ?)', [
    END_ROW,
    Buffer.from(String(seq)),
  ])
}

/** Returns undefined if the file records no end, and NaN if the end is unreadable. */
export async function readBackupEnd(connection: Connection): Promise<number | undefined> {
  const row = await connection.get('SELECT bytes FROM archive WHERE from_seq = ?', [END_ROW])
  return row && Number(Buffer.from(bytesIn(row, 'bytes')).toString())
}

/**
 * Returns a record that existed according to the blobs, which may be stored one record ahead. An interrupted copy
 * leaves the number too high, so it does not prove damage.
 */
export async function endImpliedByBlobs(connection: Connection): Promise<number> {
  const row = await connection.get('SELECT coalesce(max(named_seq) - 1, 0) AS seq FROM blob')
  return row === undefined ? 0 : numberIn(row, 'seq')
}
