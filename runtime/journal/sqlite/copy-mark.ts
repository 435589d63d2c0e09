import { rm, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { JournalPaths } from '../journal-paths.ts'
import { syncDirectory } from '../sync-directory.ts'
import { withCodedErrors } from './journal-error.ts'
import { isThere } from './open-database.ts'

const TEXT = '`konor journal copy` has not finished writing this journal. The same command goes on with it.\n'

/** Whether a copy into this journal has begun and not ended. A backup has no such mark. */
export function hasCopyMark(paths: JournalPaths): Promise<boolean> {
  return 'witness' in paths ? isThere(markOf(paths)) : Promise.resolve(false)
}

/** Sets or removes the file that says so. Durable when it resolves. */
export function setCopyMark(paths: JournalPaths, isCopying: boolean): Promise<void> {
  const file = markOf(paths)
  return withCodedErrors('mark the copy', async () => {
    await (isCopying ? writeFile(file, TEXT, { mode: 0o600 }) : rm(file, { force: true }))
    await syncDirectory(dirname(file))
  })
}

function markOf({ database }: JournalPaths): string {
  return join(dirname(database), 'copying')
}
