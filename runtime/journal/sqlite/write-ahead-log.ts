import { type FileHandle, open } from 'node:fs/promises'
import { closeAfter } from '../../lib/io/close-after.ts'
import type { Connection } from './connection.ts'
import { isOutOfSpace } from './journal-error.ts'
import { PAGE_BYTES, WAL_PAGES } from './open-database.ts'

const FRAME_HEADER_BYTES = 24
const FILE_HEADER_BYTES = 32
/** The last commit before a checkpoint may overshoot by a few pages. */
const SLACK_PAGES = 64
export const WAL_PREALLOCATED_BYTES =
  FILE_HEADER_BYTES + (WAL_PAGES + SLACK_PAGES) * (PAGE_BYTES + FRAME_HEADER_BYTES)

/**
 * Durably copies every committed page into the database file and restarts the log. After a crash, this also syncs
 * commits that the crashed process had not synced, which must not be exposed before then.
 */
export async function drainWriteAheadLog(connection: Connection): Promise<void> {
  await connection.all('PRAGMA wal_checkpoint(RESTART)')
}

/** Syncs the log itself, for when there is no space to drain it. */
export async function syncWriteAheadLog(file: string): Promise<void> {
  await closeAfter(await open(file, 'r+'), handle => handle.datasync())
}

/** Restarts the log and resets its file to the usual size. */
export async function shortenWriteAheadLog(connection: Connection, file: string): Promise<void> {
  await connection.all('PRAGMA wal_checkpoint(TRUNCATE)')
  await preallocateWriteAheadLog(file)
}

/**
 * Zero-fills the log file to the size that it reaches between checkpoints. Syncing a file that does not grow writes no
 * metadata and takes about half the time. SQLite reads zeros as the end of the log.
 */
export async function preallocateWriteAheadLog(file: string): Promise<void> {
  await closeAfter(await open(file, 'a'), async handle => {
    const { size } = await handle.stat()
    if (size < WAL_PREALLOCATED_BYTES) await tryPreallocate(handle, size)
  })
}

async function tryPreallocate(handle: FileHandle, size: number): Promise<void> {
  try {
    await handle.writeFile(Buffer.alloc(WAL_PREALLOCATED_BYTES - size))
    await handle.datasync()
  } catch (error) {
    if (!isOutOfSpace(error)) throw error
    // Do not spend the last free space on speed. Release it and let the log grow on demand.
    await handle.truncate(size)
  }
}

/**
 * Resolves the outcome of a failed commit. Its pages may be complete in the log but uncounted, and crash recovery
 * would revive them. Restarting the log and syncing a small commit over its start prevents that.
 */
export async function resolveFailedCommit(connection: Connection): Promise<void> {
  await drainWriteAheadLog(connection)
  await connection.exec('UPDATE meta SET settled = settled + 1')
}
