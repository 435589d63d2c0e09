import { existsSync, readFileSync } from 'node:fs'
import {
  bytesOfVariables,
  type Entries,
  entriesAsEnvironment,
  ENVIRONMENT_MAX_BYTES,
  keysBeyondVariables,
  keysOfTheSystem,
  withoutKeys,
} from './entries-as-environment.ts'
import { type EntriesFormat, entriesOfIniFile, variablesOfEnvFile } from './render-entries.ts'
import type { GivenFile } from './run-command-options.ts'

/** What was written, read again. The parsers are loaded for a start without the agent alone. */
const READERS: Readonly<Record<Exclude<EntriesFormat, 'env'>, (text: string) => unknown>> = {
  json: text => JSON.parse(text) as unknown,
  yaml: async text => (await import('yaml')).parse(text) as unknown,
  toml: async text => (await import('smol-toml')).parse(text),
  properties: async text => (await import('dot-properties')).parse(text),
  ini: entriesOfIniFile,
}

/**
 * What an earlier run left in the files, as variables, for a start while the agent is away. Undefined when a file is
 * missing: then the program has never had its values here. `.properties` and `.ini` know no trees: `db: { host }` is
 * `DB_HOST` there, until the agent is back.
 */
export async function lastVariables(
  files: readonly GivenFile[],
): Promise<Record<string, string> | undefined> {
  if (files.length === 0 || !files.every(({ path }) => existsSync(path))) return undefined
  const apart = files.flatMap(file => ('key' in file ? [file.key] : []))
  for (const file of files) {
    const variables = 'format' in file ? await variablesOf(file.path, file.format, apart) : undefined
    if (variables !== undefined) return variables
  }
  return {}
}

async function variablesOf(
  path: string,
  format: EntriesFormat,
  apart: readonly string[],
): Promise<Record<string, string> | undefined> {
  const text = readFileSync(path, 'utf8')
  if (format === 'env') {
    const variables = variablesOfEnvFile(text)
    const fitting = withoutKeys(variables, keysBeyondVariables(variables))
    return bytesOfVariables(Object.entries(fitting)) > ENVIRONMENT_MAX_BYTES ? {} : fitting
  }
  try {
    const entries = (await READERS[format](text)) as Entries
    // List items are not variables: Spring Boot reads them from the file.
    const items = format === 'properties' ? Object.keys(entries).filter(key => /\[\d+\]/.test(key)) : []
    const left = [...keysOfTheSystem(entries), ...keysBeyondVariables(entries), ...apart, ...items]
    return entriesAsEnvironment(withoutKeys(entries, left))
  } catch {
    // Somebody else wrote it, or it is the empty file that was put there for us.
    return undefined
  }
}
