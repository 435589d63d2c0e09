// A directory of backup streams, named `CLUSTER.TIME.backup`.
import { readdirSync } from 'node:fs'
import { open, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { syncDirectory } from '../../../journal/sync-directory.ts'
import { closeAfter } from '../../../lib/io/close-after.ts'
import { isoTime } from '../../../lib/text/iso-time.ts'

const NAME = /^([\w-]+)\.(\d{4}-\d\d-\d\d)T(\d\d)-(\d\d)-(\d\d\.\d{3})Z\.backup(\.partial)?$/
/** No backup writes for this long, so an older partial file belongs to one that was killed. */
const PARTIAL_MS_MAX = 3_600_000

export interface StoredBackup {
  readonly file: string
  readonly cluster: string
  readonly wallMs: number
}

/** Returns the complete backups, the newest first. */
export function listBackups(directory: string): readonly StoredBackup[] {
  return filesIn(directory)
    .filter(({ isPartial }) => !isPartial)
    .toSorted((one, other) => other.wallMs - one.wallMs)
}

/** Writes a stream that only its owner can read, and returns its path. The file is complete or absent. */
export async function storeBackup(
  directory: string,
  { cluster, wallMs }: Omit<StoredBackup, 'file'>,
  stream: AsyncIterable<Uint8Array>,
): Promise<string> {
  const file = join(directory, `${cluster}.${isoTime(wallMs).replaceAll(':', '-')}.backup`)
  const partial = `${file}.partial`
  for (const one of filesIn(directory))
    if (one.isPartial && wallMs - one.wallMs > PARTIAL_MS_MAX) await rm(one.file, { force: true })
  const handle = await open(partial, 'wx', 0o600)
  try {
    await closeAfter(handle, async () => {
      await writeFile(handle, stream)
      await handle.sync()
    })
    await rename(partial, file)
  } finally {
    await rm(partial, { force: true })
  }
  await syncDirectory(directory)
  return file
}

/**
 * Deletes a cluster's backups from before a time, and returns their number. Those of other clusters stay, because a
 * central that has lost its volume starts a new cluster, whose schedule must not delete what a restore needs.
 */
export async function pruneBackups(directory: string, cluster: string, beforeMs: number): Promise<number> {
  const old = listBackups(directory).filter(one => one.cluster === cluster && one.wallMs < beforeMs)
  for (const { file } of old) await rm(file, { force: true })
  return old.length
}

function filesIn(directory: string): readonly (StoredBackup & { readonly isPartial: boolean })[] {
  return readdirSync(directory).flatMap(name => {
    const [, cluster, day, hours, minutes, seconds, partial] = NAME.exec(name) ?? []
    if (cluster === undefined) return []
    const wallMs = Date.parse(`${day}T${hours}:${minutes}:${seconds}Z`)
    return [{ file: join(directory, name), cluster, wallMs, isPartial: partial !== undefined }]
  })
}
