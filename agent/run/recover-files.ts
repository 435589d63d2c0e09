import { lstat, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { withTarget } from './file-target.ts'
import { FolderStore } from './folders/folder-store.ts'
import { isGuardedFile } from './rendered-files.ts'
import type { FileSpec } from './run-command-options.ts'
import { abandonedCopies, removeAbandonedCheckFolders } from './temporary-copies.ts'
import { installCopy } from './write-files.ts'

/**
 * Cleans up after a `konor run` that was killed during `writeFiles`. If all its copies were complete, they replace the
 * remaining files, so that a start without the agent finds one revision. Otherwise they are removed, because they can
 * contain secrets. Failures are warnings.
 */
export async function recoverFiles(
  files: readonly FileSpec[],
  warn: (message: string) => void,
): Promise<void> {
  const report = (thrown: unknown): void => warn(`could not clean up after an earlier run: ${String(thrown)}`)
  await removeAbandonedCheckFolders().catch(report)
  for (const spec of files)
    if ('prefix' in spec) await new FolderStore(spec, warn).exclusively(async () => {}).catch(report)
  const found = await Promise.all(files.filter(spec => !('prefix' in spec)).map(copiesOf))
  const copies = found
    .flat()
    .sort((one, other) => Number(one.isReady ?? false) - Number(other.isReady ?? false))
  const committed = new Set(copies.filter(copy => copy.isReady).map(copy => copy.writer))
  for (const { file, name, writer } of copies)
    await withTarget(file.path, file, async target => {
      if (await isNewer(target, join(dirname(target), name))) committed.delete(writer)
    }).catch(report)
  for (const { file, name, writer } of copies)
    await withTarget(file.path, file, async target => {
      const copy = join(dirname(target), name)
      // A user's own file can have such a name, as in `app.conf.2.new`.
      if (writer === undefined)
        return warn(
          `${name} may be a temporary copy of ${file.path} that an older version left: if so, delete it`,
        )
      if (committed.has(writer)) {
        await installCopy(target, name)
        return warn(`finished replacing ${file.path} after an interrupted run`)
      }
      await rm(copy, { force: true })
      warn(`removed ${name}, a temporary copy that an interrupted run left`)
    }).catch(report)
}

/** Another instance of the program may have written a later revision in the meantime. */
async function isNewer(target: string, copy: string): Promise<boolean> {
  const existing = await lstat(target).catch(() => undefined)
  return existing !== undefined && existing.mtimeMs > (await lstat(copy)).mtimeMs
}

async function copiesOf(spec: FileSpec) {
  const file = { path: spec.path, isGuarded: isGuardedFile(spec) }
  const copies = await withTarget(file.path, file, async target => {
    const existing = await lstat(target).catch(() => undefined)
    return abandonedCopies(target, [existing?.uid, spec.access?.uid])
    // The folder does not exist yet, or the first write reports why it is unusable.
  }).catch(() => [])
  return copies.map(copy => ({ ...copy, file }))
}
