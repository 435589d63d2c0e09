import { open, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { isOutOfSpace } from './journal-error.ts'

/**
 * Tests with a real write whether a directory has space for `sizeBytes`. A quota can run out before the disk does, and
 * SQLite reports that as a disk failure.
 */
export async function hasFreeSpace(directory: string, sizeBytes: number): Promise<boolean> {
  const file = join(directory, 'room')
  try {
    const handle = await open(file, 'w', 0o600)
    try {
      await handle.writeFile(Buffer.alloc(sizeBytes))
      // Some file systems report a lack of space only on sync.
      await handle.datasync()
    } finally {
      await handle.close()
    }
    return true
  } catch (error) {
    if (isOutOfSpace(error)) return false
    throw error
  } finally {
    await rm(file, { force: true })
  }
}
