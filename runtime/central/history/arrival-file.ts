import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { syncDirectory } from '../../journal/sync-directory.ts'
import type { Arrival } from '../compose-options.ts'
import { readIfThere, writeSecret } from '../secret-file.ts'

/**
 * What the next start on a data directory has to record. It is a file beside the journal, and no record: a copy has the
 * very records of its source, so that the next copy can add to it.
 */
const ARRIVAL_FILE = 'arrival'

export function writeArrival(dataDir: string, role: NonNullable<Arrival['role']>): Promise<void> {
  return writeSecret(dataDir, ARRIVAL_FILE, Buffer.from(`${role}\n`))
}

/** `takeOver` is the flag of `konor up`. A file that says anything else counts as a copy's, which is the safe side. */
export function readArrival(dataDir: string, takeOver = false): Arrival {
  const bytes = readIfThere(join(dataDir, ARRIVAL_FILE))
  const isTakingOver =
    takeOver || (bytes !== undefined && Buffer.from(bytes).toString().trim() === 'take-over')
  let role: Arrival['role'] = isTakingOver ? 'take-over' : bytes && 'copied'
  return {
    get role() {
      return role
    },
    async recorded() {
      if (role === undefined) return
      role = undefined
      await rm(join(dataDir, ARRIVAL_FILE), { force: true })
      await syncDirectory(dataDir)
    },
  }
}
