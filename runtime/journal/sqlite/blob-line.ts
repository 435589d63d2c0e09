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
/** Smaller blobs are never a difference: their row is larger than what that would save. */
export const DIFFERENCE_BYTES_MIN = 128
/** Smaller blobs are stored as they are: zlib takes longer to start than their row takes to write. */
const PACKED_BYTES_MIN = 512
/** Larger blobs are stored as they are: packing one would hold up the appends behind it. */
const PACKED_BYTES_MAX = 1024 * 1024

/** A blob as it is put together, with its place in the line of those that were made alike. */
export interface LineBlob {
  readonly digest: Uint8Array
  /** 0: it is stored whole. Otherwise it is a packed difference to the blob before it in its line. */
  readonly place: number
  readonly bytes: Uint8Array
  /** What its row holds; undefined when that is `bytes` as they are. */
  readonly packed: Uint8Array | undefined
}

/** Blobs that were made from one another, each from the one before it; the first is stored whole. */
export type Line = readonly LineBlob[]

/** The line of a blob that is stored whole. */
export async function beginLine(digest: Uint8Array, bytes: Uint8Array): Promise<Line> {
  const isPacked = bytes.length >= PACKED_BYTES_MIN && bytes.length <= PACKED_BYTES_MAX
  const packed = isPacked ? await pack(bytes) : bytes
  return [{ digest, place: 0, bytes, packed: packed.length < bytes.length ? packed : undefined }]
}

/**
 * The line of a blob that is stored as its difference to one of `line`: the blob that it is like, and those that one
 * was made from. Place n is made from place n without its lowest set bit, so that a blob is read in ten steps at most,
 * though a thousand follow from one another. Undefined when it is better stored whole.
 */
export async function continueLine(
  line: Line,
  digest: Uint8Array,
  bytes: Uint8Array,
): Promise<Line | undefined> {
  const place = (line.at(-1)?.place ?? 0) + 1
  const baseIndex = line.findIndex(blob => blob.place === (place & (place - 1)))
  const base = line[baseIndex]
  if (base === undefined || place >= LINE_BLOBS_MAX) return undefined
  const difference = differenceOf(base.bytes, bytes)
  if (difference === undefined) return undefined
  const packed = await pack(encodeCanonical([place, ...difference]))
  if (packed.length >= bytes.length / 2) return undefined
  return [...line.slice(0, baseIndex + 1), { digest, place, bytes, packed }]
}

/** A row and all that it was made from, oldest first. A base is older than what is made of it: so this ends. */
const LINE_SQL = `
  WITH RECURSIVE line (key, base, digest, bytes) AS (
    SELECT key, base, digest, bytes FROM blob WHERE key = ?
    UNION ALL SELECT blob.key, blob.base, blob.digest, blob.bytes
    FROM line JOIN blob ON blob.key = line.base AND blob.key < line.key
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
  const bases = base === 0 || line.length > 0 ? [] : await (await connection.kept(LINE_SQL)).all([base])
  for (const next of [...bases, row]) {
    const key = numberIn(next, 'key')
    line = [...line, await nextInLine(line, key, next)]
    held.set(key, line)
  }
  return line
}

async function nextInLine(line: Line, key: number, row: SqlRow): Promise<LineBlob> {
  const [digest, stored, base] = [bytesIn(row, 'digest'), bytesIn(row, 'bytes'), row['base'] ?? null]
  if (base === null) return { digest, place: 0, bytes: stored, packed: undefined }
  const bytes = await unpacked(key, stored)
  return { digest, ...(base === 0 ? { place: 0, bytes } : madeFrom(line, key, bytes)), packed: stored }
}

async function unpacked(key: number, stored: Uint8Array): Promise<Uint8Array> {
  try {
    return await unpack(stored, BLOB_BYTES_MAX)
  } catch (cause) {
    throw damaged(key, cause)
  }
}

function madeFrom(line: Line, key: number, encoded: Uint8Array): Pick<LineBlob, 'place' | 'bytes'> {
  try {
    const [place, ...difference] = decodeCanonical(encoded) as readonly CborValue[]
    const bytes = applyDifference(line.at(-1)?.bytes ?? new Uint8Array(), difference as Difference)
    return { place: Number(place), bytes }
  } catch (cause) {
    throw damaged(key, cause)
  }
}

function damaged(key: number, cause?: unknown): KonorError {
  return new KonorError(
    'KONOR_JOURNAL_CORRUPT',
    `the journal is damaged: cannot reconstruct blob row ${key}`,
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

/** Compressing so few bytes saves some twenty of them, and takes longer than all else that is done with them. */
const UNCOMPRESSED_BYTES_MAX = 128

/** Bytes as they are stored compressed: raw DEFLATE. */
export async function pack(bytes: Uint8Array): Promise<Uint8Array> {
  if (bytes.length <= UNCOMPRESSED_BYTES_MAX) return uncompressedBlock(bytes)
  // Copies, as in `unpack`. The small window spares zlib most of the memory that it would clear first.
  if (bytes.length > AT_ONCE_BYTES_MAX) return new Uint8Array(await deflate(bytes))
  return new Uint8Array(deflateRawSync(bytes, { windowBits: 13, memLevel: 5, chunkSize: 2_048 }))
}

const BLOCK_HEAD_BYTES = 5

/** How a last block without compression begins (RFC 1951, 3.2.4), for a length below 256. */
function blockHead(length: number): number[] {
  return [1, length, 0, 0xff - length, 0xff]
}

function uncompressedBlock(bytes: Uint8Array): Uint8Array {
  const block = new Uint8Array(BLOCK_HEAD_BYTES + bytes.length)
  block.set(blockHead(bytes.length))
  block.set(bytes, BLOCK_HEAD_BYTES)
  return block
}

/** Undoes `pack`. Rejects when the bytes are damaged, or come to more than `bytesMax`. */
export async function unpack(packed: Uint8Array, bytesMax: number): Promise<Uint8Array> {
  const block = packed.subarray(BLOCK_HEAD_BYTES)
  const isUncompressed =
    block.length <= Math.min(UNCOMPRESSED_BYTES_MAX, bytesMax) &&
    blockHead(block.length).every((byte, at) => packed[at] === byte)
  if (isUncompressed) return new Uint8Array(block)
  const options = { maxOutputLength: Math.max(1, bytesMax) }
  const bytes =
    packed.length <= AT_ONCE_BYTES_MAX ? inflateRawSync(packed, options) : await inflate(packed, options)
  // A copy: what zlib gives is a part of a larger buffer, which a small blob would keep in memory.
  return new Uint8Array(bytes)
}
