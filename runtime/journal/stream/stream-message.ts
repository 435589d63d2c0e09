import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { decodeCanonical } from '../../../actors/domain/canonical/decode-cbor.ts'
import { isDigest } from '../../../actors/domain/canonical/digest.ts'
import { encodeCanonical } from '../../../actors/domain/canonical/encode-canonical.ts'
import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { corruptStream } from './corrupt-stream.ts'
import type { JournalRecord } from '../journal.ts'
import { type ChainEnd, linkProblem } from '../record-hash.ts'
import { arrayOf, recordInRow } from '../record-rows.ts'
import type { LogMessage } from './log-service.ts'
import type { TreeRef } from './stream-values.ts'

/**
 * Format 2 has the fields of format 1. It stops earlier versions, which would report blobs in delta chains as damaged.
 */
const FORMAT = 2
/** Followers write barriers too, and an upgraded follower must not stop a leader of an earlier version. */
const BARRIER_FORMAT = 1
/** Maximum nesting of part lists, far more than the largest append needs. */
const TREE_DEPTH_MAX = 4

/**
 * One log message: either all records of one append, or a barrier, which has no records and only takes a position.
 * `base` is the chain end that its writer built on. It lets a reader start at this message, and lets a reader that
 * came from earlier messages detect a mismatch immediately.
 */
export interface StreamMessage extends MessageMarks {
  /** The log service's sequence number, not a record's. */
  readonly seq: number
  readonly messageId: string
  readonly base: ChainEnd
  /** Number of records, numbered from `base.seq + 1`. */
  readonly count: number
  /** The record rows, or a reference to the value that holds them if they are too large for a message. */
  readonly body: MessageBody
}

/** Message metadata. Earlier versions neither write nor read these fields. */
export interface MessageMarks {
  /** The values stored by this and all later appends have higher revisions. 0 guarantees nothing. */
  readonly valuesAfter: number
  /** A copy into this log is unfinished. */
  readonly isCopying: boolean
}

export type MessageBody =
  | { readonly kind: 'rows'; readonly rows: CborValue }
  | { readonly kind: 'value'; readonly ref: TreeRef }

/** Returns the sequence number of the last record up to and including this message. */
export function lastSeqOf({ base, count }: StreamMessage): number {
  return base.seq + count
}

export function encodeMessage(
  base: ChainEnd,
  count: number,
  body: MessageBody,
  { valuesAfter, isCopying }: MessageMarks,
): Uint8Array {
  const { seq, hash, timeline, epoch, timeMs } = base
  const content: CborValue = body.kind === 'rows' ? body.rows : [body.ref.digest, body.ref.depth]
  return encodeCanonical([
    count === 0 ? BARRIER_FORMAT : FORMAT,
    [seq, hash, timeline, epoch, timeMs],
    count,
    body.kind,
    content,
    valuesAfter,
    isCopying,
  ])
}

/**
 * Throws `KONOR_JOURNAL_CORRUPT` for a foreign message, and `KONOR_JOURNAL_NEWER_FORMAT` for one from a later version.
 */
export function decodeMessage({ seq, messageId, bytes }: LogMessage): StreamMessage {
  let value: CborValue
  try {
    value = decodeCanonical(bytes)
  } catch (cause) {
    throw damagedMessage(seq, 'it cannot be decoded', cause)
  }
  const [format, end, count, kind, content, valuesAfter, isCopying] = arrayOf(value)
  if (typeof format === 'number' && format > FORMAT)
    throw new KonorError(
      'KONOR_JOURNAL_NEWER_FORMAT',
      `message ${seq} of the journal stream has the unsupported format ${format}`,
    )
  const base = baseOf(arrayOf(end))
  const body = bodyOf(kind, content)
  if ((format !== 1 && format !== FORMAT) || base === undefined || body === undefined || !isCount(count))
    throw damagedMessage(seq, 'it does not belong to this journal')
  if (body.kind === 'rows' && arrayOf(body.rows).length !== count)
    throw damagedMessage(seq, `it does not contain the ${count} records that it declares`)
  const marks = { valuesAfter: isCount(valuesAfter) ? valuesAfter : 0, isCopying: isCopying === true }
  return { seq, messageId, base, count, body, ...marks }
}

/** Converts the rows that follow `base` to records. Throws `KONOR_JOURNAL_CORRUPT` if a link is broken. */
export function recordsOf({ seq: messageSeq, base, count }: StreamMessage, rows: CborValue): JournalRecord[] {
  const records: JournalRecord[] = []
  let end = base
  for (const row of arrayOf(rows)) {
    const record = recordInRow(row, end)
    const problem = record === undefined ? 'it is malformed' : linkProblem(end, record)
    if (record === undefined || problem !== undefined)
      throw damagedMessage(messageSeq, `record ${end.seq + 1}: ${problem ?? 'it is malformed'}`)
    records.push(record)
    end = record
  }
  if (records.length !== count)
    throw damagedMessage(messageSeq, `it contains ${records.length} records, not ${count}`)
  return records
}

export function damagedMessage(seq: number, problem: string, cause?: unknown): KonorError {
  return corruptStream(`message ${seq} of the journal stream is damaged: ${problem}`, { message: seq }, cause)
}

function baseOf([seq, hash, timeline, epoch, timeMs]: readonly CborValue[]): ChainEnd | undefined {
  if (typeof hash !== 'string' || !isDigest(hash) || !isCount(seq)) return undefined
  if (typeof timeline !== 'number' || typeof epoch !== 'number' || typeof timeMs !== 'number')
    return undefined
  return { seq, hash, timeline, epoch, timeMs }
}

function bodyOf(kind: CborValue | undefined, content: CborValue | undefined): MessageBody | undefined {
  if (kind === 'rows' && Array.isArray(content)) return { kind, rows: content as CborValue }
  const [digest, depth] = arrayOf(content)
  if (kind !== 'value' || typeof digest !== 'string' || !isDigest(digest)) return undefined
  return isCount(depth) && depth <= TREE_DEPTH_MAX ? { kind, ref: { digest, depth } } : undefined
}

function isCount(value: CborValue | undefined): value is number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= 0
}

const HEARTBEAT_FORMAT = 1

export interface LeaderHeartbeat {
  readonly epoch: number
  /** Set in the final heartbeat of a leader that steps down: the last record that it appends. */
  readonly lastSeq?: number
}

/** Encodes a leader heartbeat. Older versions ignore `lastSeq` and wait for the usual timeout after the final one. */
export function encodeHeartbeat({ epoch, lastSeq }: LeaderHeartbeat): Uint8Array {
  return encodeCanonical(
    lastSeq === undefined ? [HEARTBEAT_FORMAT, epoch] : [HEARTBEAT_FORMAT, epoch, lastSeq],
  )
}

/** Decodes a heartbeat. Returns undefined for any other broadcast. */
export function decodeHeartbeat(bytes: Uint8Array): LeaderHeartbeat | undefined {
  try {
    const value = decodeCanonical(bytes)
    const [format, epoch, lastSeq] = arrayOf(value)
    if (format !== HEARTBEAT_FORMAT || typeof epoch !== 'number') return undefined
    return typeof lastSeq === 'number' ? { epoch, lastSeq } : { epoch }
  } catch (thrown) {
    if (isKonorError(thrown)) return undefined
    throw thrown
  }
}
