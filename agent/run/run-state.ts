// What `konor run` remembers across restarts and reboots.
import { createHash } from 'node:crypto'
import { mkdir } from 'node:fs/promises'
import { homedir } from 'node:os'
import { join, resolve } from 'node:path'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'

/** Returns a path in the state directory that only this `identity` uses. */
export function statePath(kind: 'checks' | 'files' | 'folders', identity: unknown): string {
  const base =
    process.env['XDG_STATE_HOME'] ||
    (process.geteuid?.() === 0 ? '/var/lib' : join(homeFolder(), '.local/state'))
  return resolve(base, 'konor-run', kind, fingerprintOf(identity))
}

/** A container can run as a user ID that has no account. */
function homeFolder(): string {
  try {
    return homedir()
  } catch (cause) {
    const message = 'this user has no home directory: set XDG_STATE_HOME to a writable folder'
    throw new KonorError('KONOR_RUN_FILE_FAILED', message, { cause })
  }
}

/** The folder is private, because saved files can contain secrets. */
export async function makeStateFolder(path: string): Promise<void> {
  await mkdir(path, { recursive: true, mode: 0o700 }).catch((cause: unknown) => {
    throw new Error(`${(cause as Error).message}: set XDG_STATE_HOME to a writable folder`, { cause })
  })
}

/** A short hash of bytes or of a JSON value. */
export function fingerprintOf(value: unknown): string {
  const bytes = Buffer.isBuffer(value) ? value : JSON.stringify(value)
  return createHash('sha256').update(bytes).digest('hex').slice(0, 32)
}
