import { accessSync, constants, existsSync } from 'node:fs'
import { homedir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import process from 'node:process'
import { usageError } from '../arguments.ts'

type Environment = Readonly<Record<string, string | undefined>>

/**
 * Returns the default data directory: a system path for root, otherwise a per-user path. A central and an agent can
 * share it, because the agent uses its own subfolder.
 */
export function defaultDataDir(environment: Environment): string {
  if (process.getuid?.() === 0) return '/var/lib/konor'
  return join(environment['XDG_DATA_HOME'] || join(homeFolder(), '.local', 'share'), 'konor')
}

export function contextsFile(environment: Environment): string {
  return join(environment['XDG_CONFIG_HOME'] || join(homeFolder(), '.config'), 'konor', 'contexts.json')
}

/**
 * Returns the configured or default data directory. Throws `KONOR_CLI_USAGE` if this user cannot write to it, as with
 * a container user that has a numeric ID and no home.
 */
export function writableDataDir(configured: string | undefined, environment: Environment): string {
  const folder = resolve(configured ?? defaultDataDir(environment))
  if (isWritable(folder)) return folder
  throw usageError(`cannot write to ${folder}: specify a writable data directory with --data or KONOR_DATA`)
}

/** Whether this user can write to the folder, or can create it. */
export function isWritable(folder: string): boolean {
  let nearest = folder
  while (!existsSync(nearest) && nearest !== dirname(nearest)) nearest = dirname(nearest)
  try {
    accessSync(nearest, constants.W_OK | constants.X_OK)
    return true
  } catch {
    // The folder belongs to another user, or its file system is read-only.
    return false
  }
}

/** Falls back to `/` for a user without a home. It has none of our files and is not writable. */
function homeFolder(): string {
  try {
    return homedir()
  } catch {
    return '/'
  }
}
