// `konor init --split`: makes an entry of each top-level key, if the file that `konor run` writes means the same.
import { isDeepStrictEqual } from 'node:util'
import { parse as parseToml } from 'smol-toml'
import { parseDocument } from 'yaml'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { Entries } from '../../../agent/run/entries-as-environment.ts'
import { type EntriesFormat, renderEntries } from '../../../agent/run/render-entries.ts'
import { isFields } from '../formats/imported-set.ts'
import { readImport } from '../formats/read-import.ts'
import type { IniComments } from '../formats/read-ini.ts'
import { keysLostInRoundTrip } from '../formats/round-trip.ts'
import { readText } from '../text-file.ts'
import { asInvalidFile, invalidFile, type Note } from './source-file.ts'

const WITHOUT_SPLIT = 'Nothing was written. Omit --split to keep the bytes of the file.'
/** A program replaces these before it parses the text, so quotes and comments matter. */
const TEMPLATE_MARKER = /<%|\{\{|\{%/

/** Throws `KONOR_CLI_FILE_UNREADABLE` if the meaning would change. */
export async function splitFile(
  path: string,
  format: EntriesFormat,
  comments: IniComments | undefined,
  note: Note,
): Promise<Entries> {
  const warnings: string[] = []
  const [set] = await readImport(path, {
    as: format,
    comments,
    note: (text, level) => (level === 'advisory' ? undefined : warnings.push(text)),
  }).catch((thrown: unknown) => {
    throw asInvalidFile(thrown, WITHOUT_SPLIT)
  })
  const entries = (set?.values ?? {}) as Entries
  // In a format with types, each warning is about a value that became a string.
  const [retyped] = format === 'ini' || format === 'properties' ? [] : warnings
  const obstacle =
    retyped === undefined
      ? await obstacleOf(path, format, entries)
      : `a value would change its type (${retyped})`
  if (obstacle !== undefined) throw cannotSplit(path, obstacle)
  for (const warning of warnings) note(`warning: ${path}: ${warning}`)
  return entries
}

export function cannotSplit(path: string, obstacle: string): KonorError {
  return invalidFile(`cannot split ${path}, because ${obstacle}`, WITHOUT_SPLIT)
}

async function obstacleOf(
  path: string,
  format: EntriesFormat,
  entries: Entries,
): Promise<string | undefined> {
  const unlisted = Object.keys(entries).find(key => /[,=]/.test(key))
  if (unlisted !== undefined) return `--file-keys cannot list the key ${unlisted}`
  const original = readText(path, 'the configuration', format === 'properties' ? 'latin1' : undefined)
  if (TEMPLATE_MARKER.test(original) || (format === 'yaml' && original.includes('${')))
    return 'it is a template, whose quotes and comments matter'
  if (format === 'ini' && !Object.values(entries).every(isFields))
    return 'its first keys would move into [DEFAULT]'
  if (format === 'ini' && /^[^=\n]+\]\s*=/m.test(original)) return 'its lists would be written differently'
  if (mayDependOnOrder(entries, format)) return 'its top-level keys would be sorted'
  let written: string
  try {
    written = renderEntries(entries, format)
  } catch (thrown) {
    if (thrown instanceof KonorError) return thrown.message.split(': ', 1)[0]
    throw thrown
  }
  const [changed] = await keysLostInRoundTrip(entries, written, format)
  if (changed !== undefined) return `${changed} would be written differently`
  return isDeepStrictEqual(exactValues(original, format), exactValues(written, format))
    ? undefined
    : 'a key or value would change its type or its quotes'
}

/** A table of routes or rules takes the first match. Its keys are patterns, or its sections repeat a setting. */
function mayDependOnOrder(entries: Entries, format: EntriesFormat): boolean {
  const keys = Object.keys(entries)
  if (format === 'properties' || isDeepStrictEqual(keys, keys.toSorted())) return false
  const settings =
    format === 'ini' ? Object.values(entries).flatMap(section => Object.keys(section ?? {})) : []
  return keys.some(key => !/^[A-Za-z_$][\w-]*$/.test(key)) || new Set(settings).size < settings.length
}

/** Keeps what the importer's parsers lose: the type of a key, `1.0` beside `1`, and the quotes of an INI value. */
function exactValues(text: string, format: EntriesFormat): unknown {
  if (format === 'properties') return undefined
  if (format === 'toml') return parseToml(text, { integersAsBigInt: true })
  if (format === 'ini')
    return Array.from(text.matchAll(/^\s*[^\s#;[][^=:\n]*[=:][ \t]*(["'].*)$/gm), ([, value = '']) =>
      value.trim(),
    ).sort()
  const version = format === 'yaml' ? '1.1' : '1.2'
  return parseDocument(text, { version, intAsBigInt: true, logLevel: 'silent' }).toJS({ mapAsMap: true })
}
