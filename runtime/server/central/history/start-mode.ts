import { existsSync, readFileSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { journalPaths } from '../../../journal/journal-paths.ts'
import { syncDirectory } from '../../../journal/sync-directory.ts'
import type { StartMode } from '../compose-options.ts'
import { writeSecret } from '../keys/secret-file.ts'

/** A marker file that makes the next start on a data directory take over. */
const TAKE_OVER_FILE = 'take-over'
/** The last line of that file, if the takeover also freezes the cluster. */
const FROZEN_LINE = 'frozen\n'

export function writeTakeOver(dataDir: string, isFrozen: boolean): Promise<void> {
  return writeSecret(
    dataDir,
    TAKE_OVER_FILE,
    Buffer.from(
      `At its next start, central takes over the nodes and removes this file.\n${isFrozen ? FROZEN_LINE : ''}`,
    ),
  )
}

/**
 * Returns the start mode that the next claim must record. The copy marker is stored outside the journal's records. A
 * copy must have exactly the records of its source, so that the next copy can append to it.
 * @param shared the journal, if it is not the one in the data directory.
 */
export function readStartMode(
  {
    dataDir,
    takeOver = false,
    frozen = false,
  }: { readonly dataDir: string; readonly takeOver?: boolean; readonly frozen?: boolean },
  shared?: { readonly isFreshCopy: boolean },
): StartMode {
  const [takeOverFile, copied] = [join(dataDir, TAKE_OVER_FILE), journalPaths(dataDir).copied]
  const isMarked = existsSync(takeOverFile)
  let isTakingOver = takeOver || isMarked
  let isCopied = shared === undefined && existsSync(copied)
  return {
    isFrozen: frozen || (isMarked && readFileSync(takeOverFile, 'utf8').endsWith(FROZEN_LINE)),
    get role() {
      if (isTakingOver) return 'take-over'
      return (shared?.isFreshCopy ?? isCopied) ? 'copied' : undefined
    },
    async recorded() {
      const marks = [...(isCopied ? [copied] : []), ...(isTakingOver ? [takeOverFile] : [])]
      isTakingOver = isCopied = false
      for (const file of marks) {
        await rm(file, { force: true })
        await syncDirectory(dirname(file))
      }
    },
  }
}
