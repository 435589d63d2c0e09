import { rename, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { COPIED_FILE, type JournalPaths } from '../journal-paths.ts'
import { syncDirectory } from '../sync-directory.ts'
import { withCodedErrors } from './journal-error.ts'
import { pathExists } from './open-database.ts'

const TEXT =
  'Written by `konor journal copy`. While this file is named "copying", the copy is unfinished. Run the same command to resume it.\n'

/** Whether a copy into this journal is unfinished. A backup has no copy mark. */
export function hasCopyMark(paths: JournalPaths): Promise<boolean> {
  return 'witness' in paths ? pathExists(markOf(paths)) : Promise.resolve(false)
}

/** Durably creates the mark of an unfinished copy, or renames it to the mark of a finished one. */
export function setCopyMark(paths: JournalPaths, isCopying: boolean): Promise<void> {
  const file = markOf(paths)
  return withCodedErrors('mark the copy', async () => {
    await (isCopying
      ? writeFile(file, TEXT, { mode: 0o600 })
      : rename(file, join(dirname(file), COPIED_FILE)))
    await syncDirectory(dirname(file))
  })
}

function markOf({ database }: JournalPaths): string {
  return join(dirname(database), 'copying')
}
