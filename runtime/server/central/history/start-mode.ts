import { existsSync, readFileSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { journalPaths } from '../../../journal/journal-paths.ts'
import { syncDirectory } from '../../../journal/sync-directory.ts'
import type { StartMode } from '../compose-options.ts'
import { writeSecret } from '../keys/secret-file.ts'

/** A marker file that makes the next start on a data directory take over. */
const TAKE_OVER_FILE = 'take-over'
/** The last line of that file, for an explicit `--frozen` or `--no-frozen`. */
const [FROZEN_LINE, OPEN_LINE] = ['frozen\n', 'open\n']

/** @param frozen Undefined for the default, a freeze that ends automatically. */
export function writeTakeOver(dataDir: string, frozen: boolean | undefined): Promise<void> {
  const line = frozen === undefined ? '' : frozen ? FROZEN_LINE : OPEN_LINE
  return writeSecret(
    dataDir,
    TAKE_OVER_FILE,
    Buffer.from(`At its next start, central takes over the nodes and removes this file.\n${line}`),
  )
}

function frozenIn(takeOverFile: string): boolean | undefined {
  const text = readFileSync(takeOverFile, 'utf8')
  return text.endsWith(OPEN_LINE) ? false : text.endsWith(FROZEN_LINE) || undefined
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
    frozen,
  }: { readonly dataDir: string; readonly takeOver?: boolean; readonly frozen?: boolean | undefined },
  shared?: { readonly isFreshCopy: boolean },
): StartMode {
  const [takeOverFile, copied] = [join(dataDir, TAKE_OVER_FILE), journalPaths(dataDir).copied]
  const isMarked = existsSync(takeOverFile)
  let isTakingOver = takeOver || isMarked
  let isCopied = shared === undefined && existsSync(copied)
  const isFrozen = frozen ?? (isMarked ? frozenIn(takeOverFile) : undefined)
  return {
    thaws: isFrozen === undefined ? 'automatically' : isFrozen ? 'manually' : undefined,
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
