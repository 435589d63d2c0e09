import {
  Composer,
  type CST,
  type Document,
  isAlias,
  isMap,
  isNode,
  isScalar,
  isSeq,
  Lexer,
  LineCounter,
  Parser,
  visit,
} from 'yaml'
import { LEXEMES_MAX, SYNTAX_DEPTH_MAX } from './manifest-bounds.ts'
import { type Problem } from './problems.ts'
import type { ManifestSource } from './manifest-document.ts'
import { normalizeSource, fenceProblem } from './normalize-source.ts'
import { documentsIn } from './documents-in.ts'
import { isCode, machineAsDocument, machineInCode } from './machine-in-code.ts'
import type { YamlWarning, ReadDocument } from './read-document.ts'
import { withCurrentNames } from './former-names.ts'
import { jsonLines } from './json-lines.ts'
import { readJson } from './read-json.ts'
import { type Findings, toJson } from './to-json.ts'
import { stepsOf } from './json-pointer.ts'
import { findMisleadingSpace } from '../../lib/text/no-break-spaces.ts'
import { withLineFeeds } from '../../lib/text/line-feeds.ts'

export type OnProblem = (line: number, problem: Problem) => void

const OPTIONS = {
  version: '1.2',
  strict: true,
  // Treat YAML 1.1 tags (!!binary, !!set, !!timestamp) as unknown, because their values are not JSON.
  resolveKnownTags: false,
  // Duplicate keys are checked separately, because the library's check is quadratic.
  uniqueKeys: false,
  // Parse integers exactly, so that one beyond 2^53 is rejected instead of rounded.
  intAsBigInt: true,
  prettyErrors: false,
  logLevel: 'silent',
} as const

/**
 * Reads the non-empty YAML 1.2 or JSON documents of one file, in order. Reports and omits a document with a problem,
 * and stops at a syntax error. Enforces token and depth limits before it builds a tree.
 */
export function readDocuments(source: ManifestSource, onProblem: OnProblem): ReadDocument[] {
  const typed = normalizeSource(source)
  const text = isCode(typed.text) ? machineInCode(typed.text) : typed.text
  if (typeof text !== 'string') {
    onProblem(text.line, { pointer: '', message: text.message })
    return []
  }
  const pasted = { ...typed, text }
  const json = readJson(text)
  const found = json === undefined ? readYaml(pasted, onProblem) : [{ value: json, lineOf: jsonLines(text) }]
  const documents = found.flatMap(documentsIn).map(one => machineAsDocument(one, source.file))
  if (source.wasAccepted !== true) return documents
  return documents.map(one => ({ ...one, value: withCurrentNames(one.value) }))
}

/** Reads a YAML file that belongs to another program. Accepts anything that JSON can represent. */
export function readForeignYaml(source: ManifestSource, onProblem: OnProblem): ReadDocument[] {
  return readYaml(source, onProblem, true)
}

function readYaml(given: ManifestSource, onProblem: OnProblem, isForeign = false): ReadDocument[] {
  const source = { ...given, text: withLineFeeds(given.text) }
  const lines = new LineCounter()
  const lineAt = (offset: number): number => Math.max(1, lines.linePos(offset).line)
  const tokens = parseTokens(
    source.text,
    lines,
    offset => message => onProblem(lineAt(offset), { pointer: '', message }),
  )
  if (tokens === undefined) return []
  const space = source.wasAccepted === true ? undefined : findMisleadingSpace(source.text, Lexer)
  if (space !== undefined) {
    onProblem(space.line, { pointer: '', message: space.message })
    return []
  }
  const documents: ReadDocument[] = []
  // Another program's file may declare YAML 1.1, and is then parsed as such.
  for (const document of new Composer({ ...OPTIONS, ...(!isForeign && { schema: 'core' }) }).compose(
    tokens,
  )) {
    const fence = document.errors.length > 0 ? fenceProblem(source.text) : undefined
    if (fence !== undefined) {
      onProblem(fence.line, { pointer: '', message: fence.message })
      break
    }
    if (reportSyntax(document, lineAt, onProblem, isForeign)) break
    const asides: YamlWarning[] = []
    const findings: Findings = {
      onProblem: (offset, problem) => onProblem(lineAt(offset), problem),
      onWarning: (offset, { pointer, message }) => asides.push({ line: lineAt(offset), pointer, message }),
    }
    const isVersioned = document.directives.yaml.explicit === true
    const value = toJson(document.contents, findings, { isForeign, isVersioned })
    if (value === undefined || value === null) continue
    documents.push({ value, asides, lineOf: pointer => lineAt(lineInDocument(document, pointer)) })
  }
  return documents
}

/** Returns the concrete syntax tree, or undefined if a limit was exceeded. */
function parseTokens(
  text: string,
  lines: LineCounter,
  refuse: (offset: number) => (message: string) => void,
): CST.Token[] | undefined {
  lines.addNewLine(0)
  const parser = new Parser(lines.addNewLine)
  const tokens: CST.Token[] = []
  let lexemes = 0
  for (const lexeme of new Lexer().lex(text)) {
    for (const token of parser.next(lexeme)) tokens.push(token)
    if (++lexemes > LEXEMES_MAX) {
      refuse(parser.offset)(`expected a file of at most ${LEXEMES_MAX} tokens: split it`)
      return undefined
    }
    if (parser.stack.length > SYNTAX_DEPTH_MAX) {
      refuse(parser.offset)(`expected at most ${SYNTAX_DEPTH_MAX} levels of nesting`)
      return undefined
    }
  }
  for (const token of parser.end()) tokens.push(token)
  return tokens
}

const STANDARD_TAG = /tag:yaml\.org,2002:(?:binary|omap|pairs|set|timestamp)$/

function reportSyntax(
  document: Document.Parsed,
  lineAt: (offset: number) => number,
  onProblem: OnProblem,
  isForeign: boolean,
): boolean {
  // Warnings are unknown tags and directives. Treat them as errors, because their meaning would be lost.
  const faults = [...document.errors, ...document.warnings]
  for (const fault of faults) {
    // A tag that YAML does not define may be an unquoted password.
    const isTag = fault.code === 'TAG_RESOLVE_FAILED' && !STANDARD_TAG.test(fault.message)
    const cause = isTag ? 'unsupported tag. Put a text that starts with ! in quotes' : fault.message
    onProblem(lineAt(fault.pos[0]), { pointer: '', message: `expected YAML 1.2 or JSON: ${cause}` })
  }
  const { version, explicit } = document.directives.yaml
  if (explicit === true && version !== '1.2' && !isForeign) {
    onProblem(1, { pointer: '', message: `expected %YAML 1.2, found ${version}` })
    return true
  }
  return faults.length > 0
}

/**
 * Returns the offset of a pointer's target: a member's key, an element's start, or the nearest existing ancestor.
 * Follows aliases to the anchored value.
 */
function lineInDocument(document: Document.Parsed, pointer: string): number {
  let node: unknown = document.contents
  let offset = startOf(node) ?? document.range[0]
  for (const step of stepsOf(pointer)) {
    const target = isAlias(node) ? anchored(document, node.source) : node
    if (isMap(target)) {
      const pair = target.items.findLast(({ key }) => isScalar(key) && key.value === step)
      if (pair === undefined) return offset
      offset = startOf(pair.key) ?? offset
      node = pair.value
    } else if (isSeq(target)) {
      node = target.items[Number(step)]
      offset = startOf(node) ?? offset
    } else {
      return offset
    }
  }
  return offset
}

function startOf(node: unknown): number | undefined {
  return isNode(node) ? node.range?.[0] : undefined
}

function anchored(document: Document.Parsed, name: string): unknown {
  let found: unknown
  visit(document, {
    Node(_, node) {
      if (!isAlias(node) && node.anchor === name) found ??= node
    },
  })
  return found
}
