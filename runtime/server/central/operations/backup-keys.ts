import { createReadStream, existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { unreadableFile } from '../../../../actors/domain/errors/unreadable-file.ts'
import { type BackupKeys, decodeBackupStream, isBackupStream, parseKeys } from './backup-stream.ts'

export const NO_CLUSTER_KEY =
  'warning: the backup contains no cluster.key, and central cannot start without it. Store cluster.key and admin.key with the backup'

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

/** Returns those of the named key files that a data directory has. */
export function keysIn(dataDir: string, names: readonly string[]): BackupKeys {
  const found = names.filter(name => existsSync(join(dataDir, name)))
  return Object.fromEntries(found.map(name => [name, readKeys(join(dataDir, name)).toString('base64')]))
}

export function describeSealedWithoutKeys(count: number): string {
  return `${count} sealed ${count === 1 ? 'value needs' : 'values need'} a values.keys that is not included`
}
