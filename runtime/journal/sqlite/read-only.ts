import { access, constants, stat } from 'node:fs/promises'
import { dirname } from 'node:path'
import { isKonorError, KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { JournalPaths } from '../journal-paths.ts'
import { Connection } from './connection.ts'
import { isThere, openDatabase } from './open-database.ts'

const NOT_WRITABLE = new Set(['EROFS', 'EACCES', 'EPERM'])

export interface ReadOnlyDatabase {
  readonly connection: Connection
  /** `KONOR_JOURNAL_BUSY` when the files have changed since they were opened: what was read does not count then. */
  assertUnchanged(): Promise<void>
}

/** Whether there is a database that this process cannot open the usual way: by its mount, or by its permissions. */
export async function isReadOnly({ database }: JournalPaths): Promise<boolean> {
  if (!(await isThere(database))) return false
  try {
    for (const path of [database, dirname(database)]) await access(path, constants.W_OK)
    return false
  } catch (error) {
    if (error instanceof Error && 'code' in error && NOT_WRITABLE.has(String(error.code))) return true
    throw error
  }
}

/**
 * Opens a database without writing anything. The write-ahead log that a crash left is recovered in memory. Throws
 * `KONOR_JOURNAL_LOCKED` when a central runs on the same files, as under another mount.
 */
export async function openReadOnly(paths: JournalPaths): Promise<ReadOnlyDatabase> {
  const { database, writeAheadLog } = paths
  const hasLog = await isThere(writeAheadLog)
  // SQLite would say no more than that it cannot open a file.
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

/** SQLite asks for a shared lock first, which a central refuses. What it tries next always fails without writing. */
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
    if (!(await isThere(file))) continue
    const { mtimeMs, size } = await stat(file)
    changes.push(mtimeMs, size)
  }
  return changes.join()
}
