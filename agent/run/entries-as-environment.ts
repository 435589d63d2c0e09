import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'

/** What Linux takes for one `NAME=value` (MAX_ARG_STRLEN, with its NUL). */
const VARIABLE_MAX_BYTES = 128 * 1024 - 1
/** Room for all variables: half of what Linux gives arguments and environment with the usual 8 MiB stack. */
export const ENVIRONMENT_MAX_BYTES = 1024 * 1024

/** What programs and shells take for the name of a variable. */
const SPELLED_AS_VARIABLE = /^[A-Za-z_][A-Za-z0-9_]*$/

export type Entries = Readonly<Record<string, CborValue>>

/**
 * The name of a key as a variable: upper case, `-` and `.` as `_`; a leading digit gets a `_` in front. Two keys may
 * become one name, which `entriesAsVariables` refuses.
 */
export function variableName(key: string): string {
  const name = key.toUpperCase().replaceAll(/[^A-Z0-9_]/g, '_')
  return /^[0-9]/.test(name) ? `_${name}` : name
}

/** Text as it is, everything else as JSON; a `$secret` reference so stays what it is, for its reader to resolve. */
export function variableText(value: CborValue): string {
  return typeof value === 'string' ? value : JSON.stringify(value)
}

/**
 * Entries as variables, sorted by name: each as `variableName` says, and as it is spelled, too, where that names a
 * variable: curl reads `http_proxy` alone. Throws `KONOR_RUN_ENV_COLLISION` when two keys become one name and one
 * of them would be lost.
 */
export function entriesAsVariables(entries: Entries): Map<string, string> {
  return variablesOf(keysByName(entries), entries)
}

/** The same with one name for each key: in upper case, where no other key has that name. */
export function entriesInUpperCase(entries: Entries): Map<string, string> {
  return variablesOf(inUpperCase(keysByName(entries)), entries)
}

function inUpperCase(keyOf: ReadonlyMap<string, string>): ReadonlyMap<string, string> {
  return new Map(
    [...keyOf].filter(([name, key]) => name === variableName(key) || keyOf.get(variableName(key)) !== key),
  )
}

function keysByName(entries: Entries): ReadonlyMap<string, string> {
  const keys = Object.keys(entries).sort()
  const keyOf = new Map(keys.filter(key => SPELLED_AS_VARIABLE.test(key)).map(key => [key, key]))
  for (const key of keys) {
    const name = variableName(key)
    const other = keyOf.get(name)
    if (other === undefined) keyOf.set(name, key)
    // `http_proxy` beside `HTTP_PROXY`: each has the name that it is spelled with.
    if (other === undefined || other === key || (other === name && keyOf.has(key))) continue
    const message = `the keys ${other} and ${key} both map to ${name}: rename one of them`
    throw new KonorError('KONOR_RUN_ENV_COLLISION', message, { details: { name, keys: [other, key] } })
  }
  return keyOf
}

function variablesOf(keyOf: ReadonlyMap<string, string>, entries: Entries): Map<string, string> {
  const names = [...keyOf].sort(([a], [b]) => (a < b ? -1 : 1))
  return new Map(names.map(([name, key]) => [name, variableText(entries[key] ?? null)]))
}

/** Keys of values that no variable can hold: where there is a file, they are in that alone. */
export function keysBeyondVariables(entries: Entries): string[] {
  return Object.entries(entries).flatMap(([key, value]) =>
    misfitOf(variableName(key), variableText(value)) === undefined ? [] : [key],
  )
}

/**
 * The variables for a child; where there is no room for two spellings of a name, in upper case alone. Throws also
 * `KONOR_RUN_ENV_INVALID` for what an environment cannot hold.
 */
export function entriesAsEnvironment(entries: Entries): Record<string, string> {
  const keyOf = keysByName(entries)
  let variables = variablesOf(keyOf, entries)
  for (const [name, text] of variables) {
    const misfit = misfitOf(name, text)
    if (misfit !== undefined) throw invalid(misfit)
  }
  if (bytesOfVariables(variables) > ENVIRONMENT_MAX_BYTES)
    variables = variablesOf(inUpperCase(keyOf), entries)
  const totalBytes = bytesOfVariables(variables)
  if (totalBytes > ENVIRONMENT_MAX_BYTES)
    throw invalid(`they total ${totalBytes} bytes, and the limit is ${ENVIRONMENT_MAX_BYTES}`)
  return Object.fromEntries(variables)
}

/** What variables take of the room that there is for all. */
export function bytesOfVariables(variables: Iterable<readonly [name: string, text: string]>): number {
  let totalBytes = 0
  for (const [name, text] of variables) totalBytes += sizeOf(name, text) + 1
  return totalBytes
}

function misfitOf(name: string, text: string): string | undefined {
  if (text.includes('\0')) return `${name} contains a NUL character`
  const sizeBytes = sizeOf(name, text)
  return sizeBytes > VARIABLE_MAX_BYTES
    ? `${name} is ${sizeBytes} bytes, and the limit is ${VARIABLE_MAX_BYTES}`
    : undefined
}

/** Of `NAME=value`. */
function sizeOf(name: string, text: string): number {
  return Buffer.byteLength(name) + 1 + Buffer.byteLength(text)
}

function invalid(what: string): KonorError {
  return new KonorError(
    'KONOR_RUN_ENV_INVALID',
    `cannot pass the entries as environment variables: ${what}. Use --file`,
  )
}

/** By these a program and those that it starts are found and run: an entry called `path` is hardly meant for one. */
const OF_THE_SYSTEM = new Set(['HOME', 'IFS', 'OLDPWD', 'PATH', 'PWD', 'SHELL'])
/** What a program needs of its surroundings also where it is to get nothing else. */
const NEEDED = /^(?:HOME|LANG|LC_[A-Z]+|LOGNAME|PATH|SHELL|TERM|TMPDIR|TZ|USER)$/

/**
 * Entries whose variable would replace one that the system needs. A person who writes the key as the variable, `PATH`,
 * means it.
 */
export function keysOfTheSystem(entries: Entries): string[] {
  return Object.keys(entries).filter(key => {
    const name = variableName(key)
    return key !== name && OF_THE_SYSTEM.has(name)
  })
}

/** Entries without some keys. */
export function withoutKeys<Value>(
  entries: Readonly<Record<string, Value>>,
  keys: readonly string[],
): Record<string, Value> {
  if (keys.length === 0) return entries
  return Object.fromEntries(Object.entries(entries).filter(([key]) => !keys.includes(key)))
}

/** The surroundings alone: no variable that this process got for itself, such as a key. */
export function cleanEnvironment(environment: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(environment).filter(([name]) => NEEDED.test(name)))
}
