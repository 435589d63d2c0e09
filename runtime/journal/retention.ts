import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { decodeVerified } from '../lib/decode-verified.ts'
import { type Digest, isDigest } from '../../actors/domain/canonical/digest.ts'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { damagedJournal } from './journal-errors.ts'
import { APPEND_RECORDS_MAX, CHECKPOINTS_KEPT_MAX, type Journal } from './journal.ts'

/** Number of newest records that are never archived or dropped, so that an ambiguous append can be looked up. */
export const LIVE_RECORDS_MIN = APPEND_RECORDS_MAX

/** Awaited after each unit of work. It may throw to abort the work, which the next run resumes. */
export type YieldPoint = () => Promise<void>

export interface SweepResult {
  readonly removed: number
  /** Stored size. */
  readonly removedBytes: number
}

/**
 * How a journal adapter drops old history. This file decides what to drop for all adapters. Appends and reads continue
 * meanwhile, and every step is safe to repeat after a crash.
 */
export interface History {
  readonly journal: Journal
  /** Returns the sequence numbers of the checkpoints above the anchor, in ascending order. */
  checkpointSeqs(): Promise<readonly number[]>
  /**
   * Makes the checkpoint at `cutSeq` the anchor and drops the records up to it. Without `cutSeq`, only completes an
   * earlier truncation. Returns the anchor, which is 0 if nothing was ever dropped.
   */
  compact(
    cutSeq: number | undefined,
    between: YieldPoint,
  ): Promise<{ readonly anchorSeq: number; readonly archivedRecords: number }>
  /** Removes blobs that are not in `liveDigests` and that no record after the anchor references. */
  collectBlobs(liveDigests: ReadonlySet<Digest>, anchorSeq: number, between: YieldPoint): Promise<SweepResult>
}

/**
 * Returns the truncation point: the newest checkpoint that leaves `keepMs` of journal time and `LIVE_RECORDS_MIN`
 * records. Returns undefined if there is none above the anchor.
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

/** Removes the blobs that only dropped history references. */
export async function sweepBlobs(
  history: History,
  anchorSeq: number,
  between: YieldPoint,
): Promise<SweepResult> {
  return await history.collectBlobs(await digestsReferencedAt(history.journal, anchorSeq), anchorSeq, between)
}

/**
 * Returns every digest in the state at the anchor. Any blob that a retained record or later state references is either
 * in that state or was stored again with a retained record.
 */
async function digestsReferencedAt(journal: Journal, anchorSeq: number): Promise<ReadonlySet<Digest>> {
  const digests = new Set<Digest>()
  const visit = (value: CborValue): void => {
    if (typeof value === 'string') {
      if (isDigest(value)) digests.add(value)
    } else if (typeof value === 'object' && value !== null && !(value instanceof Uint8Array))
      for (const [key, inner] of Object.entries(value)) {
        visit(key)
        visit(inner)
      }
  }
  const checkpoint = await journal.getCheckpoint(anchorSeq)
  // Any other state would release blobs that are still needed.
  if (checkpoint?.seq !== anchorSeq) throw anchorMissing(anchorSeq)
  visit(decodeVerified(checkpoint.state))
  return digests
}

/**
 * Selects the checkpoints to delete from `seqs`, which is sorted newest first. Beyond `CHECKPOINTS_KEPT_MAX`, a
 * checkpoint is retained only if deleting it would leave a large gap relative to its age in records. This leaves a few
 * dozen at most, while history can still be read from near any record and truncated near any age.
 */
export function checkpointsToDelete(seqs: readonly number[], anchorSeq: number): number[] {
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

/** Creates the error for a read at or below the anchor. */
export function compacted(anchorSeq: number, details: Readonly<Record<string, number>> = {}): KonorError {
  const message = `the journal retains only records after sequence ${anchorSeq}`
  return new KonorError('KONOR_JOURNAL_COMPACTED', message, { details: { anchorSeq, ...details } })
}

/** After history was dropped, a reader cannot fall back to replaying from the first record. */
export function anchorMissing(anchorSeq: number): KonorError {
  return damagedJournal(`the checkpoint at its anchor ${anchorSeq} is missing. Restore a backup`, {
    anchorSeq,
  })
}
