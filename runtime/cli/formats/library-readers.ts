import type { ParseError } from 'jsonc-parser'
import type { Pair } from 'dot-properties'
import { whitespaceHint } from '../../core/manifest/normalize-source.ts'
import { readForeignYaml } from '../../core/manifest/read-documents.ts'
import { stepsOf } from '../../core/manifest/json-pointer.ts'
import { type FileFindings, lineFinder } from './file-findings.ts'

/** Parses a single-document YAML file with the value rules of manifests. */
export function readYaml(text: string, findings: FileFindings): unknown {
  const documents = readForeignYaml({ file: '', text }, (line, { message }) =>
    findings.refuse(line, message + whitespaceHint(text)),
  )
  const [first, second] = documents
  if (second !== undefined)
    findings.refuse(
      second.lineOf(''),
      'a second document starts here: import each document from its own file into its own path',
    )
  for (const { pointer, message } of first?.asides ?? []) findings.warn(stepsOf(pointer).join('.'), message)
  return first?.value
}

/** Parses JSON with comments and trailing commas, as editors and .NET allow. */
export async function readJson(text: string, findings: FileFindings): Promise<unknown> {
  const { parseTree, printParseErrorCode } = await import('jsonc-parser')
  const errors: ParseError[] = []
  const tree = parseTree(text, errors, { allowTrailingComma: true })
  const [first] = errors
  const lineAt = lineFinder(text)
  // Later errors mostly follow from the first.
  if (first !== undefined)
    findings.refuse(lineAt(first.offset), parseErrorText(printParseErrorCode(first.error)))
  return tree && first === undefined ? valueOf(tree, { text, lineAt, findings }, '') : undefined
}

/** Converts `CommaExpected` to `comma expected`. */
function parseErrorText(code: string): string {
  if (code === 'InvalidSymbol') return 'expected a double-quoted string, a number, true, false or null'
  if (code === 'EndOfFileExpected')
    return 'a second value starts here: import each value from its own file into its own path'
  return code.replaceAll(/(?!^)[A-Z]/g, letter => ` ${letter}`).toLowerCase()
}

type JsonNode = NonNullable<ReturnType<(typeof import('jsonc-parser'))['parseTree']>>

interface ParseContext {
  readonly text: string
  readonly findings: FileFindings
  lineAt(offset: number): number
}

function valueOf(node: JsonNode, reading: ParseContext, at: string): unknown {
  const { type, value, children = [], offset, length } = node
  const above = at === '' ? '' : `${at}.`
  if (type === 'array') return children.map((child, place) => valueOf(child, reading, above + place))
  if (type === 'number') {
    const isExact = Number.isFinite(value) && (Number.isSafeInteger(value) || !Number.isInteger(value))
    if (isExact) return value === 0 ? 0 : value
    reading.findings.warn(at, 'imported as a string, because many programs would round the number')
    return reading.text.slice(offset, offset + length)
  }
  if (type !== 'object') return value
  const members = new Map<string, unknown>()
  for (const { children: [key, member] = [], offset: begin } of children) {
    if (key === undefined || member === undefined) continue
    const name = String(key.value)
    if (members.has(name))
      reading.findings.refuse(reading.lineAt(begin), `duplicate key ${name} in one object: remove one`)
    members.set(name, valueOf(member, reading, above + name))
  }
  return Object.fromEntries(members)
}

/** Captures a date, a time or both. The other alternatives consume lookalikes in comments, strings and bare keys. */
const TIMES =
  /#.*|"""(?:[^\\]|\\[^])*?"""+|'''[^]*?'''+|"(?:[^"\\\n]|\\.)*"|'[^'\n]*'|(\d{4}-\d\d-\d\d(?:[Tt ]\d\d:\d\d[\d:.]*(?:[Zz]|[+-]\d\d:\d\d)?)?|\d\d:\d\d[\d:.]*)(?![\w-])|[\w-]+/g
/** Prefix that protects a time from the parser, which would round and reformat it. */
const TIME_MARK = '\u0000time '

/**
 * Parses a TOML file. Times keep their source text, because JSON has no time type. The prefix distinguishes them from
 * strings.
 */
export async function readToml(text: string, findings: FileFindings): Promise<unknown> {
  const { parse, TomlError } = await import('smol-toml')
  const marked = text.replaceAll(TIMES, (token, time?: string) =>
    time === undefined ? token : JSON.stringify(TIME_MARK + time.replace(/[t ]/, 'T').replace('z', 'Z')),
  )
  try {
    return plainTable(parse(marked, { integersAsBigInt: 'asNeeded' }), '', findings)
  } catch (cause) {
    if (!(cause instanceof TomlError)) throw cause
    findings.refuse(cause.line, cause.message.replace('Invalid TOML document: ', '').split('\n', 1)[0] ?? '')
    return undefined
  }
}

const NO_JSON = 'imported as a string, because JSON cannot represent such'

function plainTable(value: unknown, at: string, findings: FileFindings): unknown {
  const isTime = typeof value === 'string' && value.startsWith(TIME_MARK)
  if (isTime) findings.warn(at, `${NO_JSON} times`)
  if (isTime) return value.slice(TIME_MARK.length)
  if (typeof value === 'bigint' || (typeof value === 'number' && !Number.isFinite(value))) {
    findings.warn(at, `${NO_JSON} numbers`)
    return String(value).toLowerCase().replace('infinity', 'inf')
  }
  if (typeof value === 'number') return value === 0 ? 0 : value
  if (typeof value !== 'object' || value === null) return value
  const above = at === '' ? '' : `${at}.`
  if (Array.isArray(value)) return value.map((item, place) => plainTable(item, above + place, findings))
  const members = Object.entries(value).map(([marked, member]) => {
    const key = marked.replace(TIME_MARK, '')
    return [key, plainTable(member, above + key, findings)] as const
  })
  return Object.fromEntries(members)
}

/** An escape that Java rejects. The parser used here would read the `u` as a letter. */
const BROKEN_ESCAPE = /(?<!\\)(?:\\\\)*\\u(?![0-9a-fA-F]{4})/

/** Parses a `.properties` file as Java does. The last value of a duplicate key wins. */
export async function readProperties(text: string, findings: FileFindings): Promise<Record<string, string>> {
  const { parseLines } = await import('dot-properties')
  const lineAt = lineFinder(text)
  const entries = new Map<string, { readonly line: number; readonly value: string }>()
  for (const node of parseLines(text, true)) {
    const [begin = 0, , , end = 0] = node.range
    const line = lineAt(begin)
    if (node.type === 'COMMENT' && /^[#!]---\s*$/.test(text.slice(begin, node.range[1])))
      findings.refuse(
        line,
        'Spring starts a second document here: import each document from its own file into its own path',
      )
    if (node.type !== 'PAIR') continue
    const { key, value } = node as Pair
    if (BROKEN_ESCAPE.test(text.slice(begin, end)))
      findings.refuse(line, `${key} has a \\u without four hexadecimal digits: write \\\\ for a backslash`)
    if (/\s$/.test(value)) findings.warn(key, 'imported with its trailing space, as Java reads it')
    const earlier = entries.get(key)
    if (earlier !== undefined && earlier.value !== value)
      findings.warn(key, `defined on lines ${earlier.line} and ${line}; the last value is used`)
    entries.set(key, { line, value })
  }
  return Object.fromEntries([...entries].map(([key, { value }]) => [key, value]))
}
