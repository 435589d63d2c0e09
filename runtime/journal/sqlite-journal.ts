import { dirname } from 'node:path'
import type { Digest } from '../../actors/domain/canonical/digest.ts'
import { isKonorError, KonorError } from '../../actors/domain/errors/konor-error.ts'
import { type Faults, noFaults } from '../lib/ports/fault-points.ts'
import { checkAppend, checkCheckpoint, invalid } from './check-append.ts'
import { type CopyableJournal, unfinishedCopy } from './copy-journal.ts'
import type { AppendRequest, Checkpoint, JournalHead, JournalRecord } from './journal.ts'
import { type DataPaths, type JournalPaths, journalPaths } from './journal-paths.ts'
import { chainRecords } from './record-hash.ts'
import { anchorMissing, compacted } from './retention.ts'
import { RecordWriter } from './sqlite/append-records.ts'
import { markBlobsReferenced, readBlob } from './sqlite/blobs.ts'
import { insertCheckpoint, readCheckpoint, storedCheckpoint, writeCheckpoint } from './sqlite/checkpoints.ts'
import { hasCopyMark, setCopyMark } from './sqlite/copy-mark.ts'
import { hasFreeSpace } from './sqlite/has-free-space.ts'
import { withCodedErrors } from './sqlite/journal-error.ts'
import { writeMeta } from './sqlite/meta.ts'
import { upgradeDatabase } from './sqlite/open-database.ts'
import { readBatches, verifyTail } from './sqlite/read-chain.ts'
import { type LossCheck, lossCheck } from './sqlite/loss-check.ts'
import { isReadOnly } from './sqlite/read-only.ts'
import { findRecord } from './sqlite/record-reader.ts'
import {
  closeStore,
  type InspectOptions,
  inspectStore,
  openStore,
  readHead,
  type SqliteStore,
  type StoreOptions,
} from './sqlite/store.ts'
import { resolveFailedCommit } from './sqlite/write-ahead-log.ts'

export interface SqliteJournalOptions extends StoreOptions {
  readonly faults?: Faults
  /** Opens the journal even if it is an unfinished copy. */
  readonly mayBeUnfinished?: boolean
}

/**
 * The embedded journal: one SQLite file in `DIR/journal` with a single writer process. An append is one write-ahead
 * log commit and one sync, regardless of its record count, so the caller should batch (group commit). The README in
 * this folder lists the guarantees and the effect of each kind of damage.
 */
export class SqliteJournal implements CopyableJournal {
  /** Only for the journal's own modules: compaction, verification and backup. */
  readonly store: SqliteStore
  /** Returns `KONOR_JOURNAL_LOST` if the database was deleted or replaced since it was opened. */
  readonly loss: LossCheck
  readonly #faults: Faults
  readonly #writer: RecordWriter
  /** A failed commit may have reached the disk. `store.head` is unreliable until that is resolved. */
  #isCommitInDoubt = false
  #hasCurrentFormat = false

  private constructor(store: SqliteStore, faults: Faults) {
    this.store = store
    this.loss = lossCheck(store.paths.database)
    this.#faults = faults
    this.#writer = new RecordWriter(store.connection)
  }

  /**
   * Opens or creates the journal of a data directory. Throws `KONOR_JOURNAL_LOCKED`, `…_FOREIGN`, `…_NEWER_FORMAT`,
   * `…_CORRUPT` (a damaged tail or lost acknowledged records), `…_MISSING`, `…_UNFINISHED_COPY` or `…_IO`.
   */
  static async open(dataDir: string, options: SqliteJournalOptions = {}): Promise<SqliteJournal> {
    const { faults = noFaults, mayBeUnfinished = false, ...storeOptions } = options
    const store = await withCodedErrors(`open the journal in ${dataDir}`, () =>
      openStore(dataDir, storeOptions),
    )
    try {
      if (!mayBeUnfinished && (await hasCopyMark(store.paths))) throw unfinishedCopy(`in ${dataDir}`)
      await verifyTail(store)
    } catch (error) {
      await closeStore(store)
      throw error
    }
    return new SqliteJournal(store, faults)
  }

  /**
   * Opens a possibly damaged journal or backup, for example for `verifyJournal`. The tail is not verified and appends
   * are rejected. For `snapshot`, see `inspectStore`.
   */
  static async inspect(
    paths: JournalPaths | DataPaths,
    options: InspectOptions = {},
  ): Promise<SqliteJournal> {
    const store = await withCodedErrors('read the journal', () => inspectStore(paths, options))
    return new SqliteJournal(store, noFaults)
  }

  /** Like `open`, but only reads an existing journal, which may be on a read-only disk. */
  static async openToRead(dataDir: string, { mayBeUnfinished = false } = {}): Promise<SqliteJournal> {
    const paths = journalPaths(dataDir)
    if (!(await withCodedErrors('read the journal', () => isReadOnly(paths))))
      return await SqliteJournal.open(dataDir, { create: false, mayBeUnfinished })
    if (!mayBeUnfinished && (await hasCopyMark(paths))) throw unfinishedCopy(`in ${dataDir}`)
    const journal = await SqliteJournal.inspect(paths)
    const { openProblem } = journal.store
    if (openProblem === undefined) return journal
    await journal.close()
    throw openProblem
  }

  head(): Promise<JournalHead> {
    return this.#enqueue(async () => this.store.head)
  }

  append(request: AppendRequest): Promise<JournalHead> {
    return this.#enqueue(async () => {
      const { store } = this
      if (store.witness === undefined)
        throw invalid('cannot append to a journal that was opened for inspection')
      const loss = this.loss()
      if (loss !== undefined) throw loss
      checkAppend(store.head, request)
      const records = chainRecords(store.head, request.records)
      await this.#upgrade()
      this.#faults.hit('journal.before-commit')
      try {
        await this.#writer.append(store.head, records, request.blobs)
      } catch (thrown) {
        const error = await asFullDisk(store, thrown)
        this.#isCommitInDoubt = isKonorError(error, 'KONOR_JOURNAL_AMBIGUOUS')
        throw error
      }
      const last = records.at(-1)
      if (last !== undefined) this.#advance(last)
      this.#faults.hit('journal.after-commit')
      return store.head
    })
  }

  beginTimeline(timeline: number): Promise<void> {
    return this.#enqueue(async () => {
      const { store } = this
      await this.#upgrade()
      const meta = { ...store.meta, timeline }
      await writeMeta(store.connection, meta)
      store.meta = meta
      store.head = { ...store.head, timeline }
    })
  }

  beginCopy(): Promise<void> {
    return setCopyMark(this.store.paths, true)
  }

  endCopy(isOutdated = false): Promise<void> {
    return setCopyMark(this.store.paths, false, isOutdated)
  }

  async anchorSeq(): Promise<number> {
    return this.store.meta.anchor.seq
  }

  async beginAtAnchor(checkpoint: Checkpoint, first: JournalRecord): Promise<void> {
    const stored = await storedCheckpoint(checkpoint)
    return this.#enqueue(async () => {
      const { store } = this
      await this.#upgrade()
      const meta = { ...store.meta, anchor: { seq: checkpoint.seq, hash: first.prevHash } }
      // Use one transaction, because a journal with an anchor and no record counts as damaged.
      await store.connection.transaction(async () => {
        await writeMeta(store.connection, meta)
        await writeCheckpoint(store.connection, stored)
        await this.#writer.insert(first)
      })
      store.meta = meta
      this.#advance(first)
    })
  }

  keepBlobs(digests: readonly Digest[], namedSeq: number): Promise<readonly Digest[]> {
    return this.#enqueue(async () => {
      await this.#upgrade()
      const { connection } = this.store
      return await connection.transaction(() => markBlobsReferenced(connection, digests, namedSeq))
    })
  }

  async *read(fromSeq: number, toSeq?: number): AsyncGenerator<JournalRecord> {
    const head = await this.head()
    const pieces = readBatches(this.store, Math.max(fromSeq, 1), Math.min(toSeq ?? head.seq, head.seq))
    for await (const piece of pieces) for (const record of piece) yield record
  }

  find(recordId: string): Promise<number | undefined> {
    return this.#enqueue(() => findRecord(this.store.connection, recordId))
  }

  getBlob(digest: Digest): Promise<Uint8Array | undefined> {
    return this.#enqueue(async () => (await readBlob(this.store.connection, digest))?.bytes)
  }

  getCheckpoint(atSeq?: number): Promise<Checkpoint | undefined> {
    return this.#enqueue(async () => {
      const { connection, head, logger, meta } = this.store
      const limit = atSeq ?? head.seq
      const found = await readCheckpoint(connection, limit, seq => {
        logger.warn({ seq }, 'ignoring a damaged checkpoint')
      })
      const { seq: anchorSeq } = meta.anchor
      if (found !== undefined || anchorSeq === 0) return found
      throw limit < anchorSeq ? compacted(anchorSeq) : anchorMissing(anchorSeq)
    })
  }

  async putCheckpoint(checkpoint: Checkpoint): Promise<void> {
    const head = await this.head()
    checkCheckpoint(head, checkpoint)
    const stored = await storedCheckpoint(checkpoint)
    return this.#enqueue(async () => {
      await this.#upgrade()
      return insertCheckpoint(this.store.connection, stored, this.store.meta.anchor.seq)
    })
  }

  async close(): Promise<void> {
    await this.store.turns.close(async () => {
      await this.#writer.close()
      await closeStore(this.store)
    })
  }

  /** Upgrades the file format on the first write, so that a reader leaves the file unchanged. */
  async #upgrade(): Promise<void> {
    if (this.#hasCurrentFormat) return
    try {
      await upgradeDatabase(this.store.connection)
      await this.#writer.begin()
    } catch (error) {
      this.#isCommitInDoubt = isKonorError(error, 'KONOR_JOURNAL_IO')
      throw error
    }
    this.#hasCurrentFormat = true
  }

  /** Advances the head to a durable record and writes it to the witness file. */
  #advance({ seq, hash, timeline, epoch, timeMs }: JournalRecord): void {
    this.store.head = { seq, hash, timeline, epoch, timeMs }
    try {
      this.store.witness?.record({ seq, hash })
    } catch (cause) {
      // The record is durable, but without the witness its loss would go undetected. Do not acknowledge it.
      throw new KonorError('KONOR_JOURNAL_AMBIGUOUS', 'cannot write the head file: check the disk', {
        cause,
      })
    }
  }

  /** Runs `work` with exclusive use of the connection. First re-reads the head if the last commit is in doubt. */
  #enqueue<T>(work: () => Promise<T>): Promise<T> {
    const { store } = this
    return store.turns.run(async () => {
      if (this.#isCommitInDoubt) {
        // Resolving the commit writes to the database file, which invalidates the snapshot that a backup may be
        // reading.
        if (store.snapshot !== undefined) store.snapshot.isValid = false
        await resolveFailedCommit(store.connection)
        store.head = await readHead(store.connection, store.meta)
        this.#isCommitInDoubt = false
      }
      return work()
    })
  }
}

/** Size of the probe write. A disk that accepts it is not full. */
const PROBE_BYTES = 64 * 1024

/**
 * Converts `KONOR_JOURNAL_AMBIGUOUS` to `KONOR_JOURNAL_FULL` if the disk is full. SQLite reports an exhausted quota as
 * a disk failure, but such a commit is not in doubt, because its last page is missing.
 */
async function asFullDisk({ paths }: SqliteStore, error: unknown): Promise<unknown> {
  if (!isKonorError(error, 'KONOR_JOURNAL_AMBIGUOUS')) return error
  const isFull = await hasFreeSpace(dirname(paths.database), PROBE_BYTES).then(
    room => !room,
    () => false,
  )
  if (!isFull) return error
  return new KonorError('KONOR_JOURNAL_FULL', 'no disk space left for the journal: free some and try again', {
    cause: error,
  })
}
