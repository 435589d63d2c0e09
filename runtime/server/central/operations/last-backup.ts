import { chmodSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isoTime } from '../../../lib/ports/iso-time.ts'

/** In a data directory: when its last good backup began, as one line of ISO 8601. It holds no truth. */
const FILE = 'last-backup'

/** Leaves word of a backup for the central of a data directory. Throws where the directory cannot be written. */
export function noteBackup(dataDir: string, wallMs: number): void {
  const file = join(dataDir, FILE)
  writeFileSync(`${file}.new`, `${isoTime(wallMs)}\n`)
  // A backup may be made by root with a strict umask, and central must still read the note.
  chmodSync(`${file}.new`, 0o644)
  renameSync(`${file}.new`, file)
}

/** Wall milliseconds of the last backup; undefined where none was noted, or the note cannot be read. */
export function lastBackupMs(dataDir: string): number | undefined {
  try {
    const text = readFileSync(join(dataDir, FILE), 'utf8').trim()
    // `Date.parse` makes a date even of "1".
    return isoTime(Date.parse(text)) === text ? Date.parse(text) : undefined
  } catch {
    return undefined
  }
}
