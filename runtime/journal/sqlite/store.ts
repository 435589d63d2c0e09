import { mkdir, open, rm, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { isKonorError, KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { type Logger, silentLogger } from '../../lib/ports/logger.ts'
import { type DataPaths, type JournalPaths, journalPaths } from '../journal-paths.ts'
import type { JournalHead } from '../journal.ts'
import { GENESIS } from '../record-hash.ts'
import type { Segment } from '../segment-file.ts'
import { syncDirectory } from '../sync-directory.ts'
import { Turns } from '../turns.ts'
import { type Connection, digestIn } from './connection.ts'
import { hasRoom } from './has-room.ts'
import { HeadWitness, type Witnessed } from './head-witness.ts'
import { isOutOfSpace } from './journal-error.ts'
import { type JournalMeta, readMeta } from './meta.ts'
import { type DatabaseOptions, isThere, openDatabase } from './open-database.ts'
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
  /** Make the journal when there is none (default); otherwise that is `KONOR_JOURNAL_MISSING`. */
  readonly create?: boolean
  /** The database file does not grow beyond this: `KONOR_JOURNAL_FULL`. Default: no bound but the disk's. */
  readonly sizeBytesMax?: number
  readonly logger?: Logger
}

/** An open journal's insides, for its own modules: every use of the connection is inside a turn. */
export interface SqliteStore {
  readonly paths: JournalPaths
  readonly connection: Connection
  readonly turns: Turns
  readonly logger: Logger
  /** Undefined when the journal was opened for inspection: nothing may be written then. */
  readonly witness: HeadWitness | undefined
  /** What opening found wrong, when it was for inspection; otherwise that is thrown. */
  readonly openProblem: KonorError | undefined
  /** Set on a read-only disk, where no lock keeps a central out. */
  readonly assertUnchanged?: () => Promise<void>
  meta: JournalMeta
  head: JournalHead
  /** Archived segments in use, in rising order. */
  segments: readonly Segment[]
  /** Set while somebody else reads the database file: it must not change, and no archive in use may go. */
  still: { wasStill: boolean } | undefined
}

/** Opens the files of a journal and checks that nothing acknowledged is missing at its end. */
export async function openStore(dataDir: string, options: StoreOptions = {}): Promise<SqliteStore> {
  const paths = journalPaths(dataDir)
  const { create = true, logger = silentLogger, ...bounds } = options
  const witnessed = HeadWitness.read(paths.witness)
  const acknowledged = witnessed !== undefined && witnessed.seq > 0
  if (acknowledged && !(await isThere(paths.database))) {
    throw lost(`its database is missing, but record ${witnessed.seq} was acknowledged`, witnessed.seq)
  }
  if (await isReadOnly(paths))
    throw new KonorError(
      'KONOR_JOURNAL_IO',
      `${paths.directory} is read-only: check the mount options and this user's permissions`,
    )
  if (create) await makeDirectories(dataDir, paths)
  const spare = await spareLog(paths)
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
  witnessed: Witnessed | undefined,
  logger: Logger,
  options: DatabaseOptions,
): Promise<SqliteStore> {
  const connection = await openDatabase(paths.database, options)
  try {
    await makeDurable(connection, paths)
    const meta = await readMeta(connection)
    const segments = await readSegments(connection)
    const head = await readHead(connection, meta)
    await assertWitnessed(connection, head, witnessed)
    await preallocateWriteAheadLog(paths.writeAheadLog)
    const witness = HeadWitness.start(paths.witness, head)
    await syncDirectory(paths.directory)
    return {
      paths,
      connection,
      turns: new Turns(),
      logger,
      witness,
      openProblem: undefined,
      meta,
      head,
      segments,
      still: undefined,
    }
  } catch (error) {
    await connection.close()
    throw error
  }
}

/** What a dead process committed but had not synced. On a full disk it stays in the log, which is synced instead. */
async function makeDurable(connection: Connection, { database, writeAheadLog }: JournalPaths): Promise<void> {
  try {
    await drainWriteAheadLog(connection)
  } catch (error) {
    const isFull =
      isKonorError(error, 'KONOR_JOURNAL_FULL') || !(await hasRoom(dirname(database), WAL_PREALLOCATED_BYTES))
    if (!isFull) throw error
    await syncWriteAheadLog(writeAheadLog)
  }
}

/**
 * Opens a journal or a backup, damaged or not, to be read only. Its witness is left as it is; what it lacks
 * of what was acknowledged is in `openProblem`. With `isStill` another process writes the journal and keeps the
 * database file as it is: neither its lock nor its log is looked at, and the witness is ahead of it. On a
 * read-only disk nothing at all is written.
 */
export async function inspectStore(
  paths: JournalPaths | DataPaths,
  { isStill = false }: { readonly isStill?: boolean } = {},
): Promise<SqliteStore> {
  const readOnly = !isStill && (await isReadOnly(paths)) ? await openReadOnly(paths) : undefined
  const connection =
    readOnly?.connection ??
    (await openDatabase(paths.database, { create: false, ...(isStill ? { reading: 'still' } : {}) }))
  try {
    if (!isStill && readOnly === undefined) await makeDurable(connection, paths)
    const meta = await readMeta(connection)
    const segments = await readSegments(connection)
    const head = await readHead(connection, meta)
    const openProblem = isStill ? undefined : await witnessProblem(connection, head, paths)
    return {
      paths,
      connection,
      turns: new Turns(),
      logger: silentLogger,
      ...readOnly,
      witness: undefined,
      openProblem,
      meta,
      head,
      segments,
      still: undefined,
    }
  } catch (error) {
    await connection.close()
    throw error
  }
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
  // The witness goes last: until the database is closed, it is the one to say what was in its log.
  try {
    await store.connection.close()
  } finally {
    store.witness?.close()
  }
  await store.assertUnchanged?.()
}

/** The head as the rows have it. A journal always keeps its last record as a row. */
export async function readHead(connection: Connection, meta: JournalMeta): Promise<JournalHead> {
  const last = await readLast(connection)
  if (last === undefined && meta.anchor.seq > 0) throw lost('it contains no records', meta.anchor.seq)
  const { seq, hash, timeline, epoch, timeMs } = last ?? GENESIS
  return { seq, hash, timeline: Math.max(timeline, meta.timeline), epoch, timeMs }
}

async function assertWitnessed(
  connection: Connection,
  head: JournalHead,
  witnessed: Witnessed | undefined,
): Promise<void> {
  if (witnessed === undefined) {
    if (head.seq > 0) throw lost('its head file is missing, so its last record cannot be verified', head.seq)
    return
  }
  if (witnessed.seq > head.seq) {
    throw lost(`it ends at record ${head.seq}, but record ${witnessed.seq} was acknowledged`, head.seq + 1)
  }
  if (witnessed.seq === 0) return
  const row = await readHashAt(connection, witnessed.seq)
  if (row === undefined || digestIn(row, 'hash') !== witnessed.hash) {
    throw lost(`record ${witnessed.seq} differs from the acknowledged record`, witnessed.seq)
  }
}

async function makeDirectories(dataDir: string, paths: DataPaths): Promise<void> {
  await mkdir(paths.directory, { recursive: true, mode: 0o700 })
  await syncDirectory(dataDir)
}

function lost(what: string, seq: number): KonorError {
  return new KonorError('KONOR_JOURNAL_CORRUPT', `the journal is damaged: ${what}. Restore a backup`, {
    details: { seq },
  })
}

/**
 * Copies the write-ahead log that a crash left, before SQLite recovers it: it drops all that comes after a
 * damaged page and then deletes the file, and with it what an expert could still read. Gives the copy's name,
 * to be removed when the journal turns out to be sound; undefined when there is no log, or no space for a
 * copy.
 */
async function spareLog({ writeAheadLog }: JournalPaths): Promise<string | undefined> {
  const copy = `${writeAheadLog}.spare`
  try {
    // Not by `copyFile`: the log may be that of a central that runs, and a file that shrinks makes it spin for ever.
    const log = await open(writeAheadLog)
    try {
      await writeFile(copy, log.createReadStream({ autoClose: false, highWaterMark: 1 << 20 }), {
        mode: 0o600,
      })
    } finally {
      await log.close()
    }
    return copy
  } catch (error) {
    const isAbsent = error instanceof Error && 'code' in error && error.code === 'ENOENT'
    if (isAbsent) return undefined
    if (!isOutOfSpace(error)) throw error
    await rm(copy, { force: true })
    return undefined
  }
}
