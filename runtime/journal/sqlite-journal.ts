import { dirname } from 'node:path'
import type { Digest } from '../../actors/vocabulary/canonical/digest.ts'
import { isKonorError, KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import { type Faults, noFaults } from '../lib/ports/fault-points.ts'
import { checkAppend, checkCheckpoint, invalid } from './check-append.ts'
import { type CopiedJournal, unfinishedCopy } from './copy-journal.ts'
import type { AppendRequest, Checkpoint, JournalHead, JournalRecord } from './journal.ts'
import { type DataPaths, type JournalPaths, journalPaths } from './journal-paths.ts'
import { chainRecords } from './record-hash.ts'
import { anchorGone, compacted } from './retention.ts'
import { RecordWriter } from './sqlite/append-records.ts'
import { markBlobs, readBlob } from './sqlite/blobs.ts'
import { insertCheckpoint, readCheckpoint, storedCheckpoint, writeCheckpoint } from './sqlite/checkpoints.ts'
import { hasCopyMark, setCopyMark } from './sqlite/copy-mark.ts'
import { hasRoom } from './sqlite/has-room.ts'
import { withCodedErrors } from './sqlite/journal-error.ts'
import { writeMeta } from './sqlite/meta.ts'
import { upgradeDatabase } from './sqlite/open-database.ts'
import { readPieces, verifyTail } from './sqlite/read-chain.ts'
import { isReadOnly } from './sqlite/read-only.ts'
import { findRecord } from './sqlite/record-reader.ts'
import {
  closeStore,
  inspectStore,
  openStore,
  readHead,
  type SqliteStore,
  type StoreOptions,
} from './sqlite/store.ts'
import { settleWriteAheadLog } from './sqlite/write-ahead-log.ts'

export interface SqliteJournalOptions extends StoreOptions {
  readonly faults?: Faults
  /** Opens it also when a copy into it has not finished. */
  readonly mayBeUnfinished?: boolean
}

/**
 * The embedded journal: one SQLite file in `DIR/journal`, written by one process at a time. An append is one commit of
 * its write-ahead log and one sync, however many records it holds: the caller makes the batches. See the README beside
 * this file for the guarantees and for what each damage gives.
 */
export class SqliteJournal implements CopiedJournal {
  /** For the journal's own modules (compaction, verification, backup) only. */
  readonly store: SqliteStore
  readonly #faults: Faults
  readonly #writer: RecordWriter
  /**
   * A commit failed in a way that may have left it on the disk: `store.head` is not to be trusted until that is known.
   */
  #isCommitInDoubt = false
  #isOfOurFormat = false

  private constructor(store: SqliteStore, faults: Faults) {
    this.store = store
    this.#faults = faults
    this.#writer = new RecordWriter(store.connection)
  }

  /**
   * Opens the journal of a data directory, or makes it. Throws `KONOR_JOURNAL_LOCKED`, `…_FOREIGN`,
   * `…_NEWER_FORMAT`, `…_CORRUPT` (a damaged end, or acknowledged records that are gone), `…_MISSING`,
   * `…_UNFINISHED_COPY` or `…_IO`.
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
   * Opens a journal, or a backup, that may be damaged, for `verifyJournal` and the like: its end is not
   * verified, and nothing can be appended. `isStill`: see `inspectStore`.
   */
  static async inspect(
    paths: JournalPaths | DataPaths,
    options: { readonly isStill?: boolean } = {},
  ): Promise<SqliteJournal> {
    const store = await withCodedErrors('read the journal', () => inspectStore(paths, options))
    return new SqliteJournal(store, noFaults)
  }

  /** As `open`, for a journal that is there and is only read: so it may be on a read-only disk. */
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
    return this.#inTurn(async () => this.store.head)
  }

  append(request: AppendRequest): Promise<JournalHead> {
    return this.#inTurn(async () => {
      const { store } = this
      if (store.witness === undefined)
        throw invalid('cannot append to a journal that was opened for inspection')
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
    return this.#inTurn(async () => {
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

  endCopy(): Promise<void> {
    return setCopyMark(this.store.paths, false)
  }

  async anchorSeq(): Promise<number> {
    return this.store.meta.anchor.seq
  }

  async beginAtAnchor(checkpoint: Checkpoint, first: JournalRecord): Promise<void> {
    const stored = await storedCheckpoint(checkpoint)
    return this.#inTurn(async () => {
      const { store } = this
      await this.#upgrade()
      const meta = { ...store.meta, anchor: { seq: checkpoint.seq, hash: first.prevHash } }
      // One commit: a journal with an anchor and no record counts as damaged.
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
    return this.#inTurn(async () => {
      await this.#upgrade()
      const { connection } = this.store
      return await connection.transaction(() => markBlobs(connection, digests, namedSeq))
    })
  }

  async *read(fromSeq: number, toSeq?: number): AsyncGenerator<JournalRecord> {
    const head = await this.head()
    const pieces = readPieces(this.store, Math.max(fromSeq, 1), Math.min(toSeq ?? head.seq, head.seq))
    for await (const piece of pieces) for (const record of piece) yield record
  }

  find(recordId: string): Promise<number | undefined> {
    return this.#inTurn(() => findRecord(this.store.connection, recordId))
  }

  getBlob(digest: Digest): Promise<Uint8Array | undefined> {
    return this.#inTurn(() => readBlob(this.store.connection, digest))
  }

  getCheckpoint(atSeq?: number): Promise<Checkpoint | undefined> {
    return this.#inTurn(async () => {
      const { connection, head, logger, meta } = this.store
      const limit = atSeq ?? head.seq
      const found = await readCheckpoint(connection, limit, seq => {
        logger.warn({ seq }, 'ignoring a damaged checkpoint')
      })
      const { seq: anchorSeq } = meta.anchor
      if (found !== undefined || anchorSeq === 0) return found
      throw limit < anchorSeq ? compacted(anchorSeq) : anchorGone(anchorSeq)
    })
  }

  async putCheckpoint(checkpoint: Checkpoint): Promise<void> {
    const head = await this.head()
    checkCheckpoint(head, checkpoint)
    const stored = await storedCheckpoint(checkpoint)
    return this.#inTurn(async () => {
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

  /** The first write makes the file one of our format. A program that only reads leaves it as it is. */
  async #upgrade(): Promise<void> {
    if (this.#isOfOurFormat) return
    try {
      await upgradeDatabase(this.store.connection)
      await this.#writer.begin()
    } catch (error) {
      this.#isCommitInDoubt = isKonorError(error, 'KONOR_JOURNAL_IO')
      throw error
    }
    this.#isOfOurFormat = true
  }

  /** Moves the head to a record that is durable, and notes it in the witness file. */
  #advance({ seq, hash, timeline, epoch, timeMs }: JournalRecord): void {
    this.store.head = { seq, hash, timeline, epoch, timeMs }
    try {
      this.store.witness?.note({ seq, hash })
    } catch (cause) {
      // The record is durable, but without the witness a later loss of it would go unnoticed. So it is not
      // acknowledged.
      throw new KonorError('KONOR_JOURNAL_AMBIGUOUS', 'cannot write the head file: check the disk', {
        cause,
      })
    }
  }

  /** Runs `work` alone on the connection. If the last commit is in doubt, it first finds out where the journal ends. */
  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const { store } = this
    return store.turns.take(async () => {
      if (this.#isCommitInDoubt) {
        // Settling writes to the database file, so a backup that is reading it now has to hear that it moved.
        if (store.still !== undefined) store.still.wasStill = false
        await settleWriteAheadLog(store.connection)
        store.head = await readHead(store.connection, store.meta)
        this.#isCommitInDoubt = false
      }
      return work()
    })
  }
}

/** Size of the test write: a disk that takes this much is not full. */
const ROOM_BYTES = 64 * 1024

/**
 * Turns `KONOR_JOURNAL_AMBIGUOUS` into `KONOR_JOURNAL_FULL` when the disk has no room. SQLite reports a quota that is
 * used up as it reports a broken disk; but without room the commit is not in doubt, since its last page is missing.
 */
async function asFullDisk({ paths }: SqliteStore, error: unknown): Promise<unknown> {
  if (!isKonorError(error, 'KONOR_JOURNAL_AMBIGUOUS')) return error
  const isFull = await hasRoom(dirname(paths.database), ROOM_BYTES).then(
    room => !room,
    () => false,
  )
  if (!isFull) return error
  return new KonorError('KONOR_JOURNAL_FULL', 'no disk space left for the journal: free some and try again', {
    cause: error,
  })
}
