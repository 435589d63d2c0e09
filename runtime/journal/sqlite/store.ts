import { mkdir, open, rm, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { closeAfter } from '../../lib/io/close-after.ts'
import { type Logger, silentLogger } from '../../lib/ports/logger.ts'
import { hasErrorCode } from '../../lib/io/system-error.ts'
import { damagedJournal } from '../journal-errors.ts'
import { type DataPaths, type JournalPaths, journalPaths } from '../journal-paths.ts'
import type { JournalHead } from '../journal.ts'
import { GENESIS } from '../record-hash.ts'
import type { Segment } from '../segment-file.ts'
import { syncDirectory } from '../sync-directory.ts'
import { OperationQueue } from '../operation-queue.ts'
import { type Connection, digestIn } from './connection.ts'
import { hasFreeSpace } from './has-free-space.ts'
import { HeadWitness, type WitnessedHead } from './head-witness.ts'
import { isOutOfSpace } from './journal-error.ts'
import { type JournalMeta, readMeta } from './meta.ts'
import { type DatabaseOptions, pathExists, openDatabase } from './open-database.ts'
import { isReadOnly, openReadOnly } from './read-only.ts'
import { readHashAt, readLast } from './record-reader.ts'
import { readSegments } from './segments.ts'
import {
  drainWriteAheadLog,
  preallocateWriteAheadLog,
  syncWriteAheadLog,
  WAL_PREALLOCATED_BYTES,
} from './write-ahead-log.ts'

export interface StoreOptions {
  /** Creates a missing journal (default) instead of throwing `KONOR_JOURNAL_MISSING`. */
  readonly create?: boolean
  /** Maximum database size, beyond which writes fail with `KONOR_JOURNAL_FULL`. Default: the disk's limit. */
  readonly sizeBytesMax?: number
  readonly logger?: Logger
}

export interface InspectOptions {
  /** `acknowledgedSeq` is the witness from before the snapshot began. */
  readonly snapshot?: { readonly acknowledgedSeq: number }
}

/** The internals of an open journal, for its own modules. Every use of the connection must go through `turns`. */
export interface SqliteStore {
  readonly paths: JournalPaths
  readonly connection: Connection
  readonly turns: OperationQueue
  readonly logger: Logger
  /** Undefined if the journal was opened for inspection, which forbids writes. */
  readonly witness?: HeadWitness
  /** The problem found while opening for inspection. A normal open throws it instead. */
  readonly openProblem?: KonorError | undefined
  /** Set on a read-only disk, where no lock excludes a central. */
  readonly assertUnchanged?: () => Promise<void>
  meta: JournalMeta
  head: JournalHead
  /** Archived segments in use, in ascending order. */
  segments: readonly Segment[]
  /**
   * Set while another process reads the database file. The file must not change, and no archive in use may be removed.
   */
  snapshot?: { isValid: boolean } | undefined
}

/** Opens the files of a journal and checks that its tail has every acknowledged record. */
export async function openStore(dataDir: string, options: StoreOptions = {}): Promise<SqliteStore> {
  const paths = journalPaths(dataDir)
  const { create = true, logger = silentLogger, ...bounds } = options
  const witnessed = HeadWitness.read(paths.witness)
  const acknowledged = witnessed !== undefined && witnessed.seq > 0
  if (acknowledged && !(await pathExists(paths.database))) {
    throw lost(`its database is missing, but record ${witnessed.seq} was acknowledged`, witnessed.seq)
  }
  if (await isReadOnly(paths))
    throw new KonorError(
      'KONOR_JOURNAL_IO',
      `${paths.directory} is read-only: check the mount options and this user's permissions`,
    )
  if (create) await makeDirectories(dataDir, paths)
  const spare = await saveLogCopy(paths)
  try {
    const store = await recoverStore(paths, witnessed, logger, { create: create && !acknowledged, ...bounds })
    if (spare !== undefined) await rm(spare)
    return store
  } catch (error) {
    if (spare !== undefined) {
      if (isKonorError(error, 'KONOR_JOURNAL_CORRUPT'))
        logger.error({ spare }, 'kept a copy of the write-ahead log from the crash')
      else await rm(spare)
    }
    throw error
  }
}

async function recoverStore(
  paths: DataPaths,
  witnessed: WitnessedHead | undefined,
  logger: Logger,
  options: DatabaseOptions,
): Promise<SqliteStore> {
  const connection = await openDatabase(paths.database, options)
  try {
    await makeDurable(connection, paths)
    const store = await readStore(connection, paths)
    await assertWitnessed(connection, store.head, witnessed)
    await preallocateWriteAheadLog(paths.writeAheadLog)
    const witness = HeadWitness.start(paths.witness, store.head)
    await syncDirectory(paths.directory)
    return { ...store, logger, witness }
  } catch (error) {
    await connection.close()
    throw error
  }
}

/**
 * Makes durable what a crashed process committed but did not sync. On a full disk, syncs the log instead of draining
 * it.
 */
async function makeDurable(connection: Connection, { database, writeAheadLog }: JournalPaths): Promise<void> {
  try {
    await drainWriteAheadLog(connection)
  } catch (error) {
    const isFull =
      isKonorError(error, 'KONOR_JOURNAL_FULL') ||
      !(await hasFreeSpace(dirname(database), WAL_PREALLOCATED_BYTES))
    if (!isFull) throw error
    await syncWriteAheadLog(writeAheadLog)
  }
}

/**
 * Opens a possibly damaged journal or backup for reading. Leaves the witness unchanged, and reports missing
 * acknowledged records in `openProblem`. With `snapshot`, another process writes the journal and holds the database
 * file unchanged: its lock and log are ignored, and the witness is ahead of it. Writes nothing on a read-only disk.
 */
export async function inspectStore(
  paths: JournalPaths | DataPaths,
  { snapshot }: InspectOptions = {},
): Promise<SqliteStore> {
  const isSnapshot = snapshot !== undefined
  const readOnly = !isSnapshot && (await isReadOnly(paths)) ? await openReadOnly(paths) : undefined
  const connection =
    readOnly?.connection ??
    (await openDatabase(paths.database, { create: false, ...(isSnapshot ? { reading: 'still' } : {}) }))
  try {
    if (!isSnapshot && readOnly === undefined) await makeDurable(connection, paths)
    const store = await readStore(connection, paths)
    const openProblem = isSnapshot
      ? lostTail(store.head, snapshot.acknowledgedSeq)
      : await witnessProblem(connection, store.head, paths)
    return { ...store, ...readOnly, openProblem }
  } catch (error) {
    await connection.close()
    throw error
  }
}

/** Reads the state of an open database into a store that has no witness and logs nothing. */
async function readStore(connection: Connection, paths: JournalPaths): Promise<SqliteStore> {
  const meta = await readMeta(connection)
  const segments = await readSegments(connection)
  const head = await readHead(connection, meta)
  return { paths, connection, turns: new OperationQueue(), logger: silentLogger, meta, head, segments }
}

async function witnessProblem(
  connection: Connection,
  head: JournalHead,
  paths: JournalPaths | DataPaths,
): Promise<KonorError | undefined> {
  if (!('witness' in paths)) return undefined
  try {
    await assertWitnessed(connection, head, HeadWitness.read(paths.witness))
    return undefined
  } catch (error) {
    if (isKonorError(error)) return error
    throw error
  }
}

export async function closeStore(store: SqliteStore): Promise<void> {
  // Close the witness last. Until the database is closed, only the witness records what its log contained.
  try {
    await store.connection.close()
  } finally {
    store.witness?.close()
  }
  await store.assertUnchanged?.()
}

/** Reads the head from the rows. A journal always retains its last record as a row. */
export async function readHead(connection: Connection, meta: JournalMeta): Promise<JournalHead> {
  const last = await readLast(connection)
  if (last === undefined && meta.anchor.seq > 0) throw lost('it contains no records', meta.anchor.seq)
  const { seq, hash, timeline, epoch, timeMs } = last ?? GENESIS
  return { seq, hash, timeline: Math.max(timeline, meta.timeline), epoch, timeMs }
}

async function assertWitnessed(
  connection: Connection,
  head: JournalHead,
  witnessed: WitnessedHead | undefined,
): Promise<void> {
  if (witnessed === undefined) {
    if (head.seq > 0) throw lost('its head file is missing, so its last record cannot be verified', head.seq)
    return
  }
  const loss = lostTail(head, witnessed.seq)
  if (loss !== undefined) throw loss
  if (witnessed.seq === 0) return
  const row = await readHashAt(connection, witnessed.seq)
  if (row === undefined || digestIn(row, 'hash') !== witnessed.hash) {
    throw lost(`record ${witnessed.seq} differs from the acknowledged record`, witnessed.seq)
  }
}

function lostTail({ seq }: JournalHead, acknowledgedSeq: number): KonorError | undefined {
  if (seq >= acknowledgedSeq) return undefined
  return lost(`it ends at record ${seq}, but record ${acknowledgedSeq} was acknowledged`, seq + 1)
}

async function makeDirectories(dataDir: string, paths: DataPaths): Promise<void> {
  await mkdir(paths.directory, { recursive: true, mode: 0o700 })
  await syncDirectory(dataDir)
}

function lost(what: string, seq: number): KonorError {
  return damagedJournal(`${what}. Restore a backup`, { seq })
}

/**
 * Copies the write-ahead log left by a crash before SQLite recovers it. Recovery discards everything after a damaged
 * page and deletes the file, including data that an expert could still salvage. Returns the copy's name, for removal
 * if the journal is intact, or undefined if there is no log or no space.
 */
async function saveLogCopy({ writeAheadLog }: JournalPaths): Promise<string | undefined> {
  const copy = `${writeAheadLog}.spare`
  try {
    // Avoid `copyFile`. The log may belong to a running central, and `copyFile` spins forever on a shrinking file.
    await closeAfter(await open(writeAheadLog), log =>
      writeFile(copy, log.createReadStream({ autoClose: false, highWaterMark: 1 << 20 }), { mode: 0o600 }),
    )
    return copy
  } catch (error) {
    if (hasErrorCode(error, 'ENOENT')) return undefined
    if (!isOutOfSpace(error)) throw error
    await rm(copy, { force: true })
    return undefined
  }
}
