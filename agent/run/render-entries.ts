import { stringify } from 'smol-toml'
import { yamlText } from '../../runtime/lib/text/yaml-text.ts'
import { type CborValue, isCborMap } from '../../actors/domain/canonical/cbor-value.ts'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import {
  type Entries,
  entriesAsVariables,
  entriesInUpperCase,
  variableText,
} from './entries-as-environment.ts'

/** A file format, selected by the file's extension. */
export type EntriesFormat = 'json' | 'yaml' | 'env' | 'toml' | 'properties' | 'ini'

/** Renders entries as newline-terminated file content, with sorted keys. */
export function renderEntries(entries: Entries, format: EntriesFormat): string {
  return renderInOrder(
    Object.fromEntries(Object.entries(entries).sort(([a], [b]) => (a < b ? -1 : 1))),
    format,
  )
}

/** Like `renderEntries`, but preserves key order, which matters for first-match tables such as routes. */
export function renderInOrder(entries: Entries, format: EntriesFormat): string {
  switch (format) {
    case 'json':
      return `${JSON.stringify(entries, null, 2)}\n`
    case 'yaml':
      return yamlText(entries)
    case 'env':
      return textOfEnv(entriesAsVariables(entries))
    case 'toml':
      return tomlText(entries)
    case 'properties':
      return propertiesText(entries)
    case 'ini':
      return iniText(entries)
  }
}

/**
 * Renders an application's `.env` with one spelling per key. The file is a deployment input, so an extra spelling
 * would cause a redeploy.
 */
export function renderAppEnv(entries: Entries): string {
  return textOfEnv(entriesInUpperCase(entries))
}

function textOfEnv(variables: ReadonlyMap<string, string>): string {
  return [...variables].map(([name, text]) => `${name}=${envText(text)}\n`).join('')
}

/** Returns the keys whose values the format cannot represent, or that common parsers read differently. */
export function keysReadDifferently(entries: Entries, format: EntriesFormat): string[] {
  const keys = Object.keys(entries)
  switch (format) {
    case 'env':
      return keys.filter(key => !isPortableEnvValue(variableText(entries[key] ?? null)))
    case 'ini':
      return keysOfIniReadDifferently(entries)
    case 'toml':
      return keys.filter(key => containsNull(entries[key] ?? null))
    default:
      return []
  }
}

const WITHOUT_QUOTES = /^[A-Za-z0-9_./:@%+,=-]+$/

/**
 * Quotes the value of `NAME=` for `node --env-file`, shells, Docker Compose and python-dotenv. It uses no quotes if
 * possible, then single quotes, and otherwise double quotes with shell escapes.
 */
export function envText(text: string): string {
  if (WITHOUT_QUOTES.test(text)) return text
  // In some parsers a trailing backslash escapes the quote, and the following lines join the value.
  if (!/'|\\$/.test(text)) return `'${text}'`
  return `"${text.replaceAll(/[\\"$`]/g, character => `\\${character}`)}"`
}

/**
 * Whether all those parsers read the text identically. In single quotes, some collapse `\\`, treat a trailing
 * backslash as an escaped quote, or expand `${NAME}`. In double quotes, their escapes differ. Some drop a carriage
 * return.
 */
export function isPortableEnvValue(text: string): boolean {
  if (text.includes('\r')) return false
  return text.includes("'") ? !/[\\"$`]/.test(text) : !/\\\\|\\$|\$\{/.test(text)
}

const LINE = /^([A-Za-z_]\w*)=(?:'([^']*)'|"((?:\\[^]|[^"\\])*)"|(.*))$/gm

/** Parses a file whose values `envText` wrote. */
export function variablesOfEnvFile(text: string): Record<string, string> {
  const found = [...text.matchAll(LINE)].map(([, name, single, double, plain]) => {
    return [name, single ?? double?.replaceAll(/\\([\\"$`])/g, '$1') ?? plain ?? '']
  })
  return Object.fromEntries(found)
}

/**
 * Flattens maps to dotted keys such as `db.host`. Strings stay unchanged and other values become JSON. Throws
 * `KONOR_RUN_USAGE` if two keys collide, because a parser would drop one.
 */
function flatTexts(entries: Entries): readonly FlatEntry[] {
  return withUniqueKeys(withDots(entries, ''))
}

type FlatEntry = readonly [key: string, text: string]

function withUniqueKeys(flat: readonly FlatEntry[]): readonly FlatEntry[] {
  const seen = new Set<string>()
  for (const [key] of flat) {
    if (seen.has(key))
      throw new KonorError('KONOR_RUN_USAGE', `two entries map to ${key}: use a .json file, or rename one`)
    seen.add(key)
  }
  return flat
}

function withDots(entries: Entries, above: string): [string, string][] {
  return Object.entries(entries).flatMap(([key, value]) =>
    isCborMap(value) && Object.keys(value).length > 0
      ? withDots(value, `${above}${key}.`)
      : [[`${above}${key}`, variableText(value)] satisfies [string, string]],
  )
}

/** Renders a Java `.properties` file. Non-ASCII characters are escaped so that every Java version can read them. */
function propertiesText(entries: Entries): string {
  return withUniqueKeys(Object.entries(entries).flatMap(([key, value]) => springProperties(key, value)))
    .map(([key, text]) => `${escaped(key, /[\\=:#! ]/g)}=${propertiesValue(text)}\n`)
    .join('')
}

export function propertiesValue(text: string): string {
  return escaped(text, /\\|^ /g)
}

/**
 * Flattens a value as Spring Boot binds it: `servers[0]` for list items, and an empty string for null or an empty
 * list. An empty map has no line, because Spring cannot convert an empty string to a map.
 */
function springProperties(key: string, value: CborValue): FlatEntry[] {
  if (isCborMap(value))
    return Object.entries(value).flatMap(([name, member]) =>
      springProperties(name.startsWith('[') ? key + name : `${key}.${name}`, member),
    )
  if (!Array.isArray(value)) return [[key, variableText(value)]]
  if (value.length === 0) return [[key, '']]
  return value.flatMap((item, at) => {
    const lines = springProperties(`${key}[${at}]`, item)
    // Spring rejects a list with a gap in its indexes.
    return lines.length === 0 ? [[`${key}[${at}]`, ''] as const] : lines
  })
}

function escaped(text: string, special: RegExp): string {
  return text
    .replaceAll(special, character => `\\${character}`)
    .replaceAll(/[^\u0020-\u007E]/g, character => {
      const short = { '\n': '\\n', '\r': '\\r', '\t': '\\t', '\f': '\\f' }[character]
      return short ?? `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`
    })
}

/**
 * Renders TOML 1.0, which has no null. A null key is omitted. A null list item throws `KONOR_RUN_USAGE`, because
 * omitting it would shift the others.
 */
function tomlText(entries: Entries): string {
  const text = stringify(withoutNull(entries, ''))
  return text.endsWith('\n') ? text : `${text}\n`
}

/** Whether a value contains a null at any depth. */
function containsNull(value: CborValue): boolean {
  if (typeof value !== 'object' || ArrayBuffer.isView(value)) return false
  return value === null || Object.values(value).some(containsNull)
}

function withoutNull(value: CborValue, at: string): CborValue {
  if (typeof value !== 'object' || value === null || !containsNull(value)) return value
  if (!Array.isArray(value)) {
    const members = Object.entries(value).filter(([, member]) => member !== null)
    return Object.fromEntries(members.map(([key, member]) => [key, withoutNull(member, `${at}${key}.`)]))
  }
  if (!value.includes(null)) return value.map((item, place) => withoutNull(item, `${at}${place}.`))
  const list = at.slice(0, -1)
  throw new KonorError(
    'KONOR_RUN_USAGE',
    `the list ${list} contains null, which TOML does not support: use JSON`,
  )
}

/** The header of a file with values that other parsers would truncate or unquote. */
export const VERBATIM_VALUES_HEADER = '; Values stand whole here: quotes, # and ; belong to them.'

/** Matches content that a parser would change if it strips comments, removes quotes or ends keys at a colon. */
const AMBIGUOUS_INI = /^[^=\n]*(?::[^=\n]*|\]) = | = ["']|\s[#;]/m

/**
 * Renders an `.ini` file that Python's `configparser` reads verbatim. Each map is a section. Other entries go under
 * `DEFAULT`, because Python requires a section. Lists, multi-line strings and strings with surrounding whitespace are
 * JSON. Throws `KONOR_RUN_USAGE` for a key that the format cannot represent.
 */
export function iniText(entries: Entries): string {
  const all = Object.entries(entries)
  const own = Object.fromEntries(all.filter(([, value]) => !isCborMap(value)))
  const sections = all.flatMap(([name, value]) => (isCborMap(value) ? [section(name, value)] : []))
  const text = [...(Object.keys(own).length === 0 ? [] : [section('DEFAULT', own)]), ...sections].join('\n')
  return AMBIGUOUS_INI.test(text) ? `${VERBATIM_VALUES_HEADER}\n\n${text}` : text
}

function section(name: string, entries: Entries): string {
  if (!/^\S(.*\S)?$/.test(name)) throw invalidIniKey(name)
  const lines = flatTexts(entries).map(([key, text]) => {
    if (!/^[^\s=:[#;]([^=\r\n]*[^\s=])?$/.test(key)) throw invalidIniKey(key)
    return `${key} = ${mustBeQuoted(text) ? JSON.stringify(text) : text}\n`
  })
  return `[${name}]\n${lines.join('')}`
}

function invalidIniKey(key: string): KonorError {
  const message = `an .ini file cannot contain the key ${JSON.stringify(key)}: use a .json file, or rename the key`
  return new KonorError('KONOR_RUN_USAGE', message)
}

/** Parses a file that `iniText` wrote into strings. Map members get dotted keys such as `db.host`. */
export function entriesOfIniFile(text: string): Record<string, string> {
  const entries: Record<string, string> = {}
  let above = ''
  for (const line of text.split('\n')) {
    const [, section, key = '', value = ''] = /^(?:\[(.+)\]|(.+?) = (.*))$/s.exec(line) ?? []
    if (section !== undefined) above = section === 'DEFAULT' ? '' : `${section}.`
    else if (key !== '') entries[above + key] = textOfIniValue(value)
  }
  return entries
}

/** Decodes a value that `iniText` wrote. */
export function textOfIniValue(value: string): string {
  const text = textInQuotes(value)
  return text !== undefined && mustBeQuoted(text) ? text : value
}

/** Also true for text that looks like a quoted value, which would otherwise lose its quotes. */
function mustBeQuoted(text: string): boolean {
  if (/[\r\n]|^[\s\p{Cc}]|[\s\p{Cc}]$/u.test(text)) return true
  const inner = textInQuotes(text)
  return inner !== undefined && mustBeQuoted(inner)
}

function textInQuotes(value: string): string | undefined {
  if (!/^"[^]*"$/.test(value)) return undefined
  try {
    return String(JSON.parse(value))
  } catch {
    return undefined
  }
}

/**
 * Returns the keys that common `.ini` parsers read differently. They differ in comments, quotes, `%`, spaces, colons
 * and case sensitivity.
 */
function keysOfIniReadDifferently(entries: Entries): string[] {
  const all = Object.entries(entries)
  const collisions = caseCollisions(all.flatMap(([key, value]) => (isCborMap(value) ? [] : [key])))
  const isAlike = (name: string, text: string, collisions: ReadonlySet<string>): boolean =>
    !/[;#%]|^["']/.test(text) &&
    !mustBeQuoted(text) &&
    !name.includes(':') &&
    !collisions.has(name.toLowerCase())
  return all.flatMap(([key, value]) => {
    const texts = flatTexts(isCborMap(value) ? value : { [key]: value })
    const others = isCborMap(value) ? caseCollisions(texts.map(([name]) => name)) : collisions
    return texts.every(([name, text]) => isAlike(name, text, others)) ? [] : [key]
  })
}

/** Returns the names that differ only in case, in lower case. */
function caseCollisions(names: readonly string[]): ReadonlySet<string> {
  const seen = new Set<string>()
  return new Set(
    names.flatMap(name => {
      const lower = name.toLowerCase()
      return seen.size === seen.add(lower).size ? [lower] : []
    }),
  )
}
