import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import { hasEachKeyOnce, isTooDeep } from '../core/manifest/read-json.ts'
import { SYNTAX_DEPTH_MAX } from '../core/manifest/manifest-bounds.ts'
import { isFlagEntry } from '../core/manifest/flags/flag.ts'
import { readText } from './text-file.ts'
import { usageError, invalidValue } from './arguments.ts'

/** Parses `KEY=VALUE` arguments. With `asText`, every value is a literal string. */
export function typedEntries(entries: readonly string[], asText: boolean): Record<string, unknown> {
  const typed: Record<string, unknown> = Object.create(null)
  for (const entry of entries) {
    const [key, text] = keyAndText(entry)
    if (Object.hasOwn(typed, key)) throw usageError(`${key} is specified twice`)
    typed[key] = asText
      ? text
      : text.startsWith('@')
        ? fileValue(key, textIn(key, text.slice(1)))
        : typedValue(text)
  }
  return typed
}

/** Returns the keys of `KEY=@FILE` entries. */
export function keysFromFiles(entries: readonly string[], asText: boolean): ReadonlySet<string> {
  const found = entries.map(keyAndText).flatMap(([key, text]) => (text.startsWith('@') ? [key] : []))
  return new Set(asText ? [] : found)
}

/** A backslash escapes a `=` in the key, provided that another `=` follows. */
function keyAndText(entry: string): readonly [key: string, text: string] {
  const [, key, text] = /^([^]+?)(?<!\\)=([^]*)$/.exec(entry) ?? /^([^=]+)=([^]*)$/.exec(entry) ?? []
  if (key === undefined || text === undefined)
    throw usageError(`${JSON.stringify(entry)}: expected KEY=VALUE`)
  return [key.replaceAll('\\=', '='), text]
}

/**
 * Parses the text as JSON if possible. A number must round-trip to the same text, because `1.10` may be a version,
 * `1234e5` a commit and `0042` a PIN.
 */
export function typedValue(text: string): unknown {
  let value: unknown
  try {
    value = JSON.parse(text)
  } catch {
    return text
  }
  if (typeof value === 'number') return String(value) === text && isExact(value) ? value : text
  if (isTooDeep(text))
    throw usageError(
      `${text.slice(0, 80)}: expected at most ${SYNTAX_DEPTH_MAX} levels of nested lists and maps`,
    )
  if (hasEachKeyOnce(text, value)) return value
  throw usageError(`${text.slice(0, 80)}: duplicate key in one object`)
}

/** Returns the numeric value of a string that `typedValue` did not convert, in case the user meant a number. */
export function lostNumber(value: unknown): number | undefined {
  if (typeof value !== 'string' || !/^-?(0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?$/.test(value)) return undefined
  return String(Number(value)) === value ? undefined : Number(value)
}

function isExact(value: number): boolean {
  return Number.isSafeInteger(value) || !Number.isInteger(value)
}

/** A file's content is text, unless it is a flag as JSON. */
function fileValue(key: string, text: string): unknown {
  if (!/^\s*\{?\s*["']?\$flag["']?\s*:/.test(text)) return text
  const value = typedValue(text)
  if (isFlagEntry(value)) return value
  throw usageError(
    `the file for ${key} starts like a flag, but is not valid JSON: correct it, or put a YAML flag in a manifest`,
  )
}

function textIn(key: string, file: string): string {
  try {
    return readText(file, `the value of ${key}`)
  } catch (cause) {
    if (!(cause instanceof KonorError)) throw cause
    throw new KonorError('KONOR_CLI_FILE_UNREADABLE', cause.message, {
      cause,
      help: `${cause.help} To set a string that starts with @, use --string.`,
    })
  }
}

/** Parses a flag's value as a version. */
export function versionIn(flag: string, text: string): number {
  if (/^\d{1,15}$/.test(text)) return Number(text)
  throw invalidValue(flag, 'a version', text)
}
