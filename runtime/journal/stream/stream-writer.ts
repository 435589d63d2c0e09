import { isKonorError, KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { Random } from '../../lib/ports/random.ts'
import { conflict } from '../check-append.ts'
import type { JournalHead, JournalRecord } from '../journal.ts'
import type { LogDraft, LogMessage, LogService } from './log-service.ts'
import type { Waits } from './patience.ts'
import { publishSettled } from './publish-settled.ts'
import { anchorIn, gaplessLength, readKnownFrom, READ_MESSAGES_MAX } from './read-messages.ts'
import { insist } from './service-error.ts'
import { endAfter, STREAM_BEGIN, type StreamEnd, takeMessage, type TakenMessage } from './stream-end.ts'
import { encodeMessage } from './stream-message.ts'
import type { StreamValues } from './stream-values.ts'

/** Messages that are verified, and whose records can be found, when a journal is opened. */
export const OPENING_MESSAGES = 1_024
const BARRIER_ID_BYTES = 16
const BARRIER_TRIES_MAX = 16

/** A message of the writer's own, and the records that it adds to the chain. */
interface OwnMessage {
  readonly messageId: string
  readonly bytes: Uint8Array
  readonly records: readonly JournalRecord[]
  readonly isCopying: boolean
}

/** What a barrier changes; what is left out stays as the log has it. */
interface Barrier {
  /** What is appended later is of this timeline at least. */
  readonly timeline?: number
  readonly isCopying?: boolean
  /** `KONOR_JOURNAL_CONFLICT` unless this record is the last. */
  readonly expectedSeq?: number
}

/**
 * The one place of a journal that writes to its log, and that moves its end. One thing at a time: callers
 * take turns.
 */
export class StreamWriter {
  readonly tail = new StreamTail()
  readonly #service: LogService
  readonly #values: StreamValues
  readonly #waits: Waits
  readonly #random: Random
  #isOpen = false
  /** Published, and not known whether it is stored. Nothing else is published before that is settled. */
  #unsettled: (OwnMessage & LogDraft) | undefined
  /** The records of the last message whose place was dropped before it was settled. */
  #untraceable: readonly JournalRecord[] = []

  constructor(service: LogService, values: StreamValues, waits: Waits, random: Random) {
    this.#service = service
    this.#values = values
    this.#waits = waits
    this.#random = random
  }

  /** Reads what others have added, as far as the replica that answers has it. */
  async catchUp(): Promise<void> {
    await this.#open()
    for (;;) {
      const nextSeq = this.tail.end.messageSeq + 1
      const patience = this.#waits.begin()
      const found = await insist(patience, () => this.#service.read(nextSeq, READ_MESSAGES_MAX))
      if (found.length === 0) return
      if (found[0]?.seq === nextSeq) await this.#take(this.tail.end, found.slice(0, gaplessLength(found)))
      else await this.#takeFrom(this.tail.end, nextSeq)
    }
  }

  /**
   * Learns what became of the message that was left unsettled, and answers the ids of its records; undefined
   * when there was none. `KONOR_JOURNAL_AMBIGUOUS` while it cannot be known.
   */
  async settle(): Promise<readonly string[] | undefined> {
    await this.#open()
    const unsettled = this.#unsettled
    if (unsettled === undefined) return undefined
    await this.#publishDraft(unsettled)
    return unsettled.records.map(({ id }) => id)
  }

  /** Publishes after the end as it is known; false when the log had gone on, and the end is now later. */
  async publish(message: OwnMessage): Promise<boolean> {
    const isStored = await this.#publishDraft({ ...message, expectedSeq: this.tail.end.messageSeq })
    if (!isStored) for (const { id } of message.records) this.assertTraceable(id)
    return isStored
  }

  /** `KONOR_JOURNAL_AMBIGUOUS` for a record that may have been stored, and dropped with old history since. */
  assertTraceable(recordId: string): void {
    if (!this.#untraceable.some(({ id }) => id === recordId)) return
    const message =
      'this central was disconnected for longer than the retention period, so the outcome of its append is unknown'
    throw new KonorError('KONOR_JOURNAL_AMBIGUOUS', message)
  }

  /**
   * Takes a place in the log. When it resolves, all that was stored before is known, and what was published
   * before and is still on its way is refused.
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
    this.#unsettled = message
    try {
      const settled = await publishSettled(this.#service, draft, this.#waits)
      this.#unsettled = undefined
      if (settled.kind === 'dropped' && records.length > 0) this.#untraceable = records
      if (settled.kind === 'stored') {
        const { end } = this.tail
        const chain = records.at(-1) ?? end.chain
        // Settled late, it has been read by now, and perhaps what follows it: the end does not go back.
        if (settled.seq > end.messageSeq)
          this.tail.advance({
            end: endAfter(end, { messageSeq: settled.seq, chain, isCopying }, records),
            records,
          })
        return true
      }
    } catch (thrown) {
      if (!isKonorError(thrown, 'KONOR_JOURNAL_AMBIGUOUS')) this.#unsettled = undefined
      throw thrown
    }
    await this.#catchUpBeyond(draft.expectedSeq)
    return false
  }

  /** Another message stands after `messageSeq`: it is read until it is there, unless it was read already. */
  async #catchUpBeyond(messageSeq: number): Promise<void> {
    if (this.tail.end.messageSeq > messageSeq) return this.catchUp()
    await this.#takeFrom(this.tail.end, messageSeq + 1)
    await this.catchUp()
  }

  async #open(): Promise<void> {
    if (this.#isOpen) return
    const last = await insist(this.#waits.begin(), () => this.#service.last())
    const lastSeq = last?.seq ?? 0
    const firstSeq = Math.max(1, lastSeq - OPENING_MESSAGES + 1)
    // A reader that begins in the middle believes what the first message says of the chain before it.
    if (lastSeq > 0) await this.#takeFrom(firstSeq === 1 ? STREAM_BEGIN : undefined, firstSeq)
    while (this.tail.end.messageSeq < lastSeq)
      await this.#takeFrom(this.tail.end, this.tail.end.messageSeq + 1)
    this.#isOpen = true
  }

  /** Takes some messages from `fromSeq` on; from the anchor on when that one went with old history. */
  async #takeFrom(end: StreamEnd | undefined, fromSeq: number): Promise<void> {
    let messages
    try {
      messages = await readKnownFrom(this.#service, fromSeq, READ_MESSAGES_MAX, this.#waits)
    } catch (thrown) {
      return await this.#takeFrom(undefined, anchorIn(thrown).messageSeq)
    }
    await this.#take(end, messages)
  }

  async #take(after: StreamEnd | undefined, messages: readonly LogMessage[]): Promise<void> {
    let end = after
    for (const raw of messages) {
      const taken = await takeMessage(end, raw, this.#values)
      this.tail.advance(taken)
      end = taken.end
    }
  }
}

/** So many of the newest records are known by their ids, and at most twice as many: a doubtful append is among them. */
const RECORD_IDS_LEAST = 32_768

/** The end of the log as far as this journal has verified it. It only ever goes forward. */
class StreamTail {
  #end: StreamEnd = STREAM_BEGIN
  #newest = new Map<string, number>()
  /** Those before, dropped all at once: taking single ones out of a large map slows every append. */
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

  advance({ end, records }: TakenMessage): void {
    this.#end = end
    for (const { id, seq } of records) this.#newest.set(id, seq)
    if (this.#newest.size < RECORD_IDS_LEAST) return
    this.#older = this.#newest
    this.#newest = new Map()
  }
}
