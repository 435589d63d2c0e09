import { existsSync, readFileSync } from 'node:fs'
import {
  bytesOfVariables,
  type Entries,
  entriesAsEnvironment,
  entriesUnderOwnKeys,
  ENVIRONMENT_MAX_BYTES,
  keysUnusableAsVariables,
  reservedKeys,
  withoutKeys,
} from './entries-as-environment.ts'
import { keysInFolders } from './folders/folder-spec.ts'
import { FolderStore } from './folders/folder-store.ts'
import { interpolate } from './interpolate.ts'
import { type EntriesFormat, entriesOfIniFile, variablesOfEnvFile } from './render-entries.ts'
import type { FileSpec, RunCommandOptions } from './run-command-options.ts'

type VariableOptions = Pick<RunCommandOptions, 'interpolation' | 'exactNames'>

/** Parsers for previously written files. They are loaded only for a start without the agent. */
const READERS: Readonly<Record<Exclude<EntriesFormat, 'env'>, (text: string) => unknown>> = {
  json: text => JSON.parse(text) as unknown,
  yaml: async text => (await import('yaml')).parse(text) as unknown,
  toml: async text => (await import('smol-toml')).parse(text),
  properties: async text => (await import('dot-properties')).parse(text),
  ini: entriesOfIniFile,
}

/**
 * Reads variables from the files of an earlier run, for a start while the agent is unreachable. Returns undefined if a
 * file is missing, because the process has then never had its values here. `.properties` and `.ini` flatten nested
 * values, so `db: { host }` is `DB_HOST` until the agent is reachable.
 */
export async function readLastRunVariables(
  files: readonly FileSpec[],
  options: VariableOptions = {},
): Promise<Record<string, string> | undefined> {
  if (files.length === 0 || !files.every(({ path }) => existsSync(path))) return undefined
  for (const file of files) {
    if (!('prefix' in file)) continue
    // The first write reports an unreadable index.
    const index = await new FolderStore(file).readIndex().catch(() => undefined)
    if (!index?.files.length) return undefined
  }
  for (const file of files) {
    const hasAllEntries = 'format' in file && file.keys === undefined
    const variables = hasAllEntries ? await variablesOf(file.path, file.format, files, options) : undefined
    if (variables !== undefined) return variables
  }
  return {}
}

/** Names what a start with these variables receives. Only a file with all entries can provide variables. */
export function describeLastRun(variables: Readonly<Record<string, string>>): string {
  const hasVariables = Object.keys(variables).length > 0
  return hasVariables ? 'the values from the last run' : 'the files from the last run, and without variables'
}

async function variablesOf(
  path: string,
  format: EntriesFormat,
  files: readonly FileSpec[],
  { interpolation, exactNames }: VariableOptions,
): Promise<Record<string, string> | undefined> {
  const text = readFileSync(path, 'utf8')
  const expand = (entries: Entries): Entries =>
    interpolation ? interpolate(entries, interpolation) : entries
  try {
    if (format === 'env') {
      const variables = variablesOfEnvFile(text)
      const fitting = withoutKeys(variables, keysUnusableAsVariables(variables))
      const fits = bytesOfVariables(Object.entries(fitting)) <= ENVIRONMENT_MAX_BYTES
      return fits ? entriesUnderOwnKeys(expand(fitting)) : {}
    }
    const entries = (await READERS[format](text)) as Entries
    // List items are not variables: Spring Boot reads them from the file.
    const items = format === 'properties' ? Object.keys(entries).filter(key => /\[\d+\]/.test(key)) : []
    const keysWithOwnFile = files.flatMap(file =>
      'key' in file ? [file.key] : keysInFolders(Object.keys(entries), [file]),
    )
    const reserved = exactNames ? [] : reservedKeys(entries)
    const left = [...reserved, ...keysUnusableAsVariables(entries), ...keysWithOwnFile, ...items]
    return (exactNames ? entriesUnderOwnKeys : entriesAsEnvironment)(expand(withoutKeys(entries, left)))
  } catch {
    // Another program wrote the file, or it is an empty placeholder.
    return undefined
  }
}
