import { basename } from 'node:path'
import { variableName } from '../../lib/text/variable-name.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { normalizeSource, fenceProblem } from '../../core/manifest/normalize-source.ts'
import { SYNTAX_DEPTH_MAX, VALUE_DEPTH_MAX } from '../../core/manifest/manifest-bounds.ts'
import { typedValue } from '../typed-entries.ts'
import { FileFindings } from './file-findings.ts'
import { readEnv } from './read-env.ts'
import { type IniComments, readIni } from './read-ini.ts'
import { readJson, readProperties, readToml, readYaml } from './library-readers.ts'
import { usageError } from '../arguments.ts'

/** The keys and values of another program's configuration file. */
export type Values = Readonly<Record<string, unknown>>

export interface ReadingOptions {
  /** Reads every value as a string, even if it looks like a number. */
  readonly asText?: boolean
  /** For `.env` files: expands `${NAME}` with the file's own variables. */
  readonly isExpanded?: boolean
  /** For `.ini` files: where comments may appear. */
  readonly comments?: IniComments | undefined
  /** For `readImport`: `dots` gives one ConfigSet with full key names and whole lists. */
  readonly nested?: 'dots' | 'json' | undefined
  /** Receives warnings about keys that other parsers of the format may read differently. */
  readonly note?: (text: string) => void
}

/**
 * Parses text into JSON values, as the format's common parsers do. Values that JSON cannot represent, such as a large
 * account number or a date, keep their source text. Unless `asText` is set, text-only formats get numbers and booleans
 * where `config set` would. Throws `KONOR_CLI_FILE_UNREADABLE` with every ambiguous line.
 */
export async function readValues(
  text: string,
  format: FileFormat,
  file: string,
  options: ReadingOptions = {},
): Promise<Values> {
  if (text.trim() === '') throw noKeysError(file, 'is empty')
  const findings = new FileFindings(file)
  const lines = normalizeSource({ file, text: text.replaceAll('\r\n', '\n') }).text
  const found = await read(format, lines, findings, options)
  // A .properties reader accepts any line. In the other formats a fence may be part of a multi-line value.
  if (findings.hasFaults || format === 'properties') refuseMarkdownFence(lines, file, format)
  findings.throwIfErrors(format)
  if (isTooDeep(found))
    throw new KonorError(
      'KONOR_CLI_FILE_UNREADABLE',
      `${file} has more than ${SYNTAX_DEPTH_MAX} levels of nested lists and maps`,
      { help: `Nothing was imported. A value may have at most ${VALUE_DEPTH_MAX} levels.` },
    )
  for (const note of findings.notes) options.note?.(note)
  if (typeof found === 'object' && found !== null && !Array.isArray(found) && Object.keys(found).length > 0)
    return found as Values
  throw noKeysError(file, 'contains no keys with values')
}

/** Reports a Markdown fence instead of the errors that it causes. */
function refuseMarkdownFence(text: string, file: string, format: FileFormat): void {
  const fence = fenceProblem(text)
  if (fence === undefined) return
  const findings = new FileFindings(file)
  findings.refuse(fence.line, fence.message)
  findings.throwIfErrors(format)
}

/** Marks a stack overflow in a recursive parser. The cause is the input's depth, not a bug. */
const TOO_DEEP = Symbol('too deep')

async function read(format: FileFormat, ...of: Parameters<Reader>): Promise<unknown> {
  try {
    return await READERS[format](...of)
  } catch (thrown) {
    if (thrown instanceof RangeError) return TOO_DEEP
    throw thrown
  }
}

function isTooDeep(value: unknown, left: number = SYNTAX_DEPTH_MAX): boolean {
  if (typeof value !== 'object' || value === null) return value === TOO_DEEP
  return left === 0 || Object.values(value).some(one => isTooDeep(one, left - 1))
}

function noKeysError(file: string, what: string): KonorError {
  return new KonorError('KONOR_CLI_FILE_UNREADABLE', `${file} ${what}`, {
    help: 'Nothing was imported. Check that this is the right file and that you saved it. Keys must be at the top level, not in a list.',
  })
}

type Reader = (text: string, findings: FileFindings, options: ReadingOptions) => unknown

const READERS: Readonly<Record<FileFormat, Reader>> = {
  json: readJson,
  yaml: readYaml,
  toml: readToml,
  env(text, findings, options) {
    const variables = readEnv(text, findings)
    const expanded = options.isExpanded === true ? expandReferences(variables) : variables
    for (const key of keysWithReferences(expanded))
      findings.warn(
        key,
        `\${…} is imported literally; ${options.isExpanded === true ? NOT_DEFINED : EXPAND_HINT}`,
      )
    return inferTypes(withoutCaseDuplicates(expanded), options)
  },
  async properties(text, findings, options) {
    return inferTypes(await readProperties(text, findings), options)
  },
  ini: (text, findings, options) => inferTypes(readIni(text, findings, options.comments), options, listIn),
}
const NOT_DEFINED = 'the file does not define that variable'
const EXPAND_HINT = 'use --expand to substitute the variables that the file defines'

/**
 * Converts strings to the types that they look like. Quotes in a `.env` file imply no type, because processes receive
 * only strings.
 */
function inferTypes(
  value: unknown,
  { asText = false }: ReadingOptions,
  parseText: (text: string) => unknown = scalarIn,
): unknown {
  if (asText) return value
  if (typeof value === 'string') return parseText(value)
  if (Array.isArray(value)) return value.map(item => inferTypes(item, {}, parseText))
  const members = Object.entries(value as Values).map(([key, item]) => [key, inferTypes(item, {}, parseText)])
  return Object.fromEntries(members)
}

/** Converts only numbers and booleans. Embedded JSON stays a string, to preserve its whitespace. */
export function scalarIn(text: string): unknown {
  const value = /^["[{]/.test(text) ? text : typedValue(text)
  return typeof value === 'number' || typeof value === 'boolean' ? value : text
}

/** Also parses a list in the form that `config export` writes to an `.ini` file. */
function listIn(text: string): unknown {
  if (!/^\[.*\]$/.test(text)) return scalarIn(text)
  try {
    const list: unknown = JSON.parse(text)
    return JSON.stringify(list) === text ? list : text
  } catch {
    return text
  }
}

/** Processes also receive `http_proxy` as HTTP_PROXY, so an exported file has both. They count as one key. */
function withoutCaseDuplicates(values: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  const valuesByVariable = new Map(
    Object.entries(values).flatMap(([key, value]) =>
      variableName(key) === key ? [] : [[variableName(key), value]],
    ),
  )
  return Object.fromEntries(
    Object.entries(values).filter(([key, value]) => valuesByVariable.get(key) !== value),
  )
}

/** Configuration file formats of other programs. */
export const FILE_FORMATS = ['env', 'json', 'yaml', 'toml', 'properties', 'ini'] as const
export type FileFormat = (typeof FILE_FORMATS)[number]

/** Formats whose values are all strings. */
export const TEXT_FORMATS: readonly FileFormat[] = ['env', 'properties', 'ini']

const EXTENSIONS: readonly (readonly [ending: RegExp, format: FileFormat])[] = [
  [/^\.env(\.|$)|\.env$/i, 'env'],
  [/\.jsonc?$/i, 'json'],
  [/\.ya?ml$/i, 'yaml'],
  [/\.toml$/i, 'toml'],
  [/\.properties$/i, 'properties'],
  [/\.(ini|cfg|cnf)$/i, 'ini'],
]

/** Detects a file's format from its name, unless `--as` sets it. */
export function formatOf(file: string, named: string | undefined): FileFormat {
  const found =
    named === undefined
      ? EXTENSIONS.find(([ending]) => ending.test(basename(file)))?.[1]
      : FILE_FORMATS.find(format => format === named)
  if (found !== undefined) return found
  const what =
    named === undefined ? `cannot detect the format of ${file} from its name` : `unknown format ${named}`
  throw usageError(`${what}; use --as ${FILE_FORMATS.join(' | ')}`)
}

/** Matches `${NAME}` and `${NAME:-default}`. */
const REFERENCE = /\$\{([A-Za-z_]\w*)(?::-([^}]*))?\}/g
/** Limit on the total expanded text. A few lines that reference each other could otherwise exhaust memory. */
const EXPANDED_LENGTH_MAX = 1024 * 1024

/**
 * Expands references between the variables of a `.env` file, as Python's `load_dotenv()` does. A reference to an
 * undefined variable stays literal unless it has a default.
 */
export function expandReferences(variables: Readonly<Record<string, string>>): Record<string, string> {
  let length = 0
  const expand = (text: string, within: readonly string[]): string =>
    text.replaceAll(REFERENCE, (reference, name: string, otherwise?: string) => {
      const isKnown = Object.hasOwn(variables, name) && !within.includes(name)
      const value = (isKnown ? variables[name] : undefined) ?? ''
      length += 1 + value.length
      if (length > EXPANDED_LENGTH_MAX)
        throw new KonorError(
          'KONOR_CLI_FILE_UNREADABLE',
          `the variable references expand to more than ${EXPANDED_LENGTH_MAX} characters`,
          {
            help: 'Nothing was imported. Check for variables that reference each other, or omit --expand to import them literally.',
          },
        )
      if (value !== '') return expand(value, [...within, name])
      return otherwise ?? (isKnown ? '' : reference)
    })
  return Object.fromEntries(Object.entries(variables).map(([key, text]) => [key, expand(text, [key])]))
}

/** Returns the keys whose value references a variable. */
export function keysWithReferences(values: Readonly<Record<string, unknown>>): string[] {
  return Object.keys(values).filter(key => {
    const value = values[key]
    return typeof value === 'string' && value.search(REFERENCE) >= 0
  })
}
