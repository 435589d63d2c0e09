import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { inferValue } from '../core/manifest/infer-value.ts'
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

/** Like `inferValue`, but throws a usage error. */
export function typedValue(text: string): unknown {
  const read = inferValue(text)
  if ('problem' in read) throw usageError(`${text.slice(0, 80)}: ${read.problem}`)
  return read.value
}

/** Returns the numeric value of a string that `typedValue` did not convert, in case the user meant a number. */
export function lostNumber(value: unknown): number | undefined {
  if (typeof value !== 'string' || !/^-?(0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?$/.test(value)) return undefined
  return String(Number(value)) === value ? undefined : Number(value)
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
