import { mkdir, rename, rm, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { ABANDONED_FILE, COPIED_FILE, type JournalPaths } from '../journal-paths.ts'
import { syncDirectory } from '../sync-directory.ts'
import { withCodedErrors } from './journal-error.ts'
import { pathExists } from './open-database.ts'

const TEXT =
  'Written by `konor journal copy`. While this file is named "copying", the copy is unfinished. Run the same command to resume it.\n'

/** Whether a copy into this journal is unfinished. A backup has no copy mark. */
export function hasCopyMark(paths: JournalPaths): Promise<boolean> {
  return 'witness' in paths ? pathExists(markOf(paths)) : Promise.resolve(false)
}

/** Whether a copy into this journal is unfinished, and no earlier one has finished. */
export async function isUnfinishedFirstCopy(paths: JournalPaths): Promise<boolean> {
  return (await hasCopyMark(paths)) && !(await pathExists(join(dirname(paths.database), COPIED_FILE)))
}

/** Whether this journal's central has moved to NATS. */
export async function isAbandoned(paths: JournalPaths): Promise<boolean> {
  return 'witness' in paths && (await pathExists(join(dirname(paths.database), ABANDONED_FILE)))
}

/** Marks a target before its database exists, so that an early failure leaves no valid empty journal. */
export function markNewCopy(paths: JournalPaths): Promise<void> {
  return withCodedErrors('mark the copy', async () => {
    if (await pathExists(paths.database)) return
    await mkdir(dirname(paths.database), { recursive: true, mode: 0o700 })
    await setCopyMark(paths, true)
  })
}

/**
 * Durably creates the mark of an unfinished copy, or renames it to the mark of a finished one. The copy of an outdated
 * journal is outdated too.
 */
export function setCopyMark(paths: JournalPaths, isCopying: boolean, isOutdated = false): Promise<void> {
  const file = markOf(paths)
  return withCodedErrors('mark the copy', async () => {
    const abandoned = join(dirname(file), ABANDONED_FILE)
    if (isOutdated) await writeFile(abandoned, 'Copied from an outdated journal.\n', { mode: 0o600 })
    await (isCopying
      ? writeFile(file, TEXT, { mode: 0o600 })
      : rename(file, join(dirname(file), COPIED_FILE)))
    if (!isCopying && !isOutdated) await rm(abandoned, { force: true })
    await syncDirectory(dirname(file))
  })
}

function markOf({ database }: JournalPaths): string {
  return join(dirname(database), 'copying')
}
