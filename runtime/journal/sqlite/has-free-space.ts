import { open, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { closeAfter } from '../../lib/io/close-after.ts'
import { isOutOfSpace } from './journal-error.ts'

/**
 * Tests with a real write whether a directory has space for `sizeBytes`. A quota can run out before the disk does, and
 * SQLite reports that as a disk failure.
 */
export async function hasFreeSpace(directory: string, sizeBytes: number): Promise<boolean> {
  const file = join(directory, 'room')
  try {
    await closeAfter(await open(file, 'w', 0o600), async handle => {
      await handle.writeFile(Buffer.alloc(sizeBytes))
      // Some file systems report a lack of space only on sync.
      await handle.datasync()
    })
    return true
  } catch (error) {
    if (isOutOfSpace(error)) return false
    throw error
  } finally {
    await rm(file, { force: true })
  }
}
