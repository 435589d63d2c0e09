import { open, readFile, rename, mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { gunzip, gzip } from 'node:zlib'
import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { decodeCanonical } from '../../actors/domain/canonical/decode-cbor.ts'
import { type Digest, digestOfBytes, isDigest } from '../../actors/domain/canonical/digest.ts'
import { encodeCanonical } from '../../actors/domain/canonical/encode-canonical.ts'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { closeAfter } from '../lib/io/close-after.ts'
import { damagedJournal } from './journal-errors.ts'
import type { JournalRecord } from './journal.ts'
import { arrayOf, recordInRow, rowsOf } from './record-rows.ts'
import { syncDirectory } from './sync-directory.ts'

/** A segment is full when it reaches either limit, in records or in bytes. */
export const SEGMENT_RECORDS_MAX = 4_096
export const SEGMENT_BYTES_MAX = 16 * 1024 * 1024
/** Maximum decompressed size: a full segment, one more record of maximum size, and framing. */
const UNPACKED_BYTES_MAX = 64 * 1024 * 1024
const SEGMENT_FORMAT = 1

const pack = promisify(gzip)
const unpack = promisify(gunzip)

/** An archive file that replaces the rows of records `fromSeq` to `toSeq`. */
export interface Segment {
  readonly fromSeq: number
  readonly toSeq: number
  /** The hash of record `toSeq`, which is the next record's `prevHash`. */
  readonly lastHash: Digest
  /** Digest of the compressed file. */
  readonly digest: Digest
  readonly sizeBytes: number
}

/** Returns `FROM-TO.cbor.gz`. */
export function segmentFileName({ fromSeq, toSeq }: Pick<Segment, 'fromSeq' | 'toSeq'>): string {
  return `${fromSeq}-${toSeq}.cbor.gz`
}

/**
 * Atomically writes consecutive records as one archive file (write a temporary file, sync, rename, sync the
 * directory), then reads it back to verify it. Idempotent.
 */
export async function writeSegment(directory: string, records: readonly JournalRecord[]): Promise<Segment> {
  const [first, last] = [records[0], records.at(-1)]
  if (first === undefined || last === undefined)
    throw new RangeError('a segment must contain at least one record')
  const bytes = await encodeSegment(records)
  const segment: Segment = {
    fromSeq: first.seq,
    toSeq: last.seq,
    lastHash: last.hash,
    digest: digestOfBytes(bytes),
    sizeBytes: bytes.length,
  }
  await mkdir(directory, { recursive: true, mode: 0o700 })
  await writeSegmentBytes(directory, segment, bytes)
  await decodeSegment(segment, await readSegmentFile(directory, segment))
  return segment
}

/** Durably writes a segment's bytes under its file name. */
export async function writeSegmentBytes(
  directory: string,
  segment: Segment,
  bytes: Uint8Array,
): Promise<void> {
  const file = join(directory, segmentFileName(segment))
  const temporary = `${file}.partial`
  await closeAfter(await open(temporary, 'w', 0o600), async handle => {
    await handle.writeFile(bytes)
    await handle.sync()
  })
  await rename(temporary, file)
  await syncDirectory(directory)
}

export async function readSegmentFile(directory: string, segment: Segment): Promise<Uint8Array> {
  try {
    return await readFile(join(directory, segmentFileName(segment)))
  } catch (cause) {
    throw damaged(segment, 'cannot read the archive file', cause)
  }
}

/** Decodes the records of an archive file. Throws `KONOR_JOURNAL_CORRUPT` if the bytes differ from those written. */
export async function decodeSegment(segment: Segment, bytes: Uint8Array): Promise<JournalRecord[]> {
  if (digestOfBytes(bytes) !== segment.digest)
    throw damaged(segment, 'the archive file does not match its digest')
  let value: CborValue
  try {
    const unpacked = await unpack(bytes, { maxOutputLength: UNPACKED_BYTES_MAX })
    // Use a plain `Uint8Array`. Slices of a Buffer would share and retain its whole memory.
    value = decodeCanonical(new Uint8Array(unpacked.buffer, unpacked.byteOffset, unpacked.length))
  } catch (cause) {
    throw damaged(segment, 'cannot decompress the archive file', cause)
  }
  const records = recordsIn(value, segment.fromSeq)
  const last = records?.at(-1)
  if (records === undefined || last?.seq !== segment.toSeq || last.hash !== segment.lastHash) {
    throw damaged(segment, 'the archive file has unexpected content')
  }
  return records
}

async function encodeSegment(records: readonly JournalRecord[]): Promise<Uint8Array> {
  return pack(encodeCanonical([SEGMENT_FORMAT, records[0]?.prevHash ?? '', rowsOf(records)]))
}

function recordsIn(value: CborValue, fromSeq: number): JournalRecord[] | undefined {
  const [format, firstPrevHash, rows] = arrayOf(value)
  if (format !== SEGMENT_FORMAT || typeof firstPrevHash !== 'string' || !isDigest(firstPrevHash))
    return undefined
  const records: JournalRecord[] = []
  for (const row of arrayOf(rows)) {
    const record = recordInRow(row, records.at(-1) ?? { seq: fromSeq - 1, hash: firstPrevHash })
    if (record === undefined) return undefined
    records.push(record)
  }
  return records
}

function damaged({ fromSeq, toSeq }: Segment, what: string, cause?: unknown): KonorError {
  return damagedJournal(
    `archived records ${fromSeq} to ${toSeq}: ${what}. Restore a backup`,
    { seq: fromSeq, toSeq },
    cause,
  )
}
