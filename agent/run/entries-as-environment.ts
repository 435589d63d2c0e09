import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { variableName } from '../../runtime/lib/text/variable-name.ts'

/** Linux's limit for one `NAME=value` (MAX_ARG_STRLEN, minus its NUL). */
const VARIABLE_MAX_BYTES = 128 * 1024 - 1
/** Limit for all variables: half of what Linux allows for arguments and environment with the usual 8 MiB stack. */
export const ENVIRONMENT_MAX_BYTES = 1024 * 1024

/** A variable name that programs and shells accept. */
const VALID_VARIABLE_NAME = /^[A-Za-z_][A-Za-z0-9_]*$/

export type Entries = Readonly<Record<string, CborValue>>

/** Returns strings unchanged and other values as JSON. A `$secret` reference is left for the reader to resolve. */
export function valueText(value: CborValue): string {
  return typeof value === 'string' ? value : JSON.stringify(value)
}

/** Like `valueText`, but null is empty, because a program would take the text `null` for a value. */
export function variableText(value: CborValue): string {
  return value === null ? '' : valueText(value)
}

/**
 * Converts entries to variables, sorted by name. Each gets its `variableName`, and also its original spelling if that
 * is a valid name, because curl, for example, reads only `http_proxy`. Throws `KONOR_RUN_ENV_COLLISION` if a collision
 * would lose a key.
 */
export function entriesAsVariables(entries: Entries): Map<string, string> {
  return variablesOf(keysByName(entries), entries)
}

/** Like `entriesAsVariables`, with one name per key: upper case, unless another key has that name. */
export function entriesInUpperCase(entries: Entries): Map<string, string> {
  return variablesOf(inUpperCase(keysByName(entries)), entries)
}

function inUpperCase(keyOf: ReadonlyMap<string, string>): ReadonlyMap<string, string> {
  return new Map(
    [...keyOf].filter(([name, key]) => name === variableName(key) || keyOf.get(variableName(key)) !== key),
  )
}

/** Returns the key of each variable. Throws `KONOR_RUN_ENV_COLLISION`. */
export function keysByName(entries: Entries): ReadonlyMap<string, string> {
  const keys = Object.keys(entries).sort()
  const keyOf = new Map(keys.filter(key => VALID_VARIABLE_NAME.test(key)).map(key => [key, key]))
  for (const key of keys) {
    const name = variableName(key)
    const other = keyOf.get(name)
    if (other === undefined) keyOf.set(name, key)
    // If both `http_proxy` and `HTTP_PROXY` exist, each retains its own spelling.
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

/** Returns the keys whose values do not fit in a variable. They are available only in a file, if there is one. */
export function keysUnusableAsVariables(entries: Entries): string[] {
  return Object.entries(entries).flatMap(([key, value]) =>
    whyUnusableAsVariable(variableName(key), variableText(value)) === undefined ? [] : [key],
  )
}

/**
 * Returns the variables for a child process, in upper case only if both spellings do not fit. Also throws
 * `KONOR_RUN_ENV_INVALID` for entries that an environment cannot hold.
 */
export function entriesAsEnvironment(entries: Entries): Record<string, string> {
  const keyOf = keysByName(entries)
  const variables = variablesOf(keyOf, entries)
  const fits = bytesOfVariables(variables) <= ENVIRONMENT_MAX_BYTES
  return checkedEnvironment(fits ? variables : variablesOf(inUpperCase(keyOf), entries))
}

/** Like `entriesAsEnvironment`, but a key such as `app.baseURL` is the only name of its variable. */
export function entriesUnderOwnKeys(entries: Entries): Record<string, string> {
  const unusable = Object.keys(entries).find(key => key.includes('='))
  if (unusable !== undefined) throw invalid(`the key ${unusable} contains =`)
  return checkedEnvironment(variablesOf(new Map(Object.keys(entries).map(key => [key, key])), entries))
}

function checkedEnvironment(variables: ReadonlyMap<string, string>): Record<string, string> {
  for (const [name, text] of variables) {
    const problem = whyUnusableAsVariable(name, text)
    if (problem !== undefined) throw invalid(problem)
  }
  const totalBytes = bytesOfVariables(variables)
  if (totalBytes > ENVIRONMENT_MAX_BYTES)
    throw invalid(`they total ${totalBytes} bytes, and the limit is ${ENVIRONMENT_MAX_BYTES}`)
  return Object.fromEntries(variables)
}

/** Returns the bytes that the variables count toward `ENVIRONMENT_MAX_BYTES`. */
export function bytesOfVariables(variables: Iterable<readonly [name: string, text: string]>): number {
  let totalBytes = 0
  for (const [name, text] of variables) totalBytes += sizeOf(name, text) + 1
  return totalBytes
}

function whyUnusableAsVariable(name: string, text: string): string | undefined {
  if (text.includes('\0')) return `${name} contains a NUL character`
  const sizeBytes = sizeOf(name, text)
  return sizeBytes > VARIABLE_MAX_BYTES
    ? `${name} is ${sizeBytes} bytes, and the limit is ${VARIABLE_MAX_BYTES}`
    : undefined
}

/** Returns the size of `NAME=value`. */
function sizeOf(name: string, text: string): number {
  return Buffer.byteLength(name) + 1 + Buffer.byteLength(text)
}

function invalid(what: string): KonorError {
  return new KonorError(
    'KONOR_RUN_ENV_INVALID',
    `cannot pass the entries as environment variables: ${what}. Use --file`,
  )
}

/** Variables that control how programs are found and run. An entry named `path` is unlikely to be meant for one. */
const RESERVED_NAMES = new Set(['HOME', 'IFS', 'OLDPWD', 'PATH', 'PWD', 'SHELL'])
/** Variables that a process needs even in a clean environment. */
const ESSENTIAL_VARIABLES = /^(?:HOME|LANG|LC_[A-Z]+|LOGNAME|PATH|SHELL|TERM|TMPDIR|TZ|USER)$/

/**
 * Returns the keys whose variable would replace a system variable. A key spelled exactly like it, such as `PATH`,
 * counts as intentional.
 */
export function reservedKeys(entries: Entries): string[] {
  return Object.keys(entries).filter(key => {
    const name = variableName(key)
    return key !== name && RESERVED_NAMES.has(name)
  })
}

export function withoutKeys<Value>(
  entries: Readonly<Record<string, Value>>,
  keys: readonly string[],
): Record<string, Value> {
  if (keys.length === 0) return entries
  const omitted = new Set(keys)
  return Object.fromEntries(Object.entries(entries).filter(([key]) => !omitted.has(key)))
}

/** Retains only the essential variables, and removes those meant for this process, such as an API key. */
export function cleanEnvironment(environment: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(environment).filter(([name]) => ESSENTIAL_VARIABLES.test(name)))
}
