import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { journalPaths } from '../../../journal/journal-paths.ts'
import { syncDirectory } from '../../../journal/sync-directory.ts'
import type { Arrival } from '../compose-options.ts'
import { writeSecret } from '../keys/secret-file.ts'

/** Lets the next start on a data directory take over. */
const TAKE_OVER_FILE = 'take-over'

export function writeTakeOver(dataDir: string): Promise<void> {
  return writeSecret(
    dataDir,
    TAKE_OVER_FILE,
    Buffer.from('At its next start, central takes over the nodes and removes this file.\n'),
  )
}

/**
 * What a start has to record. That a journal is a copy stands beside its records and not among them: a copy has the
 * very records of its source, so that the next copy can add to it.
 *
 * @param shared the journal, where it is not the one in the data directory.
 */
export function readArrival(
  { dataDir, takeOver = false }: { readonly dataDir: string; readonly takeOver?: boolean },
  shared?: { readonly isFreshCopy: boolean },
): Arrival {
  const [asked, copied] = [join(dataDir, TAKE_OVER_FILE), journalPaths(dataDir).copied]
  let isTakingOver = takeOver || existsSync(asked)
  let isCopied = shared === undefined && existsSync(copied)
  return {
    get role() {
      if (isTakingOver) return 'take-over'
      return (shared?.isFreshCopy ?? isCopied) ? 'copied' : undefined
    },
    async recorded() {
      const marks = [...(isCopied ? [copied] : []), ...(isTakingOver ? [asked] : [])]
      isTakingOver = isCopied = false
      for (const file of marks) {
        await rm(file, { force: true })
        await syncDirectory(dirname(file))
      }
    },
  }
}
