import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import { unreadableFile } from '../../actors/vocabulary/errors/unreadable-file.ts'

/** What a central's data directory holds beside its journal: without them its agents and callers do not know it. */
const KEY_FILES = ['cluster.key', 'admin.key'] as const

/** Where the keys of a backup are: beside it. */
export function keysOfBackup(backup: string): string {
  return `${backup}.keys`
}

/** The keys of one data directory, on their way into a backup. */
export interface KeysToBackUp {
  /** Writes them, readable by their owner only. Answers how many there were. */
  write(): number
}

/**
 * Reads the keys before anything is copied, and throws `KONOR_JOURNAL_TARGET_EXISTS` when `file` holds others: a backup
 * without its keys is found out when it is needed. The same keys may be there from the backup before.
 */
export function keysToBackUp(dataDir: string, file: string): KeysToBackUp {
  const found = KEY_FILES.filter(name => existsSync(join(dataDir, name)))
  const keys = Object.fromEntries(found.map(name => [name, readKeys(join(dataDir, name)).toString('base64')]))
  const text = `${JSON.stringify(keys, null, 2)}\n`
  const isThere = existsSync(file)
  if (isThere && found.length > 0 && readKeys(file).toString('utf8') !== text)
    throw new KonorError(
      'KONOR_JOURNAL_TARGET_EXISTS',
      `${file} is there already, with other keys: they may belong to an older backup. Name a new file, or move it away`,
    )
  return {
    write() {
      if (found.length > 0 && !isThere) writeFileSync(file, text, { mode: 0o600, flag: 'wx' })
      return found.length
    },
  }
}

/** Puts the keys of a backup into a data directory that has none. Answers whether there were any. */
export function restoreKeys(file: string, dataDir: string): boolean {
  if (!existsSync(file)) return false
  const text = readKeys(file).toString('utf8')
  let keys: unknown
  try {
    keys = JSON.parse(text)
  } catch (cause) {
    throw new KonorError('KONOR_CLI_FILE_UNREADABLE', `${file} does not hold the keys of a central`, {
      cause,
      help: 'It stands beside each backup, as `konor backup` wrote it. Take it from there anew.',
    })
  }
  for (const name of KEY_FILES) {
    const encoded = (keys as Readonly<Record<string, unknown>>)[name]
    if (typeof encoded === 'string')
      writeFileSync(join(dataDir, name), Buffer.from(encoded, 'base64'), { mode: 0o600, flag: 'wx' })
  }
  return true
}

function readKeys(file: string): Buffer {
  try {
    return readFileSync(file)
  } catch (cause) {
    throw unreadableFile(`cannot read ${file}`, cause)
  }
}
