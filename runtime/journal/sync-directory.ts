import { open } from 'node:fs/promises'

/** Makes directory entries durable. A synced file is still lost if its entry is. */
export function syncDirectory(directory: string): Promise<void> {
  return syncFile(directory)
}

export async function syncFile(file: string): Promise<void> {
  const handle = await open(file, 'r')
  try {
    await handle.sync()
  } finally {
    await handle.close()
  }
}
