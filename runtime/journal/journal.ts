import type { Digest } from '../../actors/domain/canonical/digest.ts'

/**
 * A stored journal record. `payload` is the canonical CBOR of a batch of inputs. `outputs` is the canonical CBOR of
 * the public events that the fold produced, stored so that streams resume exactly and replay can be checked per
 * record. `hash` is the SHA-256 of the canonical CBOR of [prevHash, seq, timeline, epoch, timeMs, wallMs, id,
 * H(payload), H(outputs)]. This hash chain exposes tampering, loss and reordering.
 */
export interface JournalRecord extends RecordDraft {
  readonly seq: number
  readonly prevHash: Digest
  readonly hash: Digest
}

/** A record as a writer proposes it. The journal assigns `seq` and the hashes. */
export interface RecordDraft {
  /** Unique per record. A writer resolves an ambiguous append by looking up this ID. */
  readonly id: string
  readonly timeline: number
  readonly epoch: number
  /** Journal time in milliseconds. It never decreases along the chain. */
  readonly timeMs: number
  /** The leader's wall clock at the time of writing, for display and calendar windows. */
  readonly wallMs: number
  readonly payload: Uint8Array
  readonly outputs: Uint8Array
}

/** A blob that must be durable no later than the records that reference it. */
export interface Blob {
  readonly digest: Digest
  readonly bytes: Uint8Array
  /** A similar blob, such as the previous version. An adapter may store only the delta. */
  readonly like?: Digest
  /** For a copy: the blob's place in the source's delta chain, where `like` is its base. */
  readonly place?: number
}

export interface AppendRequest {
  /**
   * The expected last sequence number, or 0 for an empty journal (compare-and-swap). A mismatch rejects the whole
   * append.
   */
  readonly expectedSeq: number
  readonly records: readonly RecordDraft[]
  /**
   * Every blob that these records newly reference, even if it is already stored. Its mark advances to these records,
   * so that garbage collection at an earlier sequence number retains it. Without records, the blobs are retained for
   * the next append.
   */
  readonly blobs: readonly Blob[]
}

export interface JournalHead {
  /** 0 for an empty journal. */
  readonly seq: number
  /** 64 zeros for an empty journal. */
  readonly hash: Digest
  /** The timeline of the next record: the last record's, or a later one after a restore. Starts at 1. */
  readonly timeline: number
  readonly epoch: number
  readonly timeMs: number
}

/**
 * A state snapshot stored outside the chain, as a cache for restarts. A reader trusts it only if `stateHash` is in the
 * chain. The journal does not check `stateHash` against `state`. It returns the stored bytes, or the previous
 * checkpoint if they are damaged.
 */
export interface Checkpoint {
  readonly seq: number
  readonly stateHash: Digest
  readonly state: Uint8Array
}

/**
 * A durable, ordered, hash-chained log of records and the blobs that they reference. It has a single writer.
 *
 * - `append` is atomic and returns only when all records and blobs are durable. It throws `KONOR_JOURNAL_CONFLICT` if
 *   the expected sequence number is wrong, the epoch or timeline is below the head's, or a record ID exists. That
 *   error, `KONOR_JOURNAL_FULL`, `…_TOO_LARGE` and `…_INVALID` mean that nothing was written. After
 *   `KONOR_JOURNAL_AMBIGUOUS` the outcome is unknown: resolve it with `find`.
 * - `read` yields records in order without gaps, including archived ones, and verifies the chain. It throws
 *   `KONOR_JOURNAL_CORRUPT` with the sequence number on damage, and `KONOR_JOURNAL_COMPACTED` at or below the anchor.
 * - `find` searches only unarchived records, because an ambiguous append is among the newest.
 * - `RECORD_BYTES_MAX` limits a record's payload and outputs separately, `BLOB_BYTES_MAX` a blob, and
 *   `APPEND_RECORDS_MAX` and `APPEND_BYTES_MAX` an append.
 * - `close` waits for operations in flight. Later calls throw `KONOR_JOURNAL_CLOSED`.
 */
export interface Journal {
  head(): Promise<JournalHead>
  append(request: AppendRequest): Promise<JournalHead>
  /** Reads from `fromSeq` to `toSeq`, both inclusive, or to the head as of the start of the read. */
  read(fromSeq: number, toSeq?: number): AsyncIterable<JournalRecord>
  find(recordId: string): Promise<number | undefined>
  getBlob(digest: Digest): Promise<Uint8Array | undefined>
  /** Returns the newest checkpoint at or below `atSeq` (default: the head). */
  getCheckpoint(atSeq?: number): Promise<Checkpoint | undefined>
  putCheckpoint(checkpoint: Checkpoint): Promise<void>
  close(): Promise<void>
}

export const RECORD_BYTES_MAX = 8 * 1024 * 1024
export const BLOB_BYTES_MAX = 17 * 1024 * 1024
export const APPEND_BYTES_MAX = 256 * 1024 * 1024
export const APPEND_RECORDS_MAX = 1_024
export const CHECKPOINT_BYTES_MAX = 512 * 1024 * 1024
export const RECORD_ID_CHARS_MAX = 128
/**
 * Number of newest checkpoints retained. Restarts need no older ones, but an adapter may retain a few as truncation
 * points.
 */
export const CHECKPOINTS_KEPT_MAX = 16
