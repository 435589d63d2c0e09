import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'

/** A saved URL and the path of its API key file. */
export interface Context {
  readonly url: string
  readonly apiKeyFile?: string
}

export interface Contexts {
  readonly current?: string
  readonly contexts: Readonly<Record<string, Context>>
}

/** Returns the saved contexts, or none if the file is missing. */
export function readContexts(file: string): Contexts {
  if (!existsSync(file)) return { contexts: {} }
  try {
    const parsed = JSON.parse(readFileSync(file, 'utf8')) as Contexts
    if (typeof parsed.contexts === 'object' && parsed.contexts !== null) return parsed
  } catch (cause) {
    throw new KonorError('KONOR_CLI_CONFIG_INVALID', `cannot read ${file}; fix or delete it`, {
      cause,
    })
  }
  throw new KonorError('KONOR_CLI_CONFIG_INVALID', `${file} contains no contexts; fix or delete it`)
}

/** Replaces the contexts file atomically. Only its owner can read it. */
export function writeContexts(file: string, contexts: Contexts): void {
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 })
  const partial = `${file}.partial`
  writeFileSync(partial, `${JSON.stringify(contexts, null, 2)}\n`, { mode: 0o600 })
  renameSync(partial, file)
}

/** Returns the named context, or throws `KONOR_CLI_CONTEXT_UNKNOWN`. */
export function contextNamed(contexts: Contexts, name: string): Context {
  const context = Object.hasOwn(contexts.contexts, name) ? contexts.contexts[name] : undefined
  if (context !== undefined) return context
  const known = Object.keys(contexts.contexts).sort().join(', ') || 'none'
  throw new KonorError(
    'KONOR_CLI_CONTEXT_UNKNOWN',
    `context ${JSON.stringify(name)} not found; available contexts: ${known}`,
  )
}
