import type { Digest } from '../../../actors/domain/canonical/digest.ts'
import { encodeCanonical } from '../../../actors/domain/canonical/encode-canonical.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import { type Faults, noFaults } from '../../lib/ports/fault-points.ts'
import { type Logger, silentLogger } from '../../lib/ports/logger.ts'
import type { Random } from '../../lib/ports/random.ts'
import { checkAppend, checkCheckpoint, conflict } from '../check-append.ts'
import { type CopyableJournal, unfinishedCopy } from '../copy-journal.ts'
import { closedJournal } from '../journal-errors.ts'
import { corruptStream } from './corrupt-stream.ts'
import type { AppendRequest, Checkpoint, JournalHead, JournalRecord } from '../journal.ts'
import { type ChainEnd, chainRecords, GENESIS } from '../record-hash.ts'
import { rowsOf } from '../record-rows.ts'
import { compacted, type History } from '../retention.ts'
import type { JournalFollower, SharedJournal } from '../shared-journal.ts'
import { OperationQueue } from '../operation-queue.ts'
import { encodeHeartbeat, encodeMessage, type MessageMarks } from './stream-message.ts'
import { findMessage, READ_MESSAGES_MAX, readExistingFrom } from './read-messages.ts'
import { followStream } from './follow-stream.ts'
import { ENVELOPE_BYTES_MAX, type LogService } from './log-service.ts'
import { RetryDelays } from './retry-budget.ts'
import { retryWhileUnreachable, unlessUnreachable } from './service-error.ts'
import { storeBlobs } from './store-blobs.ts'
import { loadBlob, PART_PREFIX } from './stream-blobs.ts'
import { StreamCheckpoints } from './stream-checkpoints.ts'
import { verifyMessage } from './stream-end.ts'
import { StreamHistory } from './stream-history.ts'
import { StreamValues } from './stream-values.ts'
import { StreamWriter } from './stream-writer.ts'
import { type StoredBlobs, storedBlobs } from './stream-to-copy.ts'

export interface StreamJournalOptions {
  /** Closed with the journal. */
  readonly service: LogService
  readonly clock: Clock
  readonly random: Random
  readonly logger?: Logger
  readonly faults?: Faults
}

/** Maximum attempts for an append that keeps losing its position to barriers. */
const BARRIERS_IN_A_ROW_MAX = 16

/**
 * A shared journal on a log service. Each append is one log message, and message order is record order. An append is a
 * compare-and-swap on the last message, so the log rejects one of two competing writers. A writer's reads may be stale
 * and only determine what it expects.
 *
 * `find` is authoritative: a record that it does not find is not in the log and never will be, because a barrier has
 * taken its position. It covers the newest `OPENING_MESSAGES` messages at opening, and all later ones.
 */
export class StreamJournal implements SharedJournal, CopyableJournal {
  readonly history: History
  readonly #service: LogService
  readonly #waits: RetryDelays
  readonly #random: Random
  readonly #values: StreamValues
  readonly #checkpoints: StreamCheckpoints
  readonly #writer: StreamWriter
  readonly #queue = new OperationQueue()
  readonly #faults: Faults
  readonly #logger: Logger
  readonly #followers = new Set<() => void>()
  #isClosed = false
  /** Whether this instance is writing a copy into the log. */
  #isCopier = false
  /** `MessageMarks.valuesAfter` for the next records. It is set before their first blob is stored. */
  #valuesAfter: number | undefined

  constructor({ service, clock, random, logger, faults }: StreamJournalOptions) {
    this.#service = service
    this.#faults = faults ?? noFaults
    this.#logger = logger ?? silentLogger
    this.#random = random
    this.#waits = new RetryDelays(clock, random)
    this.#values = new StreamValues(service, this.#waits)
    this.#checkpoints = new StreamCheckpoints(service, this.#values, this.#waits)
    this.#writer = new StreamWriter(service, this.#values, this.#waits, random)
    this.history = new StreamHistory({
      journal: this,
      service,
      values: this.#values,
      checkpoints: this.#checkpoints,
      waits: this.#waits,
      lastMessageSeq: () => this.#writer.tail.end.messageSeq,
    })
  }

  head(): Promise<JournalHead> {
    return this.#queue.run(async () => {
      await this.#writer.catchUp()
      return this.#writer.tail.head
    })
  }

  append(request: AppendRequest): Promise<JournalHead> {
    return this.#queue.run(() => this.#append(request))
  }

  async *read(fromSeq: number, toSeq?: number): AsyncGenerator<JournalRecord> {
    const firstSeq = Math.max(1, fromSeq)
    const { seq } = await this.head()
    const lastSeq = Math.min(toSeq ?? seq, seq)
    if (firstSeq <= this.#checkpoints.knownAnchor.seq) throw compacted(await this.anchorSeq())
    if (firstSeq > lastSeq) return
    let nextSeq = firstSeq
    for await (const record of this.#records(firstSeq)) {
      this.#assertOpen()
      if (record.seq < firstSeq) continue
      // A copy that started at an anchor has no earlier messages, so no gap would reveal the dropped history.
      if (record.seq > nextSeq++) throw compacted(record.seq - 1)
      yield record
      if (record.seq === lastSeq) return
    }
  }

  find(recordId: string): Promise<number | undefined> {
    return this.#queue.run(async () => {
      const settled = await this.#writer.resolvePending()
      this.#writer.assertTraceable(recordId)
      const { tail } = this.#writer
      if (tail.seqOf(recordId) === undefined && settled?.includes(recordId) !== true)
        await this.#writer.raiseBarrier()
      return tail.seqOf(recordId)
    })
  }

  beginTimeline(timeline: number): Promise<void> {
    return this.#queue.run(async () => {
      await this.#writer.resolvePending()
      await this.#writer.raiseBarrier({ timeline })
    })
  }

  /** Whether a copy into this log is unfinished, according to the responding replica. */
  async isUnfinishedCopy(): Promise<boolean> {
    await this.head()
    return this.#writer.tail.end.isCopying
  }

  /** Whether no central has written since a copy into this log, as of the last `head`. */
  get isFreshCopy(): boolean {
    return this.#writer.tail.end.isFreshCopy
  }

  /** Every later message carries the mark, so the log itself fences a central that has not seen it. */
  beginCopy(expectedSeq: number): Promise<void> {
    return this.#queue.run(async () => {
      await this.#writer.resolvePending()
      await this.#writer.raiseBarrier({ isCopying: true, expectedSeq })
      this.#isCopier = true
      // An earlier copy may have stopped between its anchor and its first record.
      if (expectedSeq === 0) await this.#checkpoints.beginWith(undefined)
    })
  }

  endCopy(): Promise<void> {
    return this.#queue.run(async () => {
      await this.#writer.resolvePending()
      await this.#writer.raiseBarrier({ isCopying: false })
      this.#isCopier = false
      if (this.#service.recordEnd) await this.#service.recordEnd()
    })
  }

  async anchorSeq(): Promise<number> {
    return (await this.#checkpoints.list()).anchor.seq
  }

  beginAtAnchor(checkpoint: Checkpoint, first: JournalRecord): Promise<void> {
    return this.#queue.run(async () => {
      await this.#checkpoints.beginWith(checkpoint)
      const base = { ...GENESIS, seq: checkpoint.seq, hash: first.prevHash }
      await this.#publish(base, [first], () => this.#check({ expectedSeq: 0, records: [], blobs: [] }))
    })
  }

  /** Returns the blobs as a copy reads them. */
  storedBlobs(): StoredBlobs {
    return storedBlobs(this.#service, this.#values, this.#waits)
  }

  /**
   * Reads up to the message that the service reports as its last, and up to the newest checkpoint. A lagging or
   * damaged replica ends earlier without an error. Throws `KONOR_JOURNAL_CORRUPT` if no replica has the rest.
   */
  async reachEnd(lastMessageSeq: () => Promise<number>): Promise<void> {
    const messageSeq = await retryWhileUnreachable(this.#waits.begin(), lastMessageSeq)
    const checkpointSeq = (await this.#checkpoints.list()).entries.at(-1)?.seq ?? 0
    const retryBudget = this.#waits.begin()
    for (;;) {
      const { seq } = await this.head()
      if (seq >= checkpointSeq && this.#writer.tail.end.messageSeq >= messageSeq) return
      if (!(await retryBudget.pause()))
        throw corruptStream(`the journal is damaged: NATS has lost the records after ${seq}`, { seq })
    }
  }

  async getBlob(digest: Digest): Promise<Uint8Array | undefined> {
    this.#assertOpen()
    return await loadBlob(this.#service, this.#values, digest)
  }

  async getCheckpoint(atSeq?: number): Promise<Checkpoint | undefined> {
    this.#assertOpen()
    return await this.#checkpoints.get(atSeq ?? Number.MAX_SAFE_INTEGER)
  }

  async putCheckpoint(checkpoint: Checkpoint): Promise<void> {
    checkCheckpoint(await this.head(), checkpoint)
    await this.#checkpoints.put(checkpoint)
  }

  follow(fromSeq: number, follower: JournalFollower): () => void {
    this.#assertOpen()
    const stop = followStream({
      service: this.#service,
      values: this.#values,
      waits: this.#waits,
      logger: this.#logger,
      fromSeq: Math.max(1, fromSeq),
      follower,
    })
    this.#followers.add(stop)
    return () => {
      this.#followers.delete(stop)
      stop()
    }
  }

  async sendHeartbeat(epoch: number, lastSeq?: number): Promise<void> {
    this.#assertOpen()
    void this.#service.recordEnd?.()
    // Heartbeats may be lost, so a failed send is ignored.
    await unlessUnreachable(
      this.#service.broadcast(encodeHeartbeat({ epoch, ...(lastSeq === undefined ? {} : { lastSeq }) })),
    )
  }

  /** Fails all pending operations instead of waiting for their retries. A pending append may or may not be stored. */
  abandon(): void {
    this.#waits.close()
    this.#service.close().catch(() => {})
  }

  async close(): Promise<void> {
    this.#isClosed = true
    for (const stop of this.#followers) stop()
    this.#followers.clear()
    await this.#queue.close(async () => {
      this.#waits.close()
      if (this.#service.recordEnd) await this.#service.recordEnd()
      await this.#service.close()
    })
  }

  async #append(request: AppendRequest): Promise<JournalHead> {
    const { tail } = this.#writer
    await this.#writer.resolvePending()
    const seemsCopied = tail.end.isCopying && !this.#isCopier
    if (request.expectedSeq > tail.head.seq || seemsCopied) await this.#writer.catchUp()
    this.#check(request)
    const { chain } = tail.end
    const records = chainRecords(chain, request.records)
    this.#valuesAfter ??= this.#values.newestRevision
    await storeBlobs(this.#values, this.#random, request.blobs)
    await this.#publish(chain, records, () => this.#check(request))
    return tail.head
  }

  /**
   * Publishes the records that follow `chain`. `check` throws if a message that took their position forbids a retry.
   */
  async #publish(chain: ChainEnd, records: readonly JournalRecord[], check: () => void): Promise<void> {
    const last = records.at(-1)
    if (last === undefined) return
    const isCopying = this.#isCopier
    // A copy stores all blobs before its first record.
    const valuesAfter = isCopying ? 0 : (this.#valuesAfter ?? 0)
    const bytes = await this.#encode(chain, records, { valuesAfter, isCopying })
    this.#faults.hit('journal.before-commit')
    for (let barriers = 0; barriers < BARRIERS_IN_A_ROW_MAX; barriers++) {
      if (await this.#writer.publish({ messageId: last.hash, bytes, records, isCopying })) {
        this.#valuesAfter = undefined
        return this.#faults.hit('journal.after-commit')
      }
      check()
    }
    throw new KonorError(
      'KONOR_JOURNAL_BUSY',
      'an append repeatedly conflicted with other writers, and nothing was written',
    )
  }

  #check(request: AppendRequest): void {
    const { tail } = this.#writer
    if (tail.end.isCopying && !this.#isCopier) throw unfinishedCopy('on NATS')
    if (this.#isCopier && !tail.end.isCopying) throw conflict('another copy finished first', tail.head)
    checkAppend(tail.head, request)
    for (const { id } of request.records)
      if (tail.seqOf(id) !== undefined)
        throw conflict(`record id ${id} already exists in the journal`, tail.head)
  }

  /** Encodes the message of an append. If the records do not fit, stores them durably as a value and references it. */
  async #encode(
    chain: ChainEnd,
    records: readonly JournalRecord[],
    marks: MessageMarks,
  ): Promise<Uint8Array> {
    const rows = rowsOf(records)
    const whole = encodeMessage(chain, records.length, { kind: 'rows', rows }, marks)
    if (whole.length <= this.#service.payloadBytesMax - ENVELOPE_BYTES_MAX) return whole
    const ref = await this.#values.storeTree(PART_PREFIX, encodeCanonical(rows))
    return encodeMessage(chain, records.length, { kind: 'value', ref }, marks)
  }

  /** Yields verified records, starting one before `fromSeq` so that the first requested link is verified. */
  async *#records(fromSeq: number): AsyncGenerator<JournalRecord> {
    const { messageSeq } = this.#writer.tail.end
    const knownSeq = Math.max(1, fromSeq - 1)
    let nextSeq = await findMessage(this.#service, knownSeq, messageSeq, this.#waits)
    let end
    for (;;) {
      for (const raw of await readExistingFrom(this.#service, nextSeq, READ_MESSAGES_MAX, this.#waits)) {
        const taken = await verifyMessage(end, raw, this.#values)
        yield* taken.records
        end = taken.end
        nextSeq = end.messageSeq + 1
      }
    }
  }

  #assertOpen(): void {
    if (this.#isClosed) throw closedJournal()
  }
}
