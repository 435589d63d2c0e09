import type { JournalRecord } from '../journal.ts'
import { type ChainEnd, GENESIS } from '../record-hash.ts'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import { decodeCanonical } from '../../../actors/vocabulary/canonical/decode-cbor.ts'
import type { LogMessage } from './log-service.ts'
import { PART_PREFIX } from './stream-blobs.ts'
import { damagedMessage, decodeMessage, recordsOf, type StreamMessage } from './stream-message.ts'
import type { StreamValues } from './stream-values.ts'

/** How far somebody has verified the log: the last message, and the end of the chain there. */
export interface StreamEnd {
  /** 0 before the first message. */
  readonly messageSeq: number
  readonly chain: ChainEnd
  readonly isCopying: boolean
  /** A copy into this log has ended, and no central has written since. */
  readonly isFreshCopy: boolean
}

export const STREAM_BEGIN: StreamEnd = { messageSeq: 0, chain: GENESIS, isCopying: false, isFreshCopy: false }

/** The end once a message with these records is stored. */
export function endAfter(
  before: StreamEnd | undefined,
  next: Omit<StreamEnd, 'isFreshCopy'>,
  records: readonly JournalRecord[],
): StreamEnd {
  const wasCopy = before !== undefined && (before.isCopying || before.isFreshCopy)
  return { ...next, isFreshCopy: wasCopy && !next.isCopying && records.length === 0 }
}

export interface TakenMessage {
  readonly end: StreamEnd
  readonly records: readonly JournalRecord[]
}

/**
 * The next message after `end`, verified: it builds on the chain that ends there, and every link in it holds.
 * Without an `end` the reader begins here, and believes only what the message says of the chain before it.
 * `KONOR_JOURNAL_CORRUPT` otherwise: the log was cut and written anew, or has split.
 */
export async function takeMessage(
  end: StreamEnd | undefined,
  raw: LogMessage,
  values: StreamValues,
): Promise<TakenMessage> {
  const message = decodeMessage(raw)
  const { seq, messageId, base, isCopying } = message
  if (end !== undefined && seq !== end.messageSeq + 1)
    throw damagedMessage(end.messageSeq + 1, `found message ${seq} instead`)
  // The copy of a journal whose old history was dropped begins at its anchor.
  const beginsCopy = isCopying && end?.chain.seq === 0
  if (end !== undefined && !beginsCopy && (base.hash !== end.chain.hash || base.seq !== end.chain.seq))
    throw damagedMessage(
      seq,
      `it does not follow the previously read record ${end.chain.seq}: the stream was truncated or has diverged`,
    )
  const records = recordsOf(message, await rowsIn(message, values))
  const last = records.at(-1)
  // Appends are settled by it.
  if (last !== undefined && last.hash !== messageId)
    throw damagedMessage(seq, 'its id does not match its records')
  // A restored history goes on in a timeline that no record is of yet.
  const before = end === undefined || base.timeline > end.chain.timeline ? base : end.chain
  return { end: endAfter(end, { messageSeq: seq, chain: last ?? before, isCopying }, records), records }
}

async function rowsIn({ body }: StreamMessage, values: StreamValues): Promise<CborValue> {
  if (body.kind === 'rows') return body.rows
  return decodeCanonical(await values.loadTree(PART_PREFIX, body.ref))
}
