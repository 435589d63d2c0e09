import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { pack, unpack } from '../delta/pack.ts'
import { applyEncodedDelta, nextDelta, chainPositionOf } from '../delta/skip-delta.ts'
import { damagedJournal } from '../journal-errors.ts'
import { BLOB_BYTES_MAX } from '../journal.ts'
import { bytesIn, type Connection, numberIn, type SqlRow } from './connection.ts'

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
 * Returns undefined if storing the blob in full is better.
 */
export async function extendDeltaChain(
  line: DeltaChain,
  digest: Uint8Array,
  bytes: Uint8Array,
  copiedPlace?: number,
): Promise<DeltaChain | undefined> {
  const delta = await nextDelta(line, bytes, copiedPlace)
  if (delta === undefined) return undefined
  const { base, place, encoded, packed } = delta
  return [...line.slice(0, line.indexOf(base) + 1), lazyBlob(base, encoded, { digest, place, packed })]
}

/** Retains only the delta, so that a cached chain needs little more memory than its first blob. */
function lazyBlob(base: ChainBlob, encoded: Uint8Array, stored: Omit<ChainBlob, 'bytes'>): ChainBlob {
  return {
    ...stored,
    deltaBytes: encoded.length,
    get bytes() {
      return applyEncodedDelta(base.bytes, encoded)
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
    return {
      place: chainPositionOf(encoded),
      bytes: applyEncodedDelta(line.at(-1)?.bytes ?? new Uint8Array(), encoded),
    }
  } catch (cause) {
    throw damaged(key, cause)
  }
}

function damaged(key: number, cause?: unknown): KonorError {
  return damagedJournal(`cannot reconstruct blob row ${key}`, { key }, cause)
}
