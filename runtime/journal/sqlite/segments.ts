import { readSegmentFile, type Segment } from '../segment-file.ts'
import { bytesIn, type Connection, digestBytes, digestIn, numberIn } from './connection.ts'

export async function readSegments(connection: Connection): Promise<Segment[]> {
  const rows = await connection.all('SELECT * FROM segment ORDER BY from_seq')
  return rows.map(row => ({
    fromSeq: numberIn(row, 'from_seq'),
    toSeq: numberIn(row, 'to_seq'),
    lastHash: digestIn(row, 'last_hash'),
    digest: digestIn(row, 'digest'),
    sizeBytes: numberIn(row, 'size_bytes'),
  }))
}

export async function insertSegment(connection: Connection, segment: Segment): Promise<void> {
  const { fromSeq, toSeq, lastHash, digest, sizeBytes } = segment
  await connection.run(
    'INSERT INTO segment (from_seq, to_seq, last_hash, digest, size_bytes) VALUES (?, ?, ?, ?, ?)',
    [fromSeq, toSeq, digestBytes(lastHash), digestBytes(digest), sizeBytes],
  )
}

/** Reads a segment's bytes without verifying them, from the database in a backup and otherwise from its file. */
export async function readSegmentBytes(
  connection: Connection,
  directory: string,
  segment: Segment,
): Promise<Uint8Array> {
  const row = await connection.get('SELECT bytes FROM archive WHERE from_seq = ?', [segment.fromSeq])
  return row === undefined ? readSegmentFile(directory, segment) : bytesIn(row, 'bytes')
}
