import { promisify } from 'node:util'
import { deflateRaw, deflateRawSync, inflateRaw, inflateRawSync } from 'node:zlib'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import { decodeCanonical } from '../../../actors/vocabulary/canonical/decode-cbor.ts'
import { encodeCanonical } from '../../../actors/vocabulary/canonical/encode-canonical.ts'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { BLOB_BYTES_MAX } from '../journal.ts'
import { bytesIn, type Connection, numberIn, type SqlRow } from './connection.ts'
import { applyDifference, type Difference, differenceOf } from './difference.ts'

/** So many blobs follow from one that is stored whole, at most: what damage of that one reaches is bounded. */
export const LINE_BLOBS_MAX = 1_024
/** Smaller blobs are stored as they are: their row is larger than what packing or a difference would save. */
export const PACKED_BYTES_MIN = 128
/** Larger blobs are stored as they are: packing one would hold up the appends behind it. */
const PACKED_BYTES_MAX = 1024 * 1024

/** A blob as it is put together, with its place in the line of those that were made alike. */
export interface LineBlob {
  readonly key: number
  /** 0: it is stored whole. */
  readonly place: number
  readonly bytes: Uint8Array
}

/** Blobs that were made from one another, each from the one before it; the first is stored whole. */
export type Line = readonly LineBlob[]

/** The columns of a stored blob that say what it is made of. */
export interface StoredBytes {
  /** null: as they are; 0: packed; otherwise a packed difference to the blob of that key. */
  readonly base: number | null
  readonly bytes: Uint8Array
}

/** A blob without any that it is like. */
export async function storedWhole(bytes: Uint8Array): Promise<StoredBytes> {
  if (bytes.length < PACKED_BYTES_MIN || bytes.length > PACKED_BYTES_MAX) return { base: null, bytes }
  const packed = await pack(bytes)
  return packed.length < bytes.length ? { base: 0, bytes: packed } : { base: null, bytes }
}

/**
 * A blob as its difference to one of `line`: the blob that it is like, and those that one was made from. Place n
 * is made from place n without its lowest set bit, so that a blob is read in ten steps at most, though a thousand
 * follow from one another. Undefined when it is better stored whole.
 */
export async function storedDifference(line: Line, bytes: Uint8Array): Promise<StoredBytes | undefined> {
  const place = (line.at(-1)?.place ?? 0) + 1
  const base = line.find(blob => blob.place === (place & (place - 1)))
  if (base === undefined || place >= LINE_BLOBS_MAX) return undefined
  const difference = differenceOf(base.bytes, bytes)
  if (difference === undefined) return undefined
  const packed = await pack(encodeCanonical([place, ...difference]))
  return packed.length < bytes.length / 2 ? { base: base.key, bytes: packed } : undefined
}

/** A row and all that it was made from, oldest first. A base is older than what is made of it: so this ends. */
const LINE_SQL = `
  WITH RECURSIVE line (key, base, bytes) AS (
    SELECT key, base, bytes FROM blob WHERE key = ?
    UNION ALL SELECT blob.key, blob.base, blob.bytes FROM line JOIN blob ON blob.key = line.base AND blob.key < line.key
  ) SELECT * FROM line ORDER BY key`

/**
 * Puts a blob together from its row: it is the last of what is returned, after those that it was made from. Nothing is
 * checked against a digest here. `held` has lines that are at hand, by key, and gets this one.
 */
export async function readLine(
  connection: Connection,
  row: SqlRow,
  held: Map<number, Line> = new Map(),
): Promise<Line> {
  // A journal of the first format has no such column, and all its blobs as they are.
  const base = Number(row['base'] ?? 0)
  let line = held.get(base) ?? []
  const rows = base === 0 || line.length > 0 ? [row] : [...(await connection.all(LINE_SQL, [base])), row]
  for (const next of rows) {
    const key = numberIn(next, 'key')
    line = [...line, await nextInLine(line, key, next)]
    held.set(key, line)
  }
  return line
}

async function nextInLine(line: Line, key: number, row: SqlRow): Promise<LineBlob> {
  const [stored, base] = [bytesIn(row, 'bytes'), row['base'] ?? null]
  if (base === null) return { key, place: 0, bytes: stored }
  const bytes = await unpacked(key, stored)
  return base === 0 ? { key, place: 0, bytes } : madeFrom(line, key, bytes)
}

async function unpacked(key: number, stored: Uint8Array): Promise<Uint8Array> {
  try {
    return await unpack(stored, BLOB_BYTES_MAX)
  } catch (cause) {
    throw damaged(key, cause)
  }
}

function madeFrom(line: Line, key: number, encoded: Uint8Array): LineBlob {
  try {
    const [place, ...difference] = decodeCanonical(encoded) as readonly CborValue[]
    const bytes = applyDifference(line.at(-1)?.bytes ?? new Uint8Array(), difference as Difference)
    return { key, place: Number(place), bytes }
  } catch (cause) {
    throw damaged(key, cause)
  }
}

function damaged(key: number, cause?: unknown): KonorError {
  return new KonorError(
    'KONOR_JOURNAL_CORRUPT',
    `the journal is damaged: blob row ${key} cannot be put together`,
    {
      ...(cause === undefined ? {} : { cause }),
      details: { key },
    },
  )
}

const deflate = promisify(deflateRaw)
const inflate = promisify(inflateRaw)

/** What is smaller is packed at once: that takes less than a way through the thread pool. */
const AT_ONCE_BYTES_MAX = 4_096

/** Bytes as they are stored compressed. */
export async function pack(bytes: Uint8Array): Promise<Uint8Array> {
  return bytes.length <= AT_ONCE_BYTES_MAX ? deflateRawSync(bytes) : deflate(bytes)
}

/** Undoes `pack`. Rejects when the bytes are damaged, or come to more than `bytesMax`. */
export async function unpack(packed: Uint8Array, bytesMax: number): Promise<Uint8Array> {
  const options = { maxOutputLength: Math.max(1, bytesMax) }
  const bytes =
    packed.length <= AT_ONCE_BYTES_MAX ? inflateRawSync(packed, options) : await inflate(packed, options)
  // A copy: what zlib gives is a part of a larger buffer, which a small blob would keep in memory.
  return new Uint8Array(bytes)
}
