import { type Digest, digestOfBytes } from '../../../actors/vocabulary/canonical/digest.ts'
import { isKonorError, KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { Blob } from '../journal.ts'
import { type Line, PACKED_BYTES_MIN, readLine, storedDifference, storedWhole } from './blob-line.ts'
import { type Connection, digestBytes, digestIn, type SqlRow } from './connection.ts'

const ROWS_PER_STATEMENT = 128
/** Bytes after which a statement takes no further blob: each is in memory with its line meanwhile. */
const STATEMENT_BYTES_MAX = 4 * 1024 * 1024

/**
 * Stores blobs, within the transaction of the append that names them; one that is there already is only marked. One
 * that is like another one is stored as the difference to it, when that is small.
 */
export async function insertBlobs(
  connection: Connection,
  blobs: readonly Blob[],
  namedSeq: number,
): Promise<void> {
  const distinct = [...new Map(blobs.map(blob => [blob.digest, blob])).values()]
  const fresh: Blob[] = []
  for (const some of pagesOf(distinct)) fresh.push(...(await markKnown(connection, some, namedSeq)))
  // Those that are like nothing go first: the others may be like one of them.
  const ordered = [...fresh.filter(blob => !isLikeAnother(blob)), ...fresh.filter(isLikeAnother)]
  for (const some of independentPagesOf(ordered)) await insertRows(connection, some, namedSeq)
}

/** The bytes of a blob, checked against its digest. */
export async function readBlob(connection: Connection, digest: Digest): Promise<Uint8Array | undefined> {
  const row = await rowOf(connection, digest)
  if (row === undefined) return undefined
  const blob = (await soundLine(connection, row))?.at(-1)
  if (blob !== undefined) return blob.bytes
  const what = `the journal is damaged: blob ${digest} is not what its digest says`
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
  return (
    (await connection.get('SELECT * FROM blob WHERE digest = ?', [key])) ??
    (await connection.get('SELECT * FROM blob NOT INDEXED WHERE digest = ?', [key]))
  )
}

/** Marks the blobs that are there as named by `namedSeq`, and returns the digests of the others. */
export async function markBlobs(
  connection: Connection,
  digests: readonly Digest[],
  namedSeq: number,
): Promise<Digest[]> {
  const unknown: Digest[] = []
  for (const some of pagesOf(digests.map(digest => ({ digest }))))
    unknown.push(...(await markKnown(connection, some, namedSeq)).map(({ digest }) => digest))
  return unknown
}

async function markKnown<Named extends Pick<Blob, 'digest'>>(
  connection: Connection,
  blobs: readonly Named[],
  namedSeq: number,
): Promise<Named[]> {
  const among = `digest IN (${blobs.map(() => '?').join(', ')})`
  const digests = blobs.map(({ digest }) => digestBytes(digest))
  const rows = await connection.all(`SELECT digest FROM blob WHERE ${among}`, digests)
  if (rows.length === 0) return [...blobs]
  await connection.run(`UPDATE blob SET named_seq = max(named_seq, ?) WHERE ${among}`, [namedSeq, ...digests])
  const known = new Set(rows.map(row => digestIn(row, 'digest')))
  return blobs.filter(({ digest }) => !known.has(digest))
}

function isLikeAnother({ like, bytes }: Blob): boolean {
  return like !== undefined && bytes.length >= PACKED_BYTES_MIN
}

async function insertRows(connection: Connection, blobs: readonly Blob[], namedSeq: number): Promise<void> {
  const lines = await linesOf(
    connection,
    blobs.filter(isLikeAnother).flatMap(({ like }) => like ?? []),
  )
  const rows = await Promise.all(
    blobs.map(async ({ digest, bytes, like }) => {
      const line = like && lines.get(like)
      const stored = (line && (await storedDifference(line, bytes))) ?? (await storedWhole(bytes))
      return [namedSeq, digestBytes(digest), stored.bytes, stored.base]
    }),
  )
  await connection.run(
    `INSERT INTO blob (named_seq, digest, bytes, base) VALUES ${rows.map(() => '(?, ?, ?, ?)').join(', ')}`,
    rows.flat(),
  )
}

/** The blobs that new ones are like, where they are there and sound: on a damaged one nothing more may rest. */
async function linesOf(
  connection: Connection,
  likes: readonly Digest[],
): Promise<ReadonlyMap<Digest, Line | undefined>> {
  if (likes.length === 0) return new Map()
  const among = likes.map(() => '?').join(', ')
  const rows = await connection.all(`SELECT * FROM blob WHERE digest IN (${among})`, likes.map(digestBytes))
  const lines = rows.map(async row => [digestIn(row, 'digest'), await soundLine(connection, row)] as const)
  return new Map(await Promise.all(lines))
}

/** Pages in which no blob is like another one of the same page: that one has to be stored before. */
function* independentPagesOf(blobs: readonly Blob[]): Generator<readonly Blob[]> {
  let page = new Map<Digest | undefined, Blob>()
  let bytes = 0
  for (const blob of blobs) {
    const isFull = page.size >= ROWS_PER_STATEMENT || bytes >= STATEMENT_BYTES_MAX
    if (isFull || (isLikeAnother(blob) && page.has(blob.like))) {
      yield [...page.values()]
      page = new Map()
      bytes = 0
    }
    page.set(blob.digest, blob)
    bytes += blob.bytes.length
  }
  if (page.size > 0) yield [...page.values()]
}

function* pagesOf<Named>(blobs: readonly Named[]): Generator<readonly Named[]> {
  for (let start = 0; start < blobs.length; start += ROWS_PER_STATEMENT)
    yield blobs.slice(start, start + ROWS_PER_STATEMENT)
}
