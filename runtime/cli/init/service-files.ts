// Turns a service's own configuration files into entries, and into the `--file` arguments that give them back.
import { readFileSync, statSync } from 'node:fs'
import { basename, resolve } from 'node:path'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { unreadableFile } from '../../../actors/domain/errors/unreadable-file.ts'
import { type Entries, entriesAsVariables, variableName } from '../../../agent/run/entries-as-environment.ts'
import { processVariables } from '../../../agent/run/process-variables.ts'
import { type EntriesFormat, renderEntries } from '../../../agent/run/render-entries.ts'
import { formatOf, parseFileKeys, parseFileSpec } from '../../../agent/run/run-command-options.ts'
import { checkEntries } from '../../core/manifest/check-entries.ts'
import { secretKeys } from '../../core/manifest/detect-secrets.ts'
import { BUNDLE_BYTES_MAX } from '../../core/manifest/manifest-bounds.ts'
import { usageError } from '../arguments.ts'
import { isBinary, isFields } from '../formats/imported-set.ts'
import { readImport } from '../formats/read-import.ts'
import type { IniComments } from '../formats/read-ini.ts'
import { keysLostInRoundTrip } from '../formats/round-trip.ts'
import { readText } from '../text-file.ts'

export interface FileOptions {
  readonly whole?: boolean
  readonly expand?: boolean
  readonly comments?: IniComments
}

/** One file of the service. `form` is how its program gets it back. */
export interface ServiceFile {
  readonly path: string
  readonly form: 'variables' | 'keys' | 'text' | 'base64'
  readonly entries: Entries
  readonly secrets: readonly string[]
}

type Note = (text: string) => void

/** Reads the files. No two of them share a key. Throws if `konor run` could not start with their entries. */
export async function readServiceFiles(
  paths: readonly string[],
  options: FileOptions,
  note: Note,
): Promise<readonly ServiceFile[]> {
  const twice = paths.find((path, at) => paths.findIndex(one => resolve(one) === resolve(path)) < at)
  if (twice !== undefined) throw usageError(`${twice} is named twice`)
  const isEnv = (path: string): boolean => formatOf(path) === 'env'
  const owners = new Map<string, string>()
  const files: ServiceFile[] = []
  // Variables go first, because only another file can avoid a shared key, by becoming one entry.
  for (const path of [...paths.filter(isEnv), ...paths.filter(one => !isEnv(one))]) {
    const file = await readFile(path, { ...options, owners, isAlone: paths.length === 1 }, note)
    const [problem] = checkEntries(file.entries)
    if (problem !== undefined)
      throw invalidFile(`${path}: ${problem.pointer.slice(1, 100)}: ${problem.message}`)
    for (const key of Object.keys(file.entries)) {
      const owner = owners.get(key)
      if (owner !== undefined) throw invalidFile(`${owner} and ${path} both set ${key}: remove one of them`)
      owners.set(key, path)
    }
    files.push(file)
  }
  const specs = fileArguments(files).map(({ spec }) => spec)
  processVariables(entriesOf(files), specs, text => note(`warning: ${text}`))
  // One file may repeat the secret of another.
  const all = new Set([...secretKeys(entriesOf(files)), ...files.flatMap(({ secrets }) => secrets)])
  return files.map(file => ({ ...file, secrets: Object.keys(file.entries).filter(key => all.has(key)) }))
}

export function entriesOf(files: readonly ServiceFile[]): Entries {
  return Object.fromEntries(files.flatMap(({ entries }) => Object.entries(entries)))
}

interface FileArgument {
  readonly flag: '--file' | '--file-keys'
  readonly value: string
  /** What `konor run` makes of it. */
  readonly spec: ReturnType<typeof parseFileSpec>
}

/** Returns the arguments for `konor run`. An only file gets every entry, including those of later changes. */
export function fileArguments(files: readonly ServiceFile[]): readonly FileArgument[] {
  return files.flatMap(({ path, form, entries }): FileArgument | [] => {
    if (form === 'variables') return []
    const keys = Object.keys(entries).join(',')

    const target = /^-|=/.test(path) ? explicit(path) : path
    const keyed = `${form === 'base64' ? 'base64:' : ''}${keys}=${target}`
    if (form === 'keys' && files.length > 1)
      return { flag: '--file-keys', value: keyed, spec: parseFileKeys(keyed) }
    const value = form === 'keys' ? target : keyed
    return { flag: '--file', value, spec: parseFileSpec(value) }
  })
}

function explicit(path: string): string {
  return /^\.{0,2}\//.test(path) ? path : `./${path}`
}

interface Reading extends FileOptions {
  /** The file of each key so far. */
  readonly owners: ReadonlyMap<string, string>
  readonly isAlone: boolean
}

async function readFile(path: string, reading: Reading, note: Note): Promise<ServiceFile> {
  const bytes = readBytes(path)
  const format = formatOf(path)
  if (format === undefined || (format !== 'env' && reading.whole === true))
    return wholeFile(path, bytes, reading)
  const warnings: string[] = []
  const isExpanded = format === 'env' && reading.expand === true
  const [set] = await readImport(path, {
    as: format,
    isExpanded,
    comments: reading.comments,
    note: (text, level) => (level === 'advisory' ? undefined : warnings.push(text)),
  }).catch((thrown: unknown) => {
    if (!(thrown instanceof KonorError) || thrown.code !== 'KONOR_CLI_FILE_UNREADABLE') throw thrown
    const other = format === 'env' ? '' : ' If your program accepts it as it is, pass --whole.'
    const help = `Nothing was written. Fix the file, and run the command again.${other}`
    throw new KonorError(thrown.code, thrown.message, { errors: thrown.errors, help })
  })
  const entries = (set?.values ?? {}) as Entries
  const secrets = secretKeys(entries, isExpanded)
  const obstacle = format === 'env' ? undefined : await obstacleOf(path, format, entries, warnings, reading)
  if (obstacle !== undefined) {
    note(`${path} is stored as one entry, because ${obstacle}`)
    return wholeFile(path, bytes, reading, secrets.length > 0)
  }
  for (const warning of warnings) note(`warning: ${path}: ${warning}`)
  if (format === 'ini' && !Object.values(entries).every(isFields))
    note(
      `warning: ${path}: keys outside a section are written under [DEFAULT]. If your program does not read them there, pass --whole`,
    )
  return { path, form: format === 'env' ? 'variables' : 'keys', entries, secrets }
}

function readBytes(path: string): Buffer {
  try {
    const stats = statSync(path)
    if (!stats.isFile() && !stats.isDirectory()) throw new Error('it is not a regular file')
    if (stats.size > BUNDLE_BYTES_MAX) throw new Error(`it exceeds ${BUNDLE_BYTES_MAX / 2 ** 20} MiB`)
    return readFileSync(path)
  } catch (cause) {
    throw unreadableFile(`cannot read ${path}`, cause)
  }
}

/** Returns why a file that `konor run` writes from these entries would not mean the same as the original. */
async function obstacleOf(
  path: string,
  format: EntriesFormat,
  entries: Entries,
  warnings: readonly string[],
  { owners, isAlone }: Reading,
): Promise<string | undefined> {
  const keys = Object.keys(entries)
  const shared = keys.find(key => owners.has(key))
  if (shared !== undefined) return `${owners.get(shared)} also sets ${shared}`
  const unlisted = isAlone ? undefined : keys.find(key => /[,=]/.test(key))
  if (unlisted !== undefined) return `--file-keys cannot list the key ${unlisted}`
  // In a format with types, each warning is about a value that became a string.
  const [retyped] = format === 'ini' || format === 'properties' ? [] : warnings
  if (retyped !== undefined) return `a value would change its type (${retyped})`
  try {
    if (isAlone) entriesAsVariables(entries)
    const text = renderEntries(entries, format)
    const respelled = format === 'ini' ? respelledIniKeys(readText(path, 'the configuration'), text) : []
    const [changed] = [...respelled, ...(await keysLostInRoundTrip(entries, text, format))]
    return changed === undefined ? undefined : `${changed} would be written differently`
  } catch (thrown) {
    if (thrown instanceof KonorError) return thrown.message.split(': ', 1)[0]
    throw thrown
  }
}

/** Parsers disagree on quotes, lists and comments. So a value with special characters must keep its spelling. */
function respelledIniKeys(original: string, written: string): readonly string[] {
  const spellings = new Set(Array.from(original.matchAll(/[=:](.*)/g), ([, value = '']) => value.trim()))
  return [...written.matchAll(/^([^=\n]+) = (.*[;#"'=|&~!(){}[\]^$].*)$/gm)].flatMap(
    ([, key = '', value = '']) => (spellings.has(value) ? [] : key),
  )
}

/** Keeps every byte. A binary file is sealed, because nothing shows whether it has a secret. */
function wholeFile(path: string, bytes: Buffer, { owners }: Reading, hasSecret = false): ServiceFile {
  const name = basename(path).replaceAll(/[^\w.-]|^-/g, '_')
  const taken = new Set([...owners.keys()].map(variableName))
  let key = name
  for (let count = 2; taken.has(variableName(key)); count++) key = `${count}-${name}`
  if (isBinary(bytes))
    return { path, form: 'base64', entries: { [key]: bytes.toString('base64') }, secrets: [key] }
  const entries = { [key]: bytes.toString() }
  return { path, form: 'text', entries, secrets: hasSecret ? [key] : secretKeys(entries) }
}

function invalidFile(message: string): KonorError {
  return new KonorError('KONOR_CLI_FILE_UNREADABLE', message, {
    help: 'Nothing was written. Fix the file, and run the command again.',
  })
}
