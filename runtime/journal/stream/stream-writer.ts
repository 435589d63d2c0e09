import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { Random } from '../../lib/ports/random.ts'
import { conflict } from '../check-append.ts'
import type { JournalHead, JournalRecord } from '../journal.ts'
import type { LogDraft, LogMessage, LogService } from './log-service.ts'
import type { RetryDelays } from './retry-budget.ts'
import { anchorIn, gaplessLength, readExistingFrom, READ_MESSAGES_MAX, readAt } from './read-messages.ts'
import { retryWhileUnreachable, full, unreachable } from './service-error.ts'
import { endAfter, STREAM_START, type StreamEnd, verifyMessage, type VerifiedMessage } from './stream-end.ts'
import { encodeMessage, damagedMessage } from './stream-message.ts'
import type { StreamValues } from './stream-values.ts'
import { corruptStream } from './corrupt-stream.ts'

/** Number of messages that are verified, and whose records are indexed, when a journal opens. */
export const OPENING_MESSAGES = 1_024
const BARRIER_ID_BYTES = 16
const BARRIER_TRIES_MAX = 16

/** A message from this writer, and the records that it adds to the chain. */
interface OwnMessage {
  readonly messageId: string
  readonly bytes: Uint8Array
  readonly records: readonly JournalRecord[]
  readonly isCopying: boolean
}

/** The changes that a barrier makes. Omitted fields are unchanged. */
interface Barrier {
  /** The minimum timeline of later appends. */
  readonly timeline?: number
  readonly isCopying?: boolean
  /** Throws `KONOR_JOURNAL_CONFLICT` unless this record is the last. */
  readonly expectedSeq?: number
}

type PublishResolution =
  | { readonly kind: 'stored'; readonly seq: number }
  /** Another message has its position, so it is not stored and never will be. */
  | { readonly kind: 'moved' }
  /** Its position was dropped with old history. It can no longer be stored, and whether it was is unknown. */
  | { readonly kind: 'dropped' }

/** The only component of a journal that writes to its log and advances its tail. Callers must serialize their calls. */
export class StreamWriter {
  readonly tail = new StreamTail()
  readonly #service: LogService
  readonly #values: StreamValues
  readonly #waits: RetryDelays
  readonly #random: Random
  #isOpen = false
  /** A published message with an unknown outcome. Nothing else is published until it is resolved. */
  #unresolved: (OwnMessage & LogDraft) | undefined
  /** The records of the last message whose position was dropped before it was resolved. */
  #untraceable: readonly JournalRecord[] = []

  constructor(service: LogService, values: StreamValues, waits: RetryDelays, random: Random) {
    this.#service = service
    this.#values = values
    this.#waits = waits
    this.#random = random
  }

  /** Reads the messages that other writers added, as far as the responding replica has them. */
  async catchUp(): Promise<void> {
    await this.#open()
    for (;;) {
      const nextSeq = this.tail.end.messageSeq + 1
      const retryBudget = this.#waits.begin()
      const found = await retryWhileUnreachable(retryBudget, () =>
        this.#service.read(nextSeq, READ_MESSAGES_MAX),
      )
      if (found.length === 0) return
      if (found[0]?.seq === nextSeq) await this.#take(this.tail.end, found.slice(0, gaplessLength(found)))
      else await this.#takeFrom(this.tail.end, nextSeq)
    }
  }

  /**
   * Resolves the unsettled message and returns its record IDs, or undefined if there is none. Throws
   * `KONOR_JOURNAL_AMBIGUOUS` while the outcome is unknown.
   */
  async resolvePending(): Promise<readonly string[] | undefined> {
    await this.#open()
    const unsettled = this.#unresolved
    if (unsettled === undefined) return undefined
    await this.#publishDraft(unsettled)
    return unsettled.records.map(({ id }) => id)
  }

  /** Publishes after the known tail. If the log has advanced, catches up and returns false. */
  async publish(message: OwnMessage): Promise<boolean> {
    const isStored = await this.#publishDraft({ ...message, expectedSeq: this.tail.end.messageSeq })
    if (!isStored) for (const { id } of message.records) this.assertTraceable(id)
    return isStored
  }

  /** Throws `KONOR_JOURNAL_AMBIGUOUS` for a record that may have been stored and then dropped with old history. */
  assertTraceable(recordId: string): void {
    if (!this.#untraceable.some(({ id }) => id === recordId)) return
    const message =
      'this central was disconnected for longer than the retention period, so the outcome of its append is unknown'
    throw new KonorError('KONOR_JOURNAL_AMBIGUOUS', message)
  }

  /**
   * Publishes an empty message. When this resolves, all earlier messages have been read, and any earlier publish that
   * is still in flight is fenced out.
   */
  async raiseBarrier(barrier: Barrier = {}): Promise<void> {
    await this.#open()
    for (let tries = 0; tries < BARRIER_TRIES_MAX; tries++) {
      const messageId = `barrier-${Buffer.from(this.#random.bytes(BARRIER_ID_BYTES)).toString('hex')}`
      const { chain } = this.tail.end
      const { timeline = 0, isCopying = this.tail.end.isCopying, expectedSeq = chain.seq } = barrier
      if (expectedSeq !== chain.seq)
        throw conflict('another central wrote to the journal first', this.tail.head)
      const base = { ...chain, timeline: Math.max(chain.timeline, timeline) }
      const bytes = encodeMessage(base, 0, { kind: 'rows', rows: [] }, { valuesAfter: 0, isCopying })
      if (!(await this.publish({ messageId, bytes, records: [], isCopying }))) continue
      this.tail.advance({ end: { ...this.tail.end, chain: base }, records: [] })
      return
    }
    throw new KonorError(
      'KONOR_JOURNAL_BUSY',
      'a barrier repeatedly conflicted with other writers: try again',
    )
  }

  async #publishDraft(message: OwnMessage & LogDraft): Promise<boolean> {
    const { records, isCopying, ...draft } = message
    this.#unresolved = message
    try {
      const settled = await publishUntilResolved(this.#service, draft, this.#waits)
      this.#unresolved = undefined
      if (settled.kind === 'dropped' && records.length > 0) this.#untraceable = records
      if (settled.kind === 'stored') {
        const { end } = this.tail
        const chain = records.at(-1) ?? end.chain
        // A message that is resolved late may already have been read, with its successors. Never rewind the tail.
        if (settled.seq > end.messageSeq)
          this.tail.advance({
            end: endAfter(end, { messageSeq: settled.seq, chain, isCopying }, records),
            records,
          })
        return true
      }
    } catch (thrown) {
      if (!isKonorError(thrown, 'KONOR_JOURNAL_AMBIGUOUS')) this.#unresolved = undefined
      throw thrown
    }
    await this.#catchUpBeyond(draft.expectedSeq)
    return false
  }

  /** Reads the competing message after `messageSeq`, with retries, unless it was already read. */
  async #catchUpBeyond(messageSeq: number): Promise<void> {
    if (this.tail.end.messageSeq > messageSeq) return this.catchUp()
    await this.#takeFrom(this.tail.end, messageSeq + 1)
    await this.catchUp()
  }

  async #open(): Promise<void> {
    if (this.#isOpen) return
    const last = await retryWhileUnreachable(this.#waits.begin(), () => this.#service.last())
    const lastSeq = last?.seq ?? 0
    const firstSeq = Math.max(1, lastSeq - OPENING_MESSAGES + 1)
    // A reader that starts in the middle trusts the first message's `base`.
    if (lastSeq > 0) await this.#takeFrom(firstSeq === 1 ? STREAM_START : undefined, firstSeq)
    while (this.tail.end.messageSeq < lastSeq)
      await this.#takeFrom(this.tail.end, this.tail.end.messageSeq + 1)
    this.#isOpen = true
  }

  /** Reads a batch of messages from `fromSeq`, or from the anchor if `fromSeq` was dropped with old history. */
  async #takeFrom(end: StreamEnd | undefined, fromSeq: number): Promise<void> {
    let messages
    try {
      messages = await readExistingFrom(this.#service, fromSeq, READ_MESSAGES_MAX, this.#waits)
    } catch (thrown) {
      return await this.#takeFrom(undefined, anchorIn(thrown).messageSeq)
    }
    await this.#take(end, messages)
  }

  async #take(after: StreamEnd | undefined, messages: readonly LogMessage[]): Promise<void> {
    let end = after
    for (const raw of messages) {
      const taken = await verifyMessage(end, raw, this.#values)
      this.tail.advance(taken)
      end = taken.end
    }
  }
}

/**
 * The ID index holds at least this many of the newest records, and at most twice as many. It covers any ambiguous
 * append.
 */
const RECORD_IDS_MIN = 32_768

/** The end of the log as far as this journal has verified it. It only advances. */
class StreamTail {
  #end: StreamEnd = STREAM_START
  #newest = new Map<string, number>()
  /** The previous generation, discarded as a whole. Deleting single entries from a large map slows every append. */
  #older: ReadonlyMap<string, number> = new Map()

  get end(): StreamEnd {
    return this.#end
  }

  get head(): JournalHead {
    const { seq, hash, timeline, epoch, timeMs } = this.#end.chain
    return { seq, hash, timeline, epoch, timeMs }
  }

  seqOf(recordId: string): number | undefined {
    return this.#newest.get(recordId) ?? this.#older.get(recordId)
  }

  advance({ end, records }: VerifiedMessage): void {
    this.#end = end
    for (const { id, seq } of records) this.#newest.set(id, seq)
    if (this.#newest.size < RECORD_IDS_MIN) return
    this.#older = this.#newest
    this.#newest = new Map()
  }
}

/**
 * Retries a publish until its outcome is known. Every attempt uses the same bytes, message ID and expected sequence,
 * so the message is stored at most once, even if an earlier attempt is still in flight. A rejection is checked against
 * the message at that position. It may be this one, because a server without replicas checks the expected sequence
 * before duplicates.
 *
 * - `KONOR_JOURNAL_AMBIGUOUS`: the outcome is still unknown at the deadline. Publish nothing else until it is
 *   resolved.
 * - `KONOR_JOURNAL_FULL`, `…_UNREACHABLE`: nothing was stored.
 * - `…_CORRUPT`: the log consistently reports fewer messages than it acknowledged.
 */
async function publishUntilResolved(
  service: LogService,
  draft: LogDraft,
  waits: RetryDelays,
): Promise<PublishResolution> {
  const retryBudget = waits.begin()
  const tries = { unanswered: 0, behind: 0, lastSeq: 0 }
  do {
    const outcome = await service.publish(draft)
    switch (outcome.kind) {
      case 'stored':
        if (outcome.seq === draft.expectedSeq + 1) return outcome
        throw damagedMessage(
          outcome.seq,
          `NATS acknowledged it, but message ${draft.expectedSeq + 1} was expected`,
        )
      case 'wrong-last': {
        const { lastSeq } = outcome
        if (lastSeq > draft.expectedSeq) {
          const settled = await resolveRefused(service, draft)
          if (settled !== undefined) return settled
        }
        // A stale leader reports this temporarily. The current leader reports it permanently if the log has lost its
        // tail.
        if (lastSeq < draft.expectedSeq) Object.assign(tries, { behind: tries.behind + 1, lastSeq })
        else tries.behind = 0
        break
      }
      case 'unknown':
        tries.unanswered++
        break
      case 'full':
        if (tries.unanswered === 0) throw full()
        break
      case 'in-flight':
      case 'nobody':
        break
    }
  } while (await retryBudget.pause())
  throw retriesExhausted(draft, tries)
}

/**
 * Checks which message has the draft's position after the log has advanced. Returns undefined while no replica has it,
 * because the leader also counts messages that it has not committed and may never commit.
 */
async function resolveRefused(service: LogService, draft: LogDraft): Promise<PublishResolution | undefined> {
  const seq = draft.expectedSeq + 1
  const there = await readAt(service, seq)
  if (there === undefined) return undefined
  if (there === 'dropped') return { kind: 'dropped' }
  return there.messageId === draft.messageId ? { kind: 'stored', seq } : { kind: 'moved' }
}

function retriesExhausted(
  { expectedSeq }: LogDraft,
  { unanswered, behind, lastSeq }: { unanswered: number; behind: number; lastSeq: number },
): KonorError {
  if (unanswered > 0)
    return new KonorError('KONOR_JOURNAL_AMBIGUOUS', 'NATS did not confirm whether the append succeeded')
  if (behind > 0)
    return corruptStream(
      `the journal stream lost messages: it ends at message ${lastSeq}, but NATS acknowledged ${expectedSeq}`,
      { message: expectedSeq },
    )
  return unreachable('NATS is not accepting writes, and nothing was written')
}
