import { promisify } from 'node:util'
import { deflateRaw, deflateRawSync, inflateRaw, inflateRawSync } from 'node:zlib'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import { decodeCanonical } from '../../../actors/vocabulary/canonical/decode-cbor.ts'
import { encodeCanonical } from '../../../actors/vocabulary/canonical/encode-canonical.ts'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { damagedJournal } from '../journal-errors.ts'
import { BLOB_BYTES_MAX } from '../journal.ts'
import { bytesIn, type Connection, numberIn, type SqlRow } from './connection.ts'
import { deltaOf } from './delta.ts'
import { applyDelta, type Delta } from '../../../actors/vocabulary/canonical/byte-delta.ts'

/** Maximum number of blobs derived from one full blob. This limits the reach of damage to that blob. */
export const CHAIN_BLOBS_MAX = 1_024
/** Smaller blobs are never stored as deltas, because the row overhead exceeds the saving. */
export const DELTA_BYTES_MIN = 128
/** Smaller blobs are not compressed, because starting zlib takes longer than writing their row. */
const PACKED_BYTES_MIN = 512
/** Larger blobs are not compressed, because that would delay queued appends. */
const PACKED_BYTES_MAX = 1024 * 1024

/** A reconstructed blob and its position in its delta chain. */
export interface ChainBlob {
  readonly digest: Uint8Array
  /** 0 for a blob stored in full. Otherwise the blob is a compressed delta against its predecessor in the chain. */
  readonly place: number
  readonly bytes: Uint8Array
  /** The stored bytes, or undefined if they equal `bytes`. */
  readonly packed: Uint8Array | undefined
  /** Set if `bytes` is rebuilt from its base at each use. It is then the size of the delta in memory. */
  readonly deltaBytes?: number
}

/** A delta chain. The first blob is stored in full, and each other one as a delta against its predecessor. */
export type DeltaChain = readonly ChainBlob[]

/** Starts a chain with a blob that is stored in full. */
export async function startDeltaChain(digest: Uint8Array, bytes: Uint8Array): Promise<DeltaChain> {
  const isPacked = bytes.length >= PACKED_BYTES_MIN && bytes.length <= PACKED_BYTES_MAX
  const packed = isPacked ? await pack(bytes) : bytes
  return [{ digest, place: 0, bytes, packed: packed.length < bytes.length ? packed : undefined }]
}

/**
 * Returns the chain for a blob stored as a delta against a member of `line`, which is the chain of a similar blob.
 * Uses skip-deltas: the base of place n is n without its lowest set bit, so a read takes at most ten steps across a
 * thousand versions. Returns undefined if storing the blob in full is better.
 */
export async function extendDeltaChain(
  line: DeltaChain,
  digest: Uint8Array,
  bytes: Uint8Array,
): Promise<DeltaChain | undefined> {
  const place = (line.at(-1)?.place ?? 0) + 1
  const baseIndex = line.findIndex(blob => blob.place === (place & (place - 1)))
  const base = line[baseIndex]
  if (base === undefined || place >= CHAIN_BLOBS_MAX) return undefined
  const difference = deltaOf(base.bytes, bytes)
  if (difference === undefined) return undefined
  const encoded = encodeCanonical([place, ...difference])
  const packed = await pack(encoded)
  if (packed.length >= bytes.length / 2) return undefined
  return [...line.slice(0, baseIndex + 1), lazyBlob(base, encoded, { digest, place, packed })]
}

/** Retains only the delta, so that a cached chain needs little more memory than its first blob. */
function lazyBlob(base: ChainBlob, encoded: Uint8Array, stored: Omit<ChainBlob, 'bytes'>): ChainBlob {
  return {
    ...stored,
    deltaBytes: encoded.length,
    get bytes() {
      return applyDelta(base.bytes, (decodeCanonical(encoded) as Delta).slice(1))
    },
  }
}

/** Selects a row and all its bases, oldest first. The recursion ends because a base is older than its deltas. */
const CHAIN_SQL = `
  WITH RECURSIVE line (key, base, digest, bytes) AS (
    SELECT key, base, digest, bytes FROM blob WHERE key = ?
    UNION ALL SELECT blob.key, blob.base, blob.digest, blob.bytes
    FROM line JOIN blob ON blob.key = line.base AND blob.key < line.key
  ) SELECT * FROM line ORDER BY key`

/**
 * Reconstructs a blob from its row and returns its chain, with the blob last. Does not verify digests. `held` caches
 * chains by key, and receives this one.
 */
export async function readDeltaChain(
  connection: Connection,
  row: SqlRow,
  held: Map<number, DeltaChain> = new Map(),
): Promise<DeltaChain> {
  // A journal in the first format has no such column and stores all blobs raw.
  const base = Number(row['base'] ?? 0)
  let line = held.get(base) ?? []
  const bases = base === 0 || line.length > 0 ? [] : await (await connection.cached(CHAIN_SQL)).all([base])
  for (const next of [...bases, row]) {
    const key = numberIn(next, 'key')
    line = [...line, await nextInChain(line, key, next)]
    held.set(key, line)
  }
  return line
}

async function nextInChain(line: DeltaChain, key: number, row: SqlRow): Promise<ChainBlob> {
  const [digest, stored, base] = [bytesIn(row, 'digest'), bytesIn(row, 'bytes'), row['base'] ?? null]
  if (base === null) return { digest, place: 0, bytes: stored, packed: undefined }
  const bytes = await unpacked(key, stored)
  return { digest, ...(base === 0 ? { place: 0, bytes } : fromDelta(line, key, bytes)), packed: stored }
}

async function unpacked(key: number, stored: Uint8Array): Promise<Uint8Array> {
  try {
    return await unpack(stored, BLOB_BYTES_MAX)
  } catch (cause) {
    throw damaged(key, cause)
  }
}

function fromDelta(line: DeltaChain, key: number, encoded: Uint8Array): Pick<ChainBlob, 'place' | 'bytes'> {
  try {
    const [place, ...difference] = decodeCanonical(encoded) as readonly CborValue[]
    const bytes = applyDelta(line.at(-1)?.bytes ?? new Uint8Array(), difference as Delta)
    return { place: Number(place), bytes }
  } catch (cause) {
    throw damaged(key, cause)
  }
}

function damaged(key: number, cause?: unknown): KonorError {
  return damagedJournal(`cannot reconstruct blob row ${key}`, { key }, cause)
}

const deflate = promisify(deflateRaw)
const inflate = promisify(inflateRaw)

/** Smaller inputs are processed synchronously, which is faster than a round trip through the thread pool. */
const SYNC_BYTES_MAX = 4_096

/** Compressing this few bytes saves about twenty, and takes longer than all their other processing. */
const UNCOMPRESSED_BYTES_MAX = 128

/** Compresses bytes for storage, as raw DEFLATE. */
export async function pack(bytes: Uint8Array): Promise<Uint8Array> {
  if (bytes.length <= UNCOMPRESSED_BYTES_MAX) return uncompressedBlock(bytes)
  // Copy, as in `unpack`. The small window saves zlib from clearing most of its memory first.
  if (bytes.length > SYNC_BYTES_MAX) return new Uint8Array(await deflate(bytes))
  return new Uint8Array(deflateRawSync(bytes, { windowBits: 13, memLevel: 5, chunkSize: 2_048 }))
}

const BLOCK_HEAD_BYTES = 5

/** Returns the header of a final uncompressed block (RFC 1951, 3.2.4), for a length below 256. */
function blockHead(length: number): number[] {
  return [1, length, 0, 0xff - length, 0xff]
}

function uncompressedBlock(bytes: Uint8Array): Uint8Array {
  const block = new Uint8Array(BLOCK_HEAD_BYTES + bytes.length)
  block.set(blockHead(bytes.length))
  block.set(bytes, BLOCK_HEAD_BYTES)
  return block
}

/** Reverses `pack`. Rejects if the bytes are damaged or expand beyond `bytesMax`. */
export async function unpack(packed: Uint8Array, bytesMax: number): Promise<Uint8Array> {
  const block = packed.subarray(BLOCK_HEAD_BYTES)
  const isUncompressed =
    block.length <= Math.min(UNCOMPRESSED_BYTES_MAX, bytesMax) &&
    blockHead(block.length).every((byte, at) => packed[at] === byte)
  if (isUncompressed) return new Uint8Array(block)
  const options = { maxOutputLength: Math.max(1, bytesMax) }
  const bytes =
    packed.length <= SYNC_BYTES_MAX ? inflateRawSync(packed, options) : await inflate(packed, options)
  // Copy, because zlib returns a view of a larger buffer, which a small blob would keep in memory.
  return new Uint8Array(bytes)
}
