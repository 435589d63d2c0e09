import { open } from 'node:fs/promises'

/** Makes directory entries durable. A synced file is still lost if its entry is. */
export async function syncDirectory(directory: string): Promise<void> {
  const handle = await open(directory, 'r')
  try {
    await handle.sync()
  } finally {
    await handle.close()
  }
}
