import { accessSync, constants, existsSync } from 'node:fs'
import { homedir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import process from 'node:process'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'

type Environment = Readonly<Record<string, string | undefined>>

/**
 * Where programs keep their data unless told: the system's place as root, the user's otherwise. A central and an agent
 * may share it: the agent keeps to a folder of its own in it.
 */
export function defaultDataDir(environment: Environment): string {
  if (process.getuid?.() === 0) return '/var/lib/konor'
  return join(environment['XDG_DATA_HOME'] || join(homeFolder(), '.local', 'share'), 'konor')
}

/** The file of saved contexts. */
export function contextsFile(environment: Environment): string {
  return join(environment['XDG_CONFIG_HOME'] || join(homeFolder(), '.config'), 'konor', 'contexts.json')
}

/**
 * Where a program is to keep its data: what it was told, or the usual place. Throws `KONOR_CLI_USAGE` when this user
 * may not write there, as one in a container that has a number and no home.
 */
export function writableDataDir(told: string | undefined, environment: Environment): string {
  const folder = resolve(told ?? defaultDataDir(environment))
  let nearest = folder
  while (!existsSync(nearest) && nearest !== dirname(nearest)) nearest = dirname(nearest)
  try {
    accessSync(nearest, constants.W_OK | constants.X_OK)
    return folder
  } catch (cause) {
    const message = `cannot write to ${folder}: specify a writable data directory with --data or KONOR_DATA`
    throw new KonorError('KONOR_CLI_USAGE', message, { cause })
  }
}

/** The root where a user has no home: there is nothing of ours to read, and nothing can be written. */
function homeFolder(): string {
  try {
    return homedir()
  } catch {
    return '/'
  }
}
