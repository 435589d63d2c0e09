import { type CborValue, isCborMap } from '../../actors/domain/canonical/cbor-value.ts'
import {
  type Entries,
  entriesAsEnvironment,
  entriesUnderOwnKeys,
  ENVIRONMENT_MAX_BYTES,
  keysUnusableAsVariables,
  reservedKeys,
  withoutKeys,
} from './entries-as-environment.ts'
import { variableName } from '../../runtime/lib/text/variable-name.ts'
import { keysInFolders } from './folders/folder-spec.ts'
import type { FileSpec } from './run-command-options.ts'
import { templateOfKey } from './templates/template-spec.ts'

const KEYS_NAMED_MAX = 10
/** Matches `values.NAME`, `values["NAME"]`, and without a name `values[variable]`, `values | …` and `values %}`. */
const USE_OF_VALUES = /\bvalues(?:\.([\w-]+)|\[["']([^"'\n]*)|\[|\s*(?:\||-?%\}))/g

export interface VariableOptions {
  /** Replaces the references between the variables. */
  readonly expand?: ((entries: Entries) => Entries) | undefined
  /** Passes each entry only under its key. */
  readonly exactNames?: boolean | undefined
}

/**
 * Returns the variables that a process and its hooks get from the entries. An entry that is too large for a variable
 * is omitted if a file contains it. Throws `KONOR_RUN_ENV_INVALID` otherwise, and `KONOR_RUN_ENV_COLLISION`.
 */
export function processVariables(
  values: Entries,
  files: readonly FileSpec[],
  warn: (message: string) => void,
  { expand = entries => entries, exactNames = false }: VariableOptions = {},
): Record<string, string> {
  const convert = exactNames ? entriesUnderOwnKeys : entriesAsEnvironment
  const reserved = exactNames ? [] : reservedKeys(values)
  const names = reserved.map(variableName).join(', ')
  if (reserved.length > 0)
    warn(`cannot pass ${reserved.join(', ')} as ${names}, which the system reserves: rename the key`)
  // An entry that has its own file is not also a variable.
  const keysWithOwnFile = files.flatMap(namedKeys)
  const given = withoutKeys(values, [
    ...reserved,
    ...keysWithOwnFile,
    ...keysInFolders(Object.keys(values), files),
    ...keysOfTemplates(values, files),
    ...keysThatHideProperties(values, files),
  ])
  const whole = files.find(hasAllEntries)
  if (whole === undefined && !files.some(selectsEntries)) return convert(expand(given))
  const onlyIn = (subject: string): string =>
    whole
      ? `${subject} only in ${whole.path}`
      : `the program receives only ${files.some(file => 'template' in file) ? 'what the templates print' : 'its files'}`
  const beyond = keysUnusableAsVariables(given)
  if (beyond.length > 0)
    warn(`the value of ${beyond.join(', ')} does not fit in an environment variable: ${onlyIn('it is')}`)
  const rest = withoutKeys(given, beyond)
  if (Buffer.byteLength(JSON.stringify(rest)) <= ENVIRONMENT_MAX_BYTES / 2) return convert(expand(rest))
  warn(`the entries are too large for environment variables: ${onlyIn('they are')}`)
  return {}
}

function namedKeys(file: FileSpec): readonly string[] {
  if ('key' in file) return [file.key]
  return 'format' in file ? (file.keys ?? []) : []
}

/** The secrets of an imported file were no variables before the import. */
function keysOfTemplates(values: Entries, files: readonly FileSpec[]): string[] {
  const templates = new Set(files.flatMap(file => ('template' in file ? namedKeys(file) : [])))
  return Object.keys(values).filter(key => templates.has(templateOfKey(key) ?? ''))
}

function hasAllEntries(file: FileSpec): boolean {
  return 'format' in file && file.keys === undefined
}

/** Returns the keys that no file contains. A template has those that it names, or all if it uses `values` whole. */
export function keysInNoFile(keys: readonly string[], files: readonly FileSpec[], values: Entries): string[] {
  const contained = new Set<string | undefined>(files.flatMap(namedKeys))
  for (const key of keysInFolders(keys, files)) contained.add(key)
  for (const file of files) {
    if (hasAllEntries(file)) return []
    const text = 'text' in file ? file.text : 'template' in file && values[file.key]
    if (typeof text !== 'string') continue
    for (const [, name, quoted] of text.matchAll(USE_OF_VALUES)) contained.add(name ?? quoted)
  }
  return contained.has(undefined) ? [] : keys.filter(key => !contained.has(key))
}

/**
 * Spring Boot prefers a variable to a `.properties` file. The JSON text of a list, a null or an empty map in a variable
 * would hide the correct form in the file.
 */
function keysThatHideProperties(values: Entries, files: readonly FileSpec[]): string[] {
  const formats = new Set(
    files.flatMap(file => ('format' in file && hasAllEntries(file) ? [file.format] : [])),
  )
  if (formats.size !== 1 || !formats.has('properties')) return []
  return Object.entries(values).flatMap(([key, value]) =>
    value === null || Array.isArray(value) || (isCborMap(value) && Object.keys(value).length === 0)
      ? [key]
      : [],
  )
}

interface Consumers {
  readonly files: readonly FileSpec[]
  readonly hasCommand: boolean
  readonly check?: string | undefined
  readonly reload?: string | undefined
  readonly verify?: string | undefined
  readonly health?: string | undefined
}

/** A template or a folder selects its entries, so beside one a hook is assumed to read only the variables it names. */
export function selectsEntries(file: FileSpec): boolean {
  return 'template' in file || 'prefix' in file
}

/** Returns the entries that reach the program. */
export function entriesInUse(
  values: Entries,
  { files, hasCommand, check, reload, verify, health }: Consumers,
): Entries {
  const hooks = [check, reload, verify, health].filter(hook => hook !== undefined)
  if (hasCommand || (hooks.length > 0 && !files.some(selectsEntries))) return values
  const words = new Set(hooks.join(' ').split(/\W/))
  const unnamed = Object.keys(values).filter(key => !words.has(variableName(key)) && !words.has(key))
  return withoutKeys(values, keysInNoFile(unnamed, files, values))
}

/** The paths, such as `db.password`, of all `{ $secret: … }` references in the entries. */
export function secretReferenceKeys(values: Entries): string[] {
  return Object.entries(values).flatMap(([key, value]) => referencesIn(value, key))
}

function referencesIn(value: CborValue, path: string): string[] {
  if (Array.isArray(value)) return value.flatMap((item, at) => referencesIn(item, `${path}[${at}]`))
  if (!isCborMap(value)) return []
  if (Object.hasOwn(value, '$secret')) return [path]
  return Object.entries(value).flatMap(([key, member]) => referencesIn(member, `${path}.${key}`))
}

/** A bounded list of keys for a message. */
export function listKeys(keys: readonly string[]): string {
  const more = keys.length - KEYS_NAMED_MAX
  return `${keys.slice(0, KEYS_NAMED_MAX).join(', ')}${more > 0 ? ` and ${more} more` : ''}`
}
