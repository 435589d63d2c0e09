import type { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import type { Journal, JournalRecord } from './journal.ts'

/**
 * A journal on a log that several centrals share. One of them leads and appends; the others fold what it appended, and
 * one of these claims the next epoch when the leader falls silent. The log alone decides which one leads: it
 * refuses what a deposed leader appends (`KONOR_JOURNAL_CONFLICT`). Beats and silence only say when a claim is worth
 * trying.
 */
export interface SharedJournal extends Journal {
  /**
   * Tells every record from `fromSeq` on, in order, gapless and verified, each once, until the returned function is
   * called; and the beats of leaders, as they come, one's own as well: a central that hears neither is cut off from
   * the log.
   */
  follow(fromSeq: number, follower: JournalFollower): () => void
  /**
   * Tells followers that the leader of `epoch` lives. Nothing is kept; it may be lost, and proves nothing. With
   * `lastSeq` it is the last beat: that leader appends nothing after this record, and others need not wait to claim.
   */
  beat(epoch: number, lastSeq?: number): Promise<void>
}

export interface JournalFollower {
  onRecord(record: JournalRecord): void
  onBeat(epoch: number, lastSeq?: number): void
  /**
   * The chain does not hold (`KONOR_JOURNAL_CORRUPT`), the next record went with old history (`…_COMPACTED`), or the
   * log cannot be followed any more; nothing comes after.
   */
  onBroken(error: KonorError): void
}
