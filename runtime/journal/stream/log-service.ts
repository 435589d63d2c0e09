/**
 * The port that a shared journal needs from a log service, with the weak guarantees of a real replicated one. It is
 * modeled on NATS JetStream, and `docs/adr/0011-shared-journal-on-a-log-service.md` maps each member. The service
 * provides:
 *
 * - **The log**: messages with gapless sequence numbers from 1. A stored message keeps its position until `cut`.
 *   `publish` is a compare-and-swap on the last sequence number, and is the only authoritative decision. Reads may be
 *   stale, because any replica may respond.
 * - **Values** by key, for caches and for data too large for a message. These reads may also be stale.
 * - **Broadcasts** to every central that is listening. They are not stored, and may be lost, duplicated or late.
 *
 * An adapter makes one attempt and never retries. A failed read throws `KONOR_JOURNAL_UNREACHABLE`. `publish` and
 * `put` return an outcome and never throw.
 */
export interface LogService {
  /** Maximum size of a message or value, in bytes. */
  readonly payloadBytesMax: number
  publish(draft: LogDraft): Promise<PublishOutcome>
  /**
   * Returns up to `limit` messages from `fromSeq`, in order. Returns fewer or none if the responding replica has no
   * more. The first has a higher sequence number only if the log was truncated or lost messages.
   */
  read(fromSeq: number, limit: number): Promise<readonly LogMessage[]>
  /** Returns the last message of the responding replica, or undefined if it has none. */
  last(): Promise<LogMessage | undefined>
  /**
   * Delivers messages from `fromSeq` until the returned function is called. It may duplicate, replay or skip messages,
   * and may stall silently.
   */
  consume(fromSeq: number, onMessage: (message: LogMessage) => void): () => void
  /**
   * Drops the messages before `firstSeq`. The others keep their sequence numbers. Throws unless success is confirmed.
   */
  truncate(firstSeq: number): Promise<void>
  /**
   * Stores a value under a revision that is higher than any earlier one of any key. With `expectedRevision`, stores it
   * only if that is the key's current revision, where 0 means absent.
   */
  put(key: string, bytes: Uint8Array, expectedRevision?: number): Promise<PutOutcome>
  /** Reads from `any` replica, or from the current or a recent leader. */
  get(key: string, from: 'any' | 'leader'): Promise<LogValue | undefined>
  /** Returns up to `limit` values from `fromRevision`, in revision order, from any replica. */
  readValues(fromRevision: number, limit: number): Promise<readonly KeyedValue[]>
  /** Removes a value unless its revision is above `upToRevision`. Throws unless success is confirmed. */
  remove(key: string, upToRevision: number): Promise<void>
  /** Records the end of the log outside it, so that a copy detects a lost tail. Never throws. */
  recordEnd?(): Promise<void>
  broadcast(message: Uint8Array): Promise<void>
  listen(onMessage: (message: Uint8Array) => void): () => void
  close(): Promise<void>
}

export interface LogDraft {
  /**
   * Idempotency key. Within its deduplication window, the service responds to a repeat with the first sequence number.
   */
  readonly messageId: string
  /** The sequence number that must be last in the log, or 0 for an empty log. */
  readonly expectedSeq: number
  readonly bytes: Uint8Array
}

export interface LogMessage {
  readonly seq: number
  readonly messageId: string
  readonly bytes: Uint8Array
}

export interface LogValue {
  readonly revision: number
  readonly bytes: Uint8Array
}

export interface KeyedValue extends LogValue {
  readonly key: string
}

/** The outcome of one publish attempt. */
export type PublishOutcome =
  /** Stored, by this attempt or an earlier one with the same message ID. */
  | { readonly kind: 'stored'; readonly seq: number }
  /** The last sequence number differs (10071). The last message may be this one, from an earlier attempt. */
  | { readonly kind: 'wrong-last'; readonly lastSeq: number }
  /** This message or another conditional one is in flight (10164, 10158). */
  | { readonly kind: 'in-flight' }
  /** No server received the message. This attempt stored nothing. */
  | { readonly kind: 'nobody' }
  /** The service is out of space. This attempt stored nothing. */
  | { readonly kind: 'full' }
  /** No response. The message may be stored now, later or never. */
  | { readonly kind: 'unknown' }

export type PutOutcome =
  | { readonly kind: 'stored'; readonly revision: number }
  | { readonly kind: 'wrong-revision' }
  | { readonly kind: 'nobody' }
  | { readonly kind: 'full' }
  | { readonly kind: 'unknown' }

/** The minimum payload limit that fits the part list of the largest append. */
export const PAYLOAD_BYTES_MIN = 64 * 1024
/** The share of `payloadBytesMax` reserved for the subject, headers and framing. */
export const ENVELOPE_BYTES_MAX = 2 * 1024
