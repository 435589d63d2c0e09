/**
 * What a shared journal needs of a log service, with the weak promises that a replicated one really gives
 * (shaped after NATS JetStream; `docs/adr/0011-shared-journal-on-a-log-service.md` maps each member). Three
 * things on one service:
 *
 * - **The log**: messages with gapless sequences from 1. What is stored keeps its place until it is `cut`.
 *   `publish` names the sequence that must be last, and the service refuses it otherwise: that refusal is the only
 *   decision that holds. Nothing is learnt for certain by reading: any replica may answer, also one that
 *   lags.
 * - **Values** by key, for what is too large for a message and for caches. They are read from any replica,
 *   too.
 * - **Words** to every central that listens now. They are kept nowhere and may be lost, doubled or late.
 *
 * An adapter makes one try: it repeats nothing by itself. What it cannot read it answers by throwing
 * `KONOR_JOURNAL_UNREACHABLE`; what became of a `publish` or a `put` is an outcome, never a throw.
 */
export interface LogService {
  /** The largest message or value in bytes. */
  readonly payloadBytesMax: number
  publish(draft: LogDraft): Promise<PublishOutcome>
  /**
   * Messages from `fromSeq` on, in order, at most `most` of them. Fewer, or none, when the replica that
   * answers has no more. The first one has a higher sequence only where the log was cut, or has lost what
   * was there.
   */
  read(fromSeq: number, most: number): Promise<readonly LogMessage[]>
  /** The last message that the replica which answers has; undefined when it has none. */
  last(): Promise<LogMessage | undefined>
  /**
   * Hands over messages from `fromSeq` on until the returned function is called. Some may come twice, or
   * again after later ones; some may be left out; and it may fall silent without a word.
   */
  consume(fromSeq: number, onMessage: (message: LogMessage) => void): () => void
  /** Drops the messages before `firstSeq`; the others keep their sequences. Throws unless it is known to be done. */
  cut(firstSeq: number): Promise<void>
  /**
   * Stores a value under a revision above all before it, of any key. With `expectedRevision` only when that is its
   * newest; 0: when there is none.
   */
  put(key: string, bytes: Uint8Array, expectedRevision?: number): Promise<PutOutcome>
  /** `any` replica, or the one that leads now or did until lately. */
  get(key: string, from: 'any' | 'leader'): Promise<LogValue | undefined>
  /** The values from `fromRevision` on, in the order of their revisions, at most `most`, from any replica. */
  readValues(fromRevision: number, most: number): Promise<readonly KeyedValue[]>
  /** Removes a value unless its revision is above `upToRevision`. Throws unless it is known to be done. */
  remove(key: string, upToRevision: number): Promise<void>
  tell(word: Uint8Array): Promise<void>
  listen(onWord: (word: Uint8Array) => void): () => void
  close(): Promise<void>
}

export interface LogDraft {
  /**
   * Within its window the service stores one message of an id, and answers a repetition with the first one's
   * sequence.
   */
  readonly messageId: string
  /** The sequence that must be last in the log; 0: it is empty. */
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

/** What one try to publish came to. */
export type PublishOutcome =
  /** It is stored, now or by an earlier try of the same message id. */
  | { readonly kind: 'stored'; readonly seq: number }
  /** Another sequence is last (10071). It may be this very message, stored by an earlier try. */
  | { readonly kind: 'wrong-last'; readonly lastSeq: number }
  /** Another message with an expectation, or this one, is on its way into the log (10164, 10158). */
  | { readonly kind: 'in-flight' }
  /** No server took the message: nothing was stored by this try. */
  | { readonly kind: 'nobody' }
  /** The service has no room left: nothing was stored by this try. */
  | { readonly kind: 'full' }
  /** No answer: it is stored, or not, or will be. */
  | { readonly kind: 'unknown' }

export type PutOutcome =
  | { readonly kind: 'stored'; readonly revision: number }
  | { readonly kind: 'wrong-revision' }
  | { readonly kind: 'nobody' }
  | { readonly kind: 'full' }
  | { readonly kind: 'unknown' }

/** A service with a smaller bound than this cannot carry the list of parts of the largest append. */
export const PAYLOAD_BYTES_LEAST = 64 * 1024
/**
 * What the envelope of a message or value may take of `payloadBytesMax`: subject, headers, what frames the
 * content.
 */
export const ENVELOPE_BYTES_MAX = 2 * 1024
