import { access, constants, stat } from 'node:fs/promises'
import { dirname } from 'node:path'
import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { hasErrorCode } from '../../lib/io/system-error.ts'
import type { JournalPaths } from '../journal-paths.ts'
import { Connection } from './connection.ts'
import { pathExists, openDatabase } from './open-database.ts'

const NOT_WRITABLE = ['EROFS', 'EACCES', 'EPERM']

export interface ReadOnlyDatabase {
  readonly connection: Connection
  /** Throws `KONOR_JOURNAL_BUSY` if the files changed since they were opened, which invalidates the read. */
  assertUnchanged(): Promise<void>
}

/** Whether a database exists that this process cannot write, because of its mount or its permissions. */
export async function isReadOnly({ database }: JournalPaths): Promise<boolean> {
  if (!(await pathExists(database))) return false
  try {
    for (const path of [database, dirname(database)]) await access(path, constants.W_OK)
    return false
  } catch (error) {
    if (hasErrorCode(error, ...NOT_WRITABLE)) return true
    throw error
  }
}

/**
 * Opens a database without writing anything, and recovers a crashed write-ahead log in memory. Throws
 * `KONOR_JOURNAL_LOCKED` if a central is running on the same files, for example through another mount.
 */
export async function openReadOnly(paths: JournalPaths): Promise<ReadOnlyDatabase> {
  const { database, writeAheadLog } = paths
  const hasLog = await pathExists(writeAheadLog)
  // SQLite would report only that it cannot open a file.
  for (const file of hasLog ? [database, writeAheadLog] : [database]) await access(file, constants.R_OK)
  const before = await lastChanges(paths)
  await assertUnlocked(database)
  return {
    connection: await openDatabase(database, { create: false, reading: hasLog ? 'with-log' : 'still' }),
    async assertUnchanged() {
      if ((await lastChanges(paths)) === before) return
      throw new KonorError('KONOR_JOURNAL_BUSY', `${database} changed while it was being read`, {
        help: 'A central started on this journal, so the output is not reliable. Run the command again.',
      })
    },
  }
}

/** SQLite first requests a shared lock, which a running central blocks. Its next step always fails without writing. */
async function assertUnlocked(database: string): Promise<void> {
  const connection = await Connection.open(database, { create: false, reading: 'locked' })
  try {
    await connection.exec('PRAGMA locking_mode = EXCLUSIVE; PRAGMA application_id')
  } catch (error) {
    if (!isKonorError(error) || error.code === 'KONOR_JOURNAL_LOCKED') throw error
  } finally {
    await connection.close()
  }
}

async function lastChanges({ database, writeAheadLog }: JournalPaths): Promise<string> {
  const changes: number[] = []
  for (const file of [database, writeAheadLog]) {
    if (!(await pathExists(file))) continue
    const { mtimeMs, size } = await stat(file)
    changes.push(mtimeMs, size)
  }
  return changes.join()
}
