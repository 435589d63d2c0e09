import { type Digest, digestOfBytes } from '../../actors/domain/canonical/digest.ts'
import { type Faults, noFaults } from '../lib/ports/fault-points.ts'
import { checkAppend, checkCheckpoint, conflict } from './check-append.ts'
import { corruptJournal, damagedBlob, closedJournal } from './journal-errors.ts'
import {
  type AppendRequest,
  type Checkpoint,
  CHECKPOINTS_KEPT_MAX,
  type Journal,
  type JournalHead,
  type JournalRecord,
} from './journal.ts'
import { assertLink, chainRecords, type ChainEnd, GENESIS } from './record-hash.ts'

/**
 * The storage of a `MemoryJournal`. Pass it to a new journal to simulate a restart. Several journals may share one
 * disk. The expected sequence number and the epoch arbitrate their appends, as in a replicated log.
 */
export class MemoryDisk {
  readonly records: JournalRecord[] = []
  readonly seqById = new Map<string, number>()
  readonly blobs = new Map<Digest, Uint8Array>()
  /** Sorted by ascending `seq`. */
  checkpoints: Checkpoint[] = []
  timeline = GENESIS.timeline
  /** The end of the chain before the first record. It differs from `GENESIS` only in a fork of another journal. */
  readonly fork: JournalHead

  constructor(fork = GENESIS) {
    this.fork = fork
  }

  /** Starts a new timeline with the next record, as a restore does. */
  beginTimeline(timeline = this.head().timeline + 1): void {
    this.timeline = timeline
  }

  head(): JournalHead {
    const last = this.records.at(-1) ?? this.fork
    const { seq, hash, timeline, epoch, timeMs } = last
    return { seq, hash, timeline: Math.max(timeline, this.timeline), epoch, timeMs }
  }
}

export interface MemoryJournalOptions {
  readonly disk?: MemoryDisk
  readonly faults?: Faults
}

/** An in-memory journal for the simulator and for tests. */
export class MemoryJournal implements Journal {
  readonly disk: MemoryDisk
  readonly #faults: Faults
  #closed = false

  constructor(options: MemoryJournalOptions = {}) {
    this.disk = options.disk ?? new MemoryDisk()
    this.#faults = options.faults ?? noFaults
  }

  async head(): Promise<JournalHead> {
    this.#assertOpen()
    return this.disk.head()
  }

  async append(request: AppendRequest): Promise<JournalHead> {
    this.#assertOpen()
    return this.commit(request)
  }

  /** Checks and stores an append. It is synchronous, so it is atomic with respect to other appends. */
  protected commit(request: AppendRequest): JournalHead {
    const { disk } = this
    const head = disk.head()
    checkAppend(head, request)
    for (const { id } of request.records) {
      if (disk.seqById.has(id)) throw conflict(`record id ${id} already exists in the journal`, head)
    }
    // Copy the bytes, because the writer may reuse its buffers. `Buffer.slice` would not copy.
    const records = chainRecords(head, request.records).map(copied)
    this.#faults.hit('journal.before-commit')
    for (const { digest, bytes } of request.blobs) disk.blobs.set(digest, Uint8Array.from(bytes))
    for (const record of records) {
      disk.records.push(record)
      disk.seqById.set(record.id, record.seq)
    }
    this.#faults.hit('journal.after-commit')
    return disk.head()
  }

  async *read(fromSeq: number, toSeq?: number): AsyncGenerator<JournalRecord> {
    this.#assertOpen()
    const { records, fork } = this.disk
    const firstSeq = Math.max(fromSeq, fork.seq + 1)
    // Use the last record's sequence number instead of the record count, so that a lost record is detected.
    const headSeq = records.at(-1)?.seq ?? 0
    const lastSeq = Math.min(toSeq ?? headSeq, headSeq)
    // Use the requested position instead of the previous record's `seq`, because a lost record shifts all later ones.
    let end: ChainEnd = { ...(records[firstSeq - fork.seq - 2] ?? fork), seq: firstSeq - 1 }
    for (let seq = firstSeq; seq <= lastSeq; seq++) {
      this.#assertOpen()
      const record = records[seq - fork.seq - 1]
      if (record === undefined) throw corruptJournal(`record ${seq} is missing`, { seq })
      assertLink(end, record)
      yield copied(record)
      end = record
    }
  }

  async find(recordId: string): Promise<number | undefined> {
    this.#assertOpen()
    return this.disk.seqById.get(recordId)
  }

  async getBlob(digest: Digest): Promise<Uint8Array | undefined> {
    this.#assertOpen()
    const bytes = this.disk.blobs.get(digest)
    if (bytes === undefined) return undefined
    if (digestOfBytes(bytes) !== digest) throw damagedBlob(digest)
    return Uint8Array.from(bytes)
  }

  async getCheckpoint(atSeq?: number): Promise<Checkpoint | undefined> {
    this.#assertOpen()
    const limit = atSeq ?? Number.MAX_SAFE_INTEGER
    const found = this.disk.checkpoints.findLast(({ seq }) => seq <= limit)
    return found && { ...found, state: Uint8Array.from(found.state) }
  }

  async putCheckpoint(checkpoint: Checkpoint): Promise<void> {
    this.#assertOpen()
    checkCheckpoint(this.disk.head(), checkpoint)
    const others = this.disk.checkpoints.filter(({ seq }) => seq !== checkpoint.seq)
    const all = [...others, { ...checkpoint, state: Uint8Array.from(checkpoint.state) }].sort(
      (a, b) => a.seq - b.seq,
    )
    this.disk.checkpoints = all.slice(-CHECKPOINTS_KEPT_MAX)
  }

  async close(): Promise<void> {
    this.#closed = true
  }

  #assertOpen(): void {
    if (this.#closed) throw closedJournal()
  }
}

/** Copies the buffers, so that the journal shares none with writers or readers. */
function copied(record: JournalRecord): JournalRecord {
  return { ...record, payload: Uint8Array.from(record.payload), outputs: Uint8Array.from(record.outputs) }
}
