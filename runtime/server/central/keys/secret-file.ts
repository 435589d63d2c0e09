import { readFileSync } from 'node:fs'
import { link, mkdir, mkdtemp, open, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { unreadableFile } from '../../../../actors/domain/errors/unreadable-file.ts'
import { syncDirectory } from '../../../journal/sync-directory.ts'

/** Returns undefined for a missing file. Throws `KONOR_CLI_FILE_UNREADABLE` with the file and the cause. */
export function readIfExists(file: string): Uint8Array | undefined {
  try {
    return readFileSync(file)
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw unreadableFile(`cannot read ${file}`, cause)
  }
}

/** Writes atomically (temp file, fsync, rename, directory fsync). After a crash the file is complete or absent. */
export async function writeSecret(directory: string, name: string, content: Uint8Array): Promise<void> {
  await mkdir(directory, { recursive: true, mode: 0o700 })
  const temporary = join(directory, `.${name}.new`)
  // An existing file would keep its owner and mode, and a backup's directory may be shared.
  await rm(temporary, { force: true })
  const handle = await open(temporary, 'wx', 0o600)
  try {
    await handle.writeFile(content)
    await handle.sync()
  } finally {
    await handle.close()
  }
  await rename(temporary, join(directory, name))
  await syncDirectory(directory)
}

/** Like `writeSecret`, but does not overwrite a file that was created concurrently. */
export async function writeFirstSecret(directory: string, name: string, content: Uint8Array): Promise<void> {
  await mkdir(directory, { recursive: true, mode: 0o700 })
  const own = await mkdtemp(join(directory, `.${name}.`))
  const [from, to] = [join(own, name), join(directory, name)]
  try {
    await writeSecret(own, name, content)
    await link(from, to).catch((cause: NodeJS.ErrnoException) => {
      // Some shared storage does not support hard links.
      if (cause.code !== 'EEXIST') return rename(from, to)
    })
    await syncDirectory(directory)
  } finally {
    await rm(own, { recursive: true })
  }
}
