import { createReadStream, existsSync, readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { unreadableFile } from '../../../../actors/domain/errors/unreadable-file.ts'
import { type BackupKeys, decodeBackupStream, isBackupStream, parseKeys } from './backup-stream.ts'
import { parseRing, RING_FILE } from '../keys/ring-file.ts'
import { writeSecret } from '../keys/secret-file.ts'
import { locationsOf } from './data-locations.ts'

/** Without these files, agents and callers cannot authenticate with a restored central. */
export const IDENTITY_FILES: readonly string[] = ['cluster.key', 'admin.key']
export const KEY_FILES: readonly string[] = [...IDENTITY_FILES, RING_FILE]

export const NO_CLUSTER_KEY =
  "warning: the backup contains no cluster.key, and central cannot start without it. Back up a central's own data directory, or store cluster.key and admin.key with the backup"

/** Returns the keys that a restore of a backup file or a saved stream would use. Throws if they are unreadable. */
export async function keysOfBackup(backup: string): Promise<BackupKeys> {
  return (await isBackupStream(backup))
    ? decodeBackupStream(createReadStream(backup))
    : readBackupKeys(backup)
}

/** Returns the path of a backup's key file. */
export function backupKeysFile(backup: string): string {
  return `${backup}.keys`
}

/** Returns the keys in a backup's key file, or none if that file is missing. */
export function readBackupKeys(backup: string): BackupKeys {
  const file = backupKeysFile(backup)
  const keys = existsSync(file) ? parseKeys(readKeys(file)) : {}
  if (keys !== undefined) return keys
  throw new KonorError('KONOR_CLI_FILE_UNREADABLE', `${file} does not contain central's keys`, {
    help: '`konor backup` writes this file next to each backup. Copy the original file again.',
  })
}

export function readKeys(file: string): Buffer {
  try {
    return readFileSync(file)
  } catch (cause) {
    throw unreadableFile(`cannot read ${file}`, cause)
  }
}

/** Returns the path at which a data directory's central has a key file. */
function keyFileOf(dataDir: string, name: string): string {
  const { clusterKeyFile, valueKeysFile } = locationsOf(dataDir)
  return { 'cluster.key': clusterKeyFile, [RING_FILE]: valueKeysFile }[name] ?? join(dataDir, name)
}

/** Returns those of the named key files that exist, also if central has them outside its data directory. */
export function keysIn(dataDir: string, names: readonly string[]): BackupKeys {
  const found = names.filter(name => existsSync(keyFileOf(dataDir, name)))
  return Object.fromEntries(found.map(name => [name, readKeys(keyFileOf(dataDir, name)).toString('base64')]))
}

/** Throws if central uses one of the named key files outside its data directory, and `keys` lacks it. */
export function requireOutsideKeys(dataDir: string, names: readonly string[], keys: BackupKeys): void {
  const [missing] = names.filter(name => !(name in keys) && keyFileOf(dataDir, name) !== join(dataDir, name))
  if (missing === undefined) return
  throw new KonorError(
    'KONOR_CLI_FILE_UNREADABLE',
    `the backup was written without ${missing}, because ${keyFileOf(dataDir, missing)} is missing or inaccessible`,
    {
      help: 'Run the backup where that file is readable. To store the keys of sealed values yourself, pass `--without-value-keys`.',
    },
  )
}

/** The key file of a new backup. */
export interface KeysToBackUp {
  /** Writes the keys with owner-only permissions and returns their number. Call it after the journal is copied. */
  write(): Promise<number>
}

/**
 * Throws `KONOR_JOURNAL_TARGET_EXISTS` if `file` has keys that the new file would lose, because that would otherwise be
 * noticed only at restore time. The file of an earlier backup is accepted, and gets the current keys of sealed values.
 */
export function keysToBackUp(dataDir: string, file: string, names = KEY_FILES): KeysToBackUp {
  const current = keysIn(dataDir, names)
  const isKept = ([name, key]: [string, string]): boolean =>
    name === RING_FILE
      ? keyIdsOf(key).every(one => keyIdsOf(current[name]).includes(one))
      : current[name] === key
  if (existsSync(file) && Object.keys(current).length > 0) {
    const earlier = parseKeys(readKeys(file))
    if (earlier === undefined || !Object.entries(earlier).every(isKept))
      throw new KonorError(
        'KONOR_JOURNAL_TARGET_EXISTS',
        `${file} already exists with different keys, which may belong to an older backup. Use another file name, or move that file`,
      )
  }
  return {
    async write() {
      // A rotation during the copy may have added a key that sealed one of the journal's values.
      const keys = { ...current, ...(names.includes(RING_FILE) && keysIn(dataDir, [RING_FILE])) }
      const count = Object.keys(keys).length
      const text = `${JSON.stringify(keys, null, 2)}\n`
      if (count > 0) await writeSecret(dirname(file), basename(file), Buffer.from(text))
      return count
    },
  }
}

function keyIdsOf(ring: string | undefined): readonly string[] {
  if (ring === undefined) return []
  return parseRing(RING_FILE, Buffer.from(ring, 'base64').toString()).map(({ id }) => id)
}

export function describeSealedWithoutKeys(count: number): string {
  return `${count} sealed ${count === 1 ? 'value needs' : 'values need'} a values.keys that is not included`
}
