import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import { decodeCanonical } from '../../actors/vocabulary/canonical/decode-cbor.ts'
import { type Digest, isDigest } from '../../actors/vocabulary/canonical/digest.ts'
import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import { APPEND_RECORDS_MAX, CHECKPOINTS_KEPT_MAX, type Journal } from './journal.ts'

/** So many of the newest records are never archived or dropped: an ambiguous append is looked up among them. */
export const LIVE_RECORDS_MIN = APPEND_RECORDS_MAX

/** Waited for after each piece of work. It may throw to end the work there: the next run goes on. */
export type Between = () => Promise<void>

export interface Swept {
  readonly removed: number
  /** As they were stored. */
  readonly removedBytes: number
}

/**
 * How one kind of journal drops old history. What is dropped is decided in this file, for all kinds. Appends and
 * reads go on meanwhile, and every step may be cut short by a crash and repeated.
 */
export interface History {
  readonly journal: Journal
  /** The sequences of the checkpoints above the anchor, rising. */
  checkpointSeqs(): Promise<readonly number[]>
  /**
   * Makes the checkpoint at `cutSeq` the anchor and drops the records up to it. Without `cutSeq` it only finishes an
   * earlier cut. Answers the anchor, which is 0 while nothing was dropped.
   */
  compact(
    cutSeq: number | undefined,
    between: Between,
  ): Promise<{ readonly anchorSeq: number; readonly archivedRecords: number }>
  /** Removes blobs that are not in `liveDigests` and that no record after the anchor has named. */
  collectBlobs(liveDigests: ReadonlySet<Digest>, anchorSeq: number, between: Between): Promise<Swept>
}

/**
 * Where history is cut so that `keepMs` of journal time and `LIVE_RECORDS_MIN` records stay: at the newest checkpoint
 * that is older than both. Undefined when there is none above the anchor.
 */
export async function cutSeqFor(history: History, keepMs: number): Promise<number | undefined> {
  const { journal } = history
  const head = await journal.head()
  let found: number | undefined
  for (const seq of await history.checkpointSeqs()) {
    if (seq > head.seq - LIVE_RECORDS_MIN) return found
    for await (const record of journal.read(seq, seq)) if (record.timeMs > head.timeMs - keepMs) return found
    found = seq
  }
  return found
}

/** Removes the blobs that only dropped history names. */
export async function sweepBlobs(history: History, anchorSeq: number, between: Between): Promise<Swept> {
  return await history.collectBlobs(await namedAt(history.journal, anchorSeq), anchorSeq, between)
}

/**
 * Every digest in the state at the anchor. Whatever a kept record or a later state names was in that state, or was
 * stored anew with a kept record.
 */
async function namedAt(journal: Journal, anchorSeq: number): Promise<ReadonlySet<Digest>> {
  const digests = new Set<Digest>()
  const look = (value: CborValue): void => {
    if (typeof value === 'string') {
      if (isDigest(value)) digests.add(value)
    } else if (typeof value === 'object' && value !== null && !(value instanceof Uint8Array))
      for (const [key, inner] of Object.entries(value)) {
        look(key)
        look(inner)
      }
  }
  const checkpoint = await journal.getCheckpoint(anchorSeq)
  // Any other state would let blobs go that are still needed.
  if (checkpoint?.seq !== anchorSeq) throw anchorGone(anchorSeq)
  look(decodeCanonical(checkpoint.state))
  return digests
}

/**
 * Which checkpoints are let go, of all there are, newest first. Beyond `CHECKPOINTS_KEPT_MAX` one is kept only
 * where the gap would be large without it, for its age in records. So there are some dozens at most, and
 * history can be read from near any record, and cut near any age.
 */
export function outdated(seqs: readonly number[], anchorSeq: number): number[] {
  const headSeq = seqs[0] ?? 0
  const gone: number[] = []
  let olderSeq = anchorSeq
  for (let index = seqs.length - 1; index >= CHECKPOINTS_KEPT_MAX; index--) {
    const [seq, newerSeq] = [seqs[index] ?? 0, seqs[index - 1] ?? 0]
    if (seq > anchorSeq && newerSeq - olderSeq <= (headSeq - newerSeq) / 4) gone.push(seq)
    else olderSeq = seq
  }
  return gone
}

/** What a reader is told that asks for a record at or below the anchor. */
export function compacted(anchorSeq: number, details: Readonly<Record<string, number>> = {}): KonorError {
  const message = `the journal retains only records after sequence ${anchorSeq}`
  return new KonorError('KONOR_JOURNAL_COMPACTED', message, { details: { anchorSeq, ...details } })
}

/** Once history was dropped, a reader without a checkpoint cannot begin from the start instead. */
export function anchorGone(anchorSeq: number): KonorError {
  const message = `the journal is damaged: the checkpoint at its anchor ${anchorSeq} is missing. Restore a backup`
  return new KonorError('KONOR_JOURNAL_CORRUPT', message, { details: { anchorSeq } })
}
