import { stringify } from 'smol-toml'
import { yamlText } from '../../runtime/lib/ports/yaml-text.ts'
import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import {
  type Entries,
  entriesAsVariables,
  entriesInUpperCase,
  variableText,
} from './entries-as-environment.ts'

/** How a file is written, by its extension. */
export type EntriesFormat = 'json' | 'yaml' | 'env' | 'toml' | 'properties' | 'ini'

/** Entries as the text of a file, keys sorted, with a line feed at its end. */
export function renderEntries(entries: Entries, format: EntriesFormat): string {
  return renderInOrder(
    Object.fromEntries(Object.entries(entries).sort(([a], [b]) => (a < b ? -1 : 1))),
    format,
  )
}

/** The same with the keys as they come: in a table of routes the first that matches counts. */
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

/** A `.env` that is part of what an application is made of: another spelling more would deploy it anew. */
export function renderAppEnv(entries: Entries): string {
  return textOfEnv(entriesInUpperCase(entries))
}

function textOfEnv(variables: ReadonlyMap<string, string>): string {
  return [...variables].map(([name, text]) => `${name}=${envText(text)}\n`).join('')
}

/** Keys whose value not every usual reader of the format takes for the same, or which it cannot hold. */
export function keysReadDifferently(entries: Entries, format: EntriesFormat): string[] {
  const keys = Object.keys(entries)
  switch (format) {
    case 'env':
      return keys.filter(key => !isEnvReadAlike(variableText(entries[key] ?? null)))
    case 'ini':
      return keysOfIniReadDifferently(entries)
    case 'toml':
      return keys.filter(key => holdsNull(entries[key] ?? null))
    default:
      return []
  }
}

const WITHOUT_QUOTES = /^[A-Za-z0-9_./:@%+,=-]+$/

/**
 * A text for the right side of `NAME=` in a file that `node --env-file`, shells, Docker Compose and python-dotenv read:
 * plain where it is plain, else in single quotes; where those do not do in double quotes, escaped for a shell.
 */
export function envText(text: string): string {
  if (WITHOUT_QUOTES.test(text)) return text
  // For some a last backslash escapes the quote, and the next lines belong to the value.
  if (!/'|\\$/.test(text)) return `'${text}'`
  return `"${text.replaceAll(/[\\"$`]/g, character => `\\${character}`)}"`
}

/**
 * Whether all of them read the same. In single quotes some take `\\` for one backslash, a last one for an escaped
 * quote, or replace `${NAME}`; in double quotes each knows other escapes; and some drop a carriage return.
 */
export function isEnvReadAlike(text: string): boolean {
  if (text.includes('\r')) return false
  return text.includes("'") ? !/[\\"$`]/.test(text) : !/\\\\|\\$|\$\{/.test(text)
}

const LINE = /^([A-Za-z_]\w*)=(?:'([^']*)'|"((?:\\[^]|[^"\\])*)"|(.*))$/gm

/** The variables of a file that `envText` has written. */
export function variablesOfEnvFile(text: string): Record<string, string> {
  const found = [...text.matchAll(LINE)].map(([, name, single, double, plain]) => {
    return [name, single ?? double?.replaceAll(/\\([\\"$`])/g, '$1') ?? plain ?? '']
  })
  return Object.fromEntries(found)
}

/**
 * Maps as keys with dots, `db.host`; text as it is, everything else as JSON. Throws `KONOR_RUN_USAGE` when two keys
 * become one: a reader would have one of them alone.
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
    isMap(value) && Object.keys(value).length > 0
      ? withDots(value, `${above}${key}.`)
      : [[`${above}${key}`, variableText(value)] satisfies [string, string]],
  )
}

/** Entries as a `.properties` file of Java: characters beyond ASCII escaped, as every version reads them. */
function propertiesText(entries: Entries): string {
  return withUniqueKeys(Object.entries(entries).flatMap(([key, value]) => springProperties(key, value)))
    .map(([key, text]) => `${escaped(key, /[\\=:#! ]/g)}=${escaped(text, /\\|^ /g)}\n`)
    .join('')
}

/**
 * A value as Spring Boot binds it: `servers[0]` for list items, and an empty text for null and for an empty list. An
 * empty map has no line, because Spring cannot convert an empty text to a map.
 */
function springProperties(key: string, value: CborValue): FlatEntry[] {
  if (isMap(value))
    return Object.entries(value).flatMap(([name, member]) =>
      springProperties(name.startsWith('[') ? key + name : `${key}.${name}`, member),
    )
  if (!Array.isArray(value)) return [[key, value === null ? '' : variableText(value)]]
  if (value.length === 0) return [[key, '']]
  return value.flatMap((item, at) => {
    const lines = springProperties(`${key}[${at}]`, item)
    // Spring refuses a list with a gap in its indexes.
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

export function isMap(value: CborValue): value is { readonly [key: string]: CborValue } {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !ArrayBuffer.isView(value)
}

/**
 * Entries as TOML 1.0. It knows no null: a key without a value is left out. In a list that would move the others, so
 * there it is refused with `KONOR_RUN_USAGE`.
 */
function tomlText(entries: Entries): string {
  const text = stringify(withoutNull(entries, ''))
  return text.endsWith('\n') ? text : `${text}\n`
}

/** Whether a value holds a null, at any depth. */
function holdsNull(value: CborValue): boolean {
  if (typeof value !== 'object' || ArrayBuffer.isView(value)) return false
  return value === null || Object.values(value).some(holdsNull)
}

function withoutNull(value: CborValue, at: string): CborValue {
  if (typeof value !== 'object' || value === null || !holdsNull(value)) return value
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

/** The first line of a file with values that other readers would cut, or take the quotes of. */
export const WHOLE_VALUES = '; Values stand whole here: quotes, # and ; belong to them.'

/** What a reader that cuts comments, takes quotes away or ends keys at a colon would change. */
const MISREAD = /^[^=\n]*(?::[^=\n]*|\]) = | = ["']|\s[#;]/m

/**
 * Entries as an `.ini` file that Python's `configparser` reads as they are: a section for each map, the rest under
 * `DEFAULT`, since Python reads nothing that has no section. Lists are JSON; so is text over several lines, and text
 * with blanks around it. Throws `KONOR_RUN_USAGE` for a key that no line can hold.
 */
export function iniText(entries: Entries): string {
  const all = Object.entries(entries)
  const own = Object.fromEntries(all.filter(([, value]) => !isMap(value)))
  const sections = all.flatMap(([name, value]) => (isMap(value) ? [section(name, value)] : []))
  const text = [...(Object.keys(own).length === 0 ? [] : [section('DEFAULT', own)]), ...sections].join('\n')
  return MISREAD.test(text) ? `${WHOLE_VALUES}\n\n${text}` : text
}

function section(name: string, entries: Entries): string {
  if (!/^\S(.*\S)?$/.test(name)) throw unfit(name)
  const lines = flatTexts(entries).map(([key, text]) => {
    if (!/^[^\s=:[#;]([^=\r\n]*[^\s=])?$/.test(key)) throw unfit(key)
    return `${key} = ${mustBeQuoted(text) ? JSON.stringify(text) : text}\n`
  })
  return `[${name}]\n${lines.join('')}`
}

function unfit(key: string): KonorError {
  const message = `an .ini file cannot contain the key ${JSON.stringify(key)}: use a .json file, or rename the key`
  return new KonorError('KONOR_RUN_USAGE', message)
}

/** The entries of a file that `iniText` has written, as text, those of a map with dots: `db.host`. */
export function entriesOfIniFile(text: string): Record<string, string> {
  const entries: Record<string, string> = {}
  let above = ''
  for (const line of text.split('\n')) {
    const [, section, key = '', value = ''] = /^(?:\[(.+)\]|(.+?) = (.*))$/.exec(line) ?? []
    if (section !== undefined) above = section === 'DEFAULT' ? '' : `${section}.`
    else if (key !== '') entries[above + key] = textOfIniValue(value)
  }
  return entries
}

/** The text behind a value as `iniText` writes it. */
export function textOfIniValue(value: string): string {
  const text = textInQuotes(value)
  return text !== undefined && mustBeQuoted(text) ? text : value
}

/** Also text that looks like one that had to be: otherwise it would lose its quotes. */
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
 * Keys whose value not every usual reader of `.ini` files takes for the same: they differ in comments, quotes, `%`,
 * spaces and colons, and for some `Port` is `port`.
 */
function keysOfIniReadDifferently(entries: Entries): string[] {
  const all = Object.entries(entries)
  const twins = twinsAmong(all.flatMap(([key, value]) => (isMap(value) ? [] : [key])))
  const isAlike = (name: string, text: string, twins: ReadonlySet<string>): boolean =>
    !/[;#%]|^["']/.test(text) && !mustBeQuoted(text) && !name.includes(':') && !twins.has(name.toLowerCase())
  return all.flatMap(([key, value]) => {
    const texts = flatTexts(isMap(value) ? value : { [key]: value })
    const others = isMap(value) ? twinsAmong(texts.map(([name]) => name)) : twins
    return texts.every(([name, text]) => isAlike(name, text, others)) ? [] : [key]
  })
}

/** Names that differ in their capitals alone, in lower case. */
function twinsAmong(names: readonly string[]): ReadonlySet<string> {
  const seen = new Set<string>()
  return new Set(
    names.flatMap(name => {
      const lower = name.toLowerCase()
      return seen.size === seen.add(lower).size ? [lower] : []
    }),
  )
}
