import { open } from 'node:fs/promises'
import { closeAfter } from '../lib/io/close-after.ts'

/** Makes directory entries durable. A synced file is still lost if its entry is. */
export function syncDirectory(directory: string): Promise<void> {
  return syncFile(directory)
}

export async function syncFile(file: string): Promise<void> {
  await closeAfter(await open(file, 'r'), handle => handle.sync())
}
