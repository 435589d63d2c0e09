import { type Digest, digestOfBytes } from '../../../actors/vocabulary/canonical/digest.ts'
import { isKonorError, KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { type Line, readLine } from './blob-line.ts'
import { type Connection, digestBytes, digestIn, type SqlRow } from './connection.ts'

const ROWS_PER_STATEMENT = 128

/** The bytes of a blob, checked against its digest. */
export async function readBlob(connection: Connection, digest: Digest): Promise<Uint8Array | undefined> {
  const row = await rowOf(connection, digest)
  if (row === undefined) return undefined
  const blob = (await soundLine(connection, row))?.at(-1)
  if (blob !== undefined) return blob.bytes
  const what = `the journal is damaged: blob ${digest} does not match its digest`
  throw new KonorError('KONOR_JOURNAL_CORRUPT', what, { details: { digest } })
}

/** A row's blob, last, with those it was made from; undefined when it does not come to what its digest says. */
export async function soundLine(
  connection: Connection,
  row: SqlRow,
  held?: Map<number, Line>,
): Promise<Line | undefined> {
  try {
    const line = await readLine(connection, row, held)
    const blob = line.at(-1)
    return blob !== undefined && digestOfBytes(blob.bytes) === digestIn(row, 'digest') ? line : undefined
  } catch (error) {
    if (isKonorError(error, 'KONOR_JOURNAL_CORRUPT')) return undefined
    throw error
  }
}

/** As with records, a miss of the index is checked in the table. */
async function rowOf(connection: Connection, digest: Digest): Promise<SqlRow | undefined> {
  const key = digestBytes(digest)
  const [row] = await (await connection.kept('SELECT * FROM blob WHERE digest = ?')).all([key])
  return row ?? (await connection.get('SELECT * FROM blob NOT INDEXED WHERE digest = ?', [key]))
}

/** Marks the blobs that are there as named by `namedSeq`, and returns the digests of the others. */
export async function markBlobs(
  connection: Connection,
  digests: readonly Digest[],
  namedSeq: number,
): Promise<Digest[]> {
  const unknown: Digest[] = []
  for (let start = 0; start < digests.length; start += ROWS_PER_STATEMENT) {
    const some = digests.slice(start, start + ROWS_PER_STATEMENT)
    const among = `digest IN (${some.map(() => '?').join(', ')})`
    const values = some.map(digestBytes)
    const rows = await connection.all(`SELECT digest FROM blob WHERE ${among}`, values)
    await connection.run(`UPDATE blob SET named_seq = max(named_seq, ?) WHERE ${among}`, [
      namedSeq,
      ...values,
    ])
    const known = new Set(rows.map(row => digestIn(row, 'digest')))
    unknown.push(...some.filter(digest => !known.has(digest)))
  }
  return unknown
}

/** The lines of those blobs that are there and sound: on a damaged one nothing more may rest. */
export async function soundLines(
  connection: Connection,
  digests: readonly Digest[],
): Promise<Map<Digest, Line>> {
  const lines = new Map<Digest, Line>()
  if (digests.length === 0) return lines
  const among = digests.map(() => '?').join(', ')
  const rows = await connection.all(`SELECT * FROM blob WHERE digest IN (${among})`, digests.map(digestBytes))
  for (const row of rows) {
    const line = await soundLine(connection, row)
    if (line !== undefined) lines.set(digestIn(row, 'digest'), line)
  }
  return lines
}
