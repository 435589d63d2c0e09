import type { JournalRecord } from '../journal.ts'
import { type ChainEnd, GENESIS } from '../record-hash.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { decodeCanonical } from '../../../actors/domain/canonical/decode-cbor.ts'
import type { LogMessage } from './log-service.ts'
import { PART_PREFIX } from './stream-blobs.ts'
import { damagedMessage, decodeMessage, recordsOf, type StreamMessage } from './stream-message.ts'
import type { StreamValues } from './stream-values.ts'

/** How far a reader has verified the log: the last message, and the end of the chain at that message. */
export interface StreamEnd {
  /** 0 before the first message. */
  readonly messageSeq: number
  readonly chain: ChainEnd
  readonly isCopying: boolean
  /** A copy into this log has finished, and no central has written since. */
  readonly isFreshCopy: boolean
}

export const STREAM_START: StreamEnd = { messageSeq: 0, chain: GENESIS, isCopying: false, isFreshCopy: false }

/** Returns the end of the log after a message with these records is stored. */
export function endAfter(
  before: StreamEnd | undefined,
  next: Omit<StreamEnd, 'isFreshCopy'>,
  records: readonly JournalRecord[],
): StreamEnd {
  const wasCopy = before !== undefined && (before.isCopying || before.isFreshCopy)
  return { ...next, isFreshCopy: wasCopy && !next.isCopying && records.length === 0 }
}

export interface VerifiedMessage {
  readonly end: StreamEnd
  readonly records: readonly JournalRecord[]
}

/**
 * Verifies the message after `end`: it must continue that chain, and all of its links must hold. Without `end`, the
 * reader starts here and trusts the message's `base`. Throws `KONOR_JOURNAL_CORRUPT` if the log was truncated and
 * rewritten, or has diverged.
 */
export async function verifyMessage(
  end: StreamEnd | undefined,
  raw: LogMessage,
  values: StreamValues,
): Promise<VerifiedMessage> {
  const message = decodeMessage(raw)
  const { seq, messageId, base, isCopying } = message
  if (end !== undefined && seq !== end.messageSeq + 1)
    throw damagedMessage(end.messageSeq + 1, `found message ${seq} instead`)
  // The copy of a journal with dropped history starts at its anchor.
  const beginsCopy = isCopying && end?.chain.seq === 0
  if (end !== undefined && !beginsCopy && (base.hash !== end.chain.hash || base.seq !== end.chain.seq))
    throw damagedMessage(
      seq,
      `it does not follow the previously read record ${end.chain.seq}: the stream was truncated or has diverged`,
    )
  const records = recordsOf(message, await rowsIn(message, values))
  const last = records.at(-1)
  // Ambiguous appends are resolved by the message ID.
  if (last !== undefined && last.hash !== messageId)
    throw damagedMessage(seq, 'its id does not match its records')
  // A restored history continues in a timeline that has no record yet.
  const before = end === undefined || base.timeline > end.chain.timeline ? base : end.chain
  return { end: endAfter(end, { messageSeq: seq, chain: last ?? before, isCopying }, records), records }
}

async function rowsIn({ body }: StreamMessage, values: StreamValues): Promise<CborValue> {
  if (body.kind === 'rows') return body.rows
  return decodeCanonical(await values.loadTree(PART_PREFIX, body.ref))
}
