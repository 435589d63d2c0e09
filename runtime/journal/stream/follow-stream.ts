import { isKonorError, type KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { Logger } from '../../lib/ports/logger.ts'
import { compacted } from '../retention.ts'
import type { JournalFollower } from '../shared-journal.ts'
import { decodeHeartbeat, decodeMessage, lastSeqOf } from './stream-message.ts'
import { findMessage, readExistingFrom } from './read-messages.ts'
import type { LogMessage, LogService } from './log-service.ts'
import type { RetryDelays } from './retry-budget.ts'
import { unlessUnreachable } from './service-error.ts'
import { STREAM_START, type StreamEnd, verifyMessage } from './stream-end.ts'
import type { StreamValues } from './stream-values.ts'

/** Interval at which a follower checks whether the log has advanced without it. */
const STALL_CHECK_MS = 1_000
/** Maximum number of messages awaiting verification. Further ones are dropped, and the consumer restarts later. */
const FOLLOW_WAITING_MAX = 1_024

export interface FollowOptions {
  readonly service: LogService
  readonly values: StreamValues
  readonly waits: RetryDelays
  readonly logger: Logger
  readonly fromSeq: number
  readonly follower: JournalFollower
}

/**
 * Follows the log through a consumer that may stall, duplicate or skip messages. Duplicates are dropped. After a gap
 * or a stall, a new consumer starts at the next expected message. A persistent gap is corruption, as is a message that
 * does not link to its predecessor. A follower that falls behind the anchor stops with `KONOR_JOURNAL_COMPACTED`.
 */
export function followStream(options: FollowOptions): () => void {
  const following = new StreamFollower(options)
  following.begin()
  return () => following.stop()
}

class StreamFollower {
  readonly #options: FollowOptions
  readonly #waiting: LogMessage[] = []
  #end: StreamEnd | undefined
  #nextSeq = 1
  /** The value of `#nextSeq` when a gap last restarted the consumer. */
  #gapSeq = 0
  #isStopped = false
  #isDraining = false
  #stopConsumer: (() => void) | undefined
  readonly #stopListening: () => void

  constructor(options: FollowOptions) {
    this.#options = options
    this.#stopListening = options.service.listen(message => {
      const beat = decodeHeartbeat(message)
      if (beat !== undefined && !this.#isStopped) options.follower.onHeartbeat(beat.epoch, beat.lastSeq)
    })
  }

  begin(): void {
    this.#run().catch((thrown: unknown) => this.#break(thrown))
  }

  stop(): void {
    this.#isStopped = true
    this.#waiting.length = 0
    this.#stopConsumer?.()
    this.#stopListening()
  }

  /** Retries while the service is unreachable. */
  async #run(): Promise<void> {
    while ((await unlessUnreachable(this.#locate())) !== true) await this.#options.waits.sleep(STALL_CHECK_MS)
    this.#consume()
    while (!this.#isStopped) {
      const beforeSeq = this.#nextSeq
      await this.#options.waits.sleep(STALL_CHECK_MS)
      if (!this.#isStopped && this.#nextSeq === beforeSeq) await unlessUnreachable(this.#recoverFromStall())
    }
  }

  /**
   * Finds the record before the first requested one, to verify the link. Uses the end of the log if that record does
   * not exist yet.
   */
  async #locate(): Promise<true> {
    const { service, waits, fromSeq, values } = this.#options
    const beforeSeq = fromSeq - 1
    const last = await service.last()
    if (last === undefined || beforeSeq === 0) this.#end = STREAM_START
    else if (lastSeqOf(decodeMessage(last)) >= beforeSeq)
      this.#nextSeq = await findMessage(service, beforeSeq, last.seq, waits)
    else this.#end = (await verifyMessage(undefined, last, values)).end
    if (this.#end !== undefined) this.#nextSeq = this.#end.messageSeq + 1
    return true
  }

  #consume(): void {
    this.#stopConsumer?.()
    this.#waiting.length = 0
    if (!this.#isStopped)
      this.#stopConsumer = this.#options.service.consume(this.#nextSeq, message => this.#onMessage(message))
  }

  #onMessage(message: LogMessage): void {
    if (this.#isStopped || message.seq < this.#nextSeq) return
    // The dropped message shows up later as a gap, which restarts the consumer.
    if (this.#waiting.length >= FOLLOW_WAITING_MAX) return
    this.#waiting.push(message)
    if (!this.#isDraining) this.#drain().catch((thrown: unknown) => this.#break(thrown))
  }

  async #drain(): Promise<void> {
    this.#isDraining = true
    try {
      for (let message = this.#waiting.shift(); message !== undefined; message = this.#waiting.shift()) {
        if (message.seq === this.#nextSeq) await unlessUnreachable(this.#take(message))
        else if (message.seq > this.#nextSeq) this.#recoverFromGap()
      }
    } finally {
      this.#isDraining = false
    }
  }

  async #take(message: LogMessage): Promise<void> {
    const { values, fromSeq, follower } = this.#options
    const { end, records } = await verifyMessage(this.#end, message, values)
    const firstSeq = records[0]?.seq ?? 0
    // A copy that started at an anchor has no earlier messages, so no gap would reveal the dropped history.
    if ((this.#end?.chain.seq ?? 0) === 0 && firstSeq > fromSeq) throw compacted(firstSeq - 1)
    this.#end = end
    this.#nextSeq = end.messageSeq + 1
    for (const record of records) if (record.seq >= fromSeq && !this.#isStopped) follower.onRecord(record)
  }

  /** Restarts the consumer once per gap. If the new one also skips the message, the stall check investigates. */
  #recoverFromGap(): void {
    if (this.#gapSeq === this.#nextSeq) return
    this.#gapSeq = this.#nextSeq
    this.#consume()
  }

  /** Replaces a stalled consumer if the log has the next message. */
  async #recoverFromStall(): Promise<void> {
    const { service, waits, logger } = this.#options
    const last = await service.last()
    if (last === undefined || last.seq < this.#nextSeq || this.#isDraining || this.#isStopped) return
    await readExistingFrom(service, this.#nextSeq, 1, waits)
    logger.warn({ message: this.#nextSeq }, 'journal stream consumer stalled; starting a new one')
    this.#consume()
  }

  #break(thrown: unknown): void {
    if (this.#isStopped) return
    this.stop()
    if (!isKonorError(thrown)) throw thrown
    if (thrown.code !== 'KONOR_JOURNAL_CLOSED') this.#options.follower.onBroken(thrown satisfies KonorError)
  }
}
