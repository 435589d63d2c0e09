import type { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { AppendRequest, JournalHead } from '../../journal/journal.ts'
import { MemoryDisk, MemoryJournal } from '../../journal/memory-journal.ts'
import type { JournalFollower, SharedJournal } from '../../journal/shared-journal.ts'

/**
 * An in-memory journal that several centrals share. Appends reach followers immediately, unless they are partitioned.
 */
export class TestSharedLog {
  readonly disk = new MemoryDisk()
  readonly #followers = new Set<{ seq: number; readonly follower: JournalFollower; readonly of: object }>()
  /** The epochs of the heartbeats received. */
  beats: number[] = []

  open(): TestSharedJournal {
    return new TestSharedJournal(this)
  }

  follow(of: TestSharedJournal, fromSeq: number, follower: JournalFollower): () => void {
    const one = { seq: fromSeq - 1, follower, of }
    this.#followers.add(one)
    this.deliver()
    return () => this.#followers.delete(one)
  }

  deliver(): void {
    for (const one of this.#followers) {
      if ((one.of as TestSharedJournal).isCutOff) continue
      for (const record of this.disk.records.slice(one.seq)) {
        one.seq = record.seq
        one.follower.onRecord(record)
      }
    }
  }

  /** Reports a fatal journal error to the followers of one central. */
  break(of: TestSharedJournal, error: KonorError): void {
    for (const one of this.#followers) if (one.of === of) one.follower.onBroken(error)
  }

  beat(epoch: number, lastSeq?: number): void {
    this.beats.push(epoch)
    for (const { follower, of } of this.#followers)
      if (!(of as TestSharedJournal).isCutOff) follower.onHeartbeat(epoch, lastSeq)
  }
}

/** One central's connection to the shared journal. */
export class TestSharedJournal extends MemoryJournal implements SharedJournal {
  readonly #log: TestSharedLog
  #cut: { readonly isOver: Promise<void>; end(): void } | undefined
  /** Awaited before an append is acknowledged. */
  beforeAnswer: () => Promise<void> = async () => {}

  constructor(log: TestSharedLog) {
    super({ disk: log.disk })
    this.#log = log
  }

  /** While partitioned, no records or heartbeats pass, and linearizable reads block. */
  get isCutOff(): boolean {
    return this.#cut !== undefined
  }

  set isCutOff(isCutOff: boolean) {
    this.#cut?.end()
    this.#cut = undefined
    if (!isCutOff) return
    let end = (): void => {}
    const isOver = new Promise<void>(resolve => (end = resolve))
    this.#cut = { isOver, end }
  }

  override async find(recordId: string): Promise<number | undefined> {
    await this.#cut?.isOver
    return super.find(recordId)
  }

  override async append(request: AppendRequest): Promise<JournalHead> {
    const head = await super.append(request)
    this.#log.deliver()
    await this.beforeAnswer()
    return head
  }

  follow(fromSeq: number, follower: JournalFollower): () => void {
    return this.#log.follow(this, fromSeq, follower)
  }

  async sendHeartbeat(epoch: number, lastSeq?: number): Promise<void> {
    if (!this.isCutOff) this.#log.beat(epoch, lastSeq)
  }
}
