import { chmodSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isoTime } from '../../../lib/text/iso-time.ts'

/**
 * File in the data directory with the start time of the last successful backup, as one ISO 8601 line. It is only
 * informational.
 */
const FILE = 'last-backup'

/** Records the time of a backup in a data directory. Throws if the directory is not writable. */
export function recordBackup(dataDir: string, wallMs: number): void {
  const file = join(dataDir, FILE)
  writeFileSync(`${file}.new`, `${isoTime(wallMs)}\n`)
  // Root may run the backup with a strict umask, and central must still be able to read the file.
  chmodSync(`${file}.new`, 0o644)
  renameSync(`${file}.new`, file)
}

/** Returns the wall clock time of the last backup, or undefined if none is recorded or the file is unreadable. */
export function lastBackupMs(dataDir: string): number | undefined {
  try {
    const text = readFileSync(join(dataDir, FILE), 'utf8').trim()
    // `Date.parse` accepts even "1".
    return isoTime(Date.parse(text)) === text ? Date.parse(text) : undefined
  } catch {
    return undefined
  }
}
