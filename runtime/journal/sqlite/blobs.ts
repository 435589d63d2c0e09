import { type Digest, digestOfBytes } from '../../../actors/domain/canonical/digest.ts'
import { isKonorError } from '../../../actors/domain/errors/konor-error.ts'
import { damagedJournal } from '../journal-errors.ts'
import { type DeltaChain, readDeltaChain } from './delta-chain.ts'
import { type Connection, digestBytes, digestIn, numberIn, type SqlRow } from './connection.ts'
import type { Blob } from '../journal.ts'
import type { SqliteStore } from './store.ts'

export const ROWS_PER_STATEMENT = 128
/** Size limit for the cache of delta bases. */
const CACHE_BYTES_MAX = 64 * 1024 * 1024
/** Added to the size of each entry, so that the limit also holds for tiny blobs. */
const CACHE_ENTRY_BYTES = 4_096
/** A page of a scan ends with the row that reaches this size. */
const PAGE_BYTES_MAX = 4 * 1024 * 1024
const SIZES_SQL = `SELECT key, length(bytes) AS size FROM blob WHERE key > ? ORDER BY key LIMIT ${ROWS_PER_STATEMENT}`

/** Reads a blob and verifies its digest. `like` and `place` describe its stored delta. */
export async function readBlob(connection: Connection, digest: Digest): Promise<Blob | undefined> {
  const row = await rowOf(connection, digest)
  if (row === undefined) return undefined
  const [blob, base] = (await verifiedChain(connection, row))?.toReversed() ?? []
  if (blob === undefined) throw damagedJournal(`blob ${digest} does not match its digest`, { digest })
  const delta = base && { like: Buffer.from(base.digest).toString('hex') as Digest, place: blob.place }
  return { digest, bytes: blob.bytes, ...delta }
}

/** Returns a row's chain, with its blob last, or undefined if the blob does not match its digest. */
export async function verifiedChain(
  connection: Connection,
  row: SqlRow,
  held?: Map<number, DeltaChain>,
): Promise<DeltaChain | undefined> {
  try {
    const line = await readDeltaChain(connection, row, held)
    const blob = line.at(-1)
    return blob !== undefined && digestOfBytes(blob.bytes) === digestIn(row, 'digest') ? line : undefined
  } catch (error) {
    if (isKonorError(error, 'KONOR_JOURNAL_CORRUPT')) return undefined
    throw error
  }
}

/** As with records, an index miss is confirmed by a table scan. */
async function rowOf(connection: Connection, digest: Digest): Promise<SqlRow | undefined> {
  const key = digestBytes(digest)
  const [row] = await (await connection.cached('SELECT * FROM blob WHERE digest = ?')).all([key])
  return row ?? (await connection.get('SELECT * FROM blob NOT INDEXED WHERE digest = ?', [key]))
}

/** Returns the digests that have no row, among at most `ROWS_PER_STATEMENT`. */
export async function missingBlobs(connection: Connection, digests: readonly Digest[]): Promise<Digest[]> {
  const sql = `SELECT digest FROM blob WHERE digest IN (${digests.map(() => '?').join(', ')})`
  const rows = await connection.all(sql, digests.map(digestBytes))
  const known = new Set(rows.map(row => digestIn(row, 'digest')))
  return digests.filter(digest => !known.has(digest))
}

/** Marks existing blobs as referenced at `namedSeq`, and returns the digests of the missing ones. */
export async function markBlobsReferenced(
  connection: Connection,
  digests: readonly Digest[],
  namedSeq: number,
): Promise<Digest[]> {
  const unknown: Digest[] = []
  for (let start = 0; start < digests.length; start += ROWS_PER_STATEMENT) {
    const some = digests.slice(start, start + ROWS_PER_STATEMENT)
    const among = `digest IN (${some.map(() => '?').join(', ')})`
    const values = some.map(digestBytes)
    await connection.run(`UPDATE blob SET named_seq = max(named_seq, ?) WHERE ${among}`, [
      namedSeq,
      ...values,
    ])
    unknown.push(...(await missingBlobs(connection, some)))
  }
  return unknown
}

/** Returns the chains of the blobs that exist and are intact. A damaged blob must not become a base. */
export async function verifiedChains(
  connection: Connection,
  digests: readonly Digest[],
): Promise<Map<Digest, DeltaChain>> {
  const lines = new Map<Digest, DeltaChain>()
  if (digests.length === 0) return lines
  const among = digests.map(() => '?').join(', ')
  const rows = await connection.all(`SELECT * FROM blob WHERE digest IN (${among})`, digests.map(digestBytes))
  for (const row of rows) {
    const line = await verifiedChain(connection, row)
    if (line !== undefined) lines.set(digestIn(row, 'digest'), line)
  }
  return lines
}

/** Yields every row in write order, with the result of `verifiedChain`. */
export async function* scanBlobs({
  connection,
  turns,
}: SqliteStore): AsyncGenerator<{ row: SqlRow; line: DeltaChain | undefined }> {
  // Caches reconstructed blobs, because a blob's delta base was usually reconstructed just before it.
  const held = new Map<number, DeltaChain>()
  let heldBytes = 0
  for (let key = 0; ;) {
    const rows = await turns.run(() => pageAfter(connection, key))
    if (rows.length === 0) return
    for (const row of rows) {
      key = numberIn(row, 'key')
      const line = await turns.run(() => verifiedChain(connection, row, held))
      yield { row, line }
      heldBytes += CACHE_ENTRY_BYTES + (line?.at(-1)?.bytes.length ?? 0)
      if (heldBytes > CACHE_BYTES_MAX) {
        held.clear()
        heldBytes = 0
      }
    }
  }
}

async function pageAfter(connection: Connection, afterKey: number): Promise<SqlRow[]> {
  let [lastKey, sizeBytes] = [afterKey, 0]
  for (const row of await connection.all(SIZES_SQL, [afterKey])) {
    lastKey = numberIn(row, 'key')
    sizeBytes += Number(row['size'])
    if (sizeBytes >= PAGE_BYTES_MAX) break
  }
  return await connection.all('SELECT * FROM blob WHERE key > ? AND key <= ? ORDER BY key', [
    afterKey,
    lastKey,
  ])
}
