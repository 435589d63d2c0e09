import type { Digest } from '../../../actors/domain/canonical/digest.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { conflict } from '../../journal/check-append.ts'
import {
  type AppendRequest,
  type Checkpoint,
  type Journal,
  type JournalHead,
  type JournalRecord,
} from '../../journal/journal.ts'
import { MemoryDisk, MemoryJournal } from '../../journal/memory-journal.ts'
import { GENESIS } from '../../journal/record-hash.ts'

/** The storage of a `ForkedJournal`. Pass it to a new one to simulate a restart. */
export class ForkedDisk extends MemoryDisk {
  readonly base: Journal

  private constructor(base: Journal, fork: JournalHead) {
    super(fork)
    this.base = base
  }

  /**
   * Forks after record `seq`, or from an empty journal if it is 0. Throws `KONOR_REPLAY_BEYOND_HEAD` or the errors of
   * `Journal.read`.
   */
  static async at(base: Journal, seq: number): Promise<ForkedDisk> {
    if (seq === 0) return new ForkedDisk(base, GENESIS)
    for await (const { hash, timeline, epoch, timeMs } of base.read(seq, seq))
      return new ForkedDisk(base, { seq, hash, timeline, epoch, timeMs })
    const message = `cannot continue from record ${seq}: it does not exist`
    throw new KonorError('KONOR_REPLAY_BEYOND_HEAD', message, { details: { seq } })
  }
}

/**
 * A copy-on-write fork of a journal. It reads records up to the fork point from the base journal, and appends to an
 * in-memory `ForkedDisk`. A simulation can thus continue a production journal from any point without modifying it.
 * `close` leaves the base journal open.
 */
export class ForkedJournal extends MemoryJournal {
  readonly #base: Journal

  constructor(disk: ForkedDisk) {
    super({ disk })
    this.#base = disk.base
  }

  override async append(request: AppendRequest): Promise<JournalHead> {
    const head = await this.head()
    for (const { id } of request.records) {
      if ((await this.#findInBase(id)) !== undefined)
        throw conflict(`record id ${id} already exists in the journal`, head)
    }
    return this.commit(request)
  }

  override async *read(fromSeq: number, toSeq = Infinity): AsyncGenerator<JournalRecord> {
    const { fork } = this.disk
    const [first, last] = [Math.max(1, fromSeq), Math.min(toSeq, (await this.head()).seq)]
    if (first <= fork.seq) yield* this.#base.read(first, Math.min(last, fork.seq))
    yield* super.read(first, last)
  }

  override async find(recordId: string): Promise<number | undefined> {
    return (await super.find(recordId)) ?? this.#findInBase(recordId)
  }

  override async getBlob(digest: Digest): Promise<Uint8Array | undefined> {
    return (await super.getBlob(digest)) ?? this.#base.getBlob(digest)
  }

  override async getCheckpoint(atSeq = Infinity): Promise<Checkpoint | undefined> {
    const { fork } = this.disk
    const own = await super.getCheckpoint(atSeq)
    return own !== undefined || fork.seq === 0 ? own : this.#base.getCheckpoint(Math.min(atSeq, fork.seq))
  }

  async #findInBase(recordId: string): Promise<number | undefined> {
    const { fork } = this.disk
    const seq = fork.seq === 0 ? undefined : await this.#base.find(recordId)
    return seq === undefined || seq > fork.seq ? undefined : seq
  }
}
