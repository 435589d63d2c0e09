import { type FileFindings, lineFinder } from './file-findings.ts'

/**
 * Matches a line with content. Captures the name, single-quoted text, double-quoted text and the rest of the line.
 * Node and Docker Compose also accept `NAME: value`.
 */
const LINE =
  /^[^\S\n]*(?!#)(?=\S)(?:(?:export[^\S\n]+)?([^\s=#'"`:]+)[^\S\n]*(?:=|:(?=[^\S\n]))[^\S\n]*(?:'([^']*)'|"((?:[^"\\]|\\[^])*)")?)?(.*)$/gm

const ESCAPE = /\\([\\"$`nr])/g

export interface EnvAssignment {
  readonly name: string
  /** The value, split at each `$` that quotes or a backslash make literal. */
  readonly parts: readonly string[]
}

const NOTES = {
  dollar: '$ is imported literally, but shells and Docker Compose expand it. Single quotes prevent that',
  backslashes: 'backslashes are read as a shell reads them; some parsers differ',
} as const

/**
 * Parses a `.env` file. Node's and Python's dotenv, Docker Compose, `node --env-file` and shells mostly agree. A line
 * that any of them would truncate or silently skip is rejected. As in all of them, the last value of a duplicate name
 * wins. A caller with `onAssignment` handles each `$` itself.
 */
export function readEnv(
  text: string,
  findings: FileFindings,
  onAssignment?: (assignment: EnvAssignment) => void,
): Record<string, string> {
  const variables = new Map<string, { readonly line: number; readonly value: string }>()
  const lineAt = lineFinder(text)
  for (const { index, 1: name, 2: single, 3: double, 4: rest = '' } of text.matchAll(LINE)) {
    const line = lineAt(index)
    if (name === undefined || !/^[\w.-]+$/.test(name)) {
      const what = name === undefined ? 'expected NAME=value' : `${name} is not a valid variable name`
      findings.refuse(line, `${what}: fix the line, or comment it out with #`)
      continue
    }
    const inQuotes = single ?? double?.replaceAll(ESCAPE, unescaped)
    if (/\\[\\"$`'abftv]/.test(double ?? '') || /\\(\\|$)/.test(single ?? ''))
      findings.warn(name, NOTES.backslashes)
    const fault = inQuotes === undefined ? unquotedValueError(name, rest) : trailingTextError(name, rest)
    if (fault !== undefined) findings.refuse(line, fault)
    const value = inQuotes ?? (rest.split(/\s#/, 1)[0] ?? '').trimEnd()
    if (onAssignment === undefined && single === undefined && /\$[A-Za-z_]/.test(value))
      findings.warn(name, NOTES.dollar)
    const parts = double?.split(/(?<=(?<!\\)(?:\\\\)*)\\\$/).map(part => part.replaceAll(ESCAPE, unescaped))
    onAssignment?.({ name, parts: single?.split('$') ?? parts ?? [value] })
    const earlier = variables.get(name)
    if (earlier !== undefined && earlier.value !== value)
      findings.warn(name, `defined on lines ${earlier.line} and ${line}; the last value is used`)
    variables.set(name, { line, value })
  }
  return Object.fromEntries([...variables].map(([name, { value }]) => [name, value]))
}

/** Returns the problem with an unquoted value, if any. */
function unquotedValueError(name: string, rest: string): string | undefined {
  if (/^["'`]/.test(rest)) return `${name} has an unclosed quote: put the value in '…'`
  const [value = ''] = rest.split(/\s#/, 1)
  return value.includes('#')
    ? `some parsers cut the value of ${name} at #: quote the value, or move the comment to its own line`
    : undefined
}

function trailingTextError(name: string, rest: string): string | undefined {
  return /^\s*$|^\s+#/.test(rest)
    ? undefined
    : `${name} has text after its closing quote: quote the whole value`
}

/** Unescapes line breaks as all parsers except shells do, and other characters as shells do. */
function unescaped(_escape: string, character: string): string {
  return { n: '\n', r: '\r' }[character] ?? character
}
