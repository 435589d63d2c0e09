import type { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Journal, JournalRecord } from './journal.ts'

/**
 * A journal on a log that several centrals share. The leader appends and the followers fold its records. A follower
 * claims the next epoch when heartbeats stop. Only the log decides leadership: it fences a deposed leader's appends
 * with `KONOR_JOURNAL_CONFLICT`. Heartbeats only indicate when a claim is worth trying.
 */
export interface SharedJournal extends Journal {
  /**
   * Delivers every record from `fromSeq` exactly once, in order and verified, until the returned function is called.
   * Also delivers leader heartbeats, including this central's own. A central that receives neither is partitioned from
   * the log.
   */
  follow(fromSeq: number, follower: JournalFollower): () => void
  /**
   * Sends followers a heartbeat for the leader of `epoch`. Heartbeats are not stored, may be lost and prove nothing.
   * `lastSeq` marks the final heartbeat: the leader appends nothing after that record, so others can claim
   * immediately.
   */
  sendHeartbeat(epoch: number, lastSeq?: number): Promise<void>
}

export interface JournalFollower {
  onRecord(record: JournalRecord): void
  onHeartbeat(epoch: number, lastSeq?: number): void
  /**
   * Called when the chain is broken (`KONOR_JOURNAL_CORRUPT`), the next record was dropped (`…_COMPACTED`), or the log
   * can no longer be followed. No further calls follow.
   */
  onBroken(error: KonorError): void
}
