import { textOfIniValue, VERBATIM_VALUES_HEADER } from '../../../agent/run/render-entries.ts'
import type { FileFindings } from './file-findings.ts'

/** Where an `.ini` file has comments: also after values (`inline`), or only on separate lines (`lines`). */
export const INI_COMMENTS = ['inline', 'lines'] as const
export type IniComments = (typeof INI_COMMENTS)[number]

type Texts = Map<string, { readonly line: number; text: string | string[] }>

/** A key whose value may continue on the next lines. */
interface OpenKey {
  readonly key: string
  readonly line: number
  readonly indent: number
  readonly lines: string[]
}

/** A switch such as `skip-networking`, with an optional comment. */
const BARE_KEY = /^(\w[\w.-]*)(?:\s+[#;].*)?$/

/** Warnings for syntax that Python, PHP and Windows read differently. */
const NOTES = {
  colon: "the colon is imported as part of the key, but Python's configparser ends the key there",
  quotes: "imported without its quotes, which Python's configparser would keep",
  breaks: '\\n is imported as a line break, but some parsers read it literally',
  bare: 'has no value and is read as true, as MySQL and Git read it',
  list: 'imported as a list, as PHP reads it',
  lines: 'imported as a multi-line value, as Python reads it',
  whole: 'imported in full, but some parsers cut the value at # or ;',
  names: 'imported literally, but some parsers expand %(…)s, %% or ${…}',
} as const

/**
 * Parses an `.ini` file into a map per section. The format has no standard, so this accepts what Python's
 * `configparser`, PHP, Windows, Git and npm agree on. It warns about differences in notation, and rejects lines where
 * they would read different values. Keys under `DEFAULT`, which Python does not treat as a section, become top-level
 * keys.
 */
export function readIni(
  text: string,
  findings: FileFindings,
  comments?: IniComments,
): Record<string, unknown> {
  const reader = new IniReader(findings, text.startsWith(VERBATIM_VALUES_HEADER), comments)
  for (const [index, line] of text.split('\n').entries()) reader.take(line, index + 1)
  return reader.end()
}

class IniReader {
  readonly #findings: FileFindings
  /** Whether `iniText` wrote the file. Each value is then everything after the first `=`. */
  readonly #isVerbatim: boolean
  readonly #comments: IniComments | undefined
  readonly #own: Texts = new Map()
  readonly #sections = new Map<string, { readonly line: number; readonly texts: Texts }>()
  #texts = this.#own
  #open: OpenKey | undefined
  #emptyLines = 0

  constructor(findings: FileFindings, isOurs: boolean, comments: IniComments | undefined) {
    this.#findings = findings
    this.#isVerbatim = isOurs
    this.#comments = comments
  }

  take(line: string, at: number): void {
    const content = line.trim()
    if (content === '') this.#emptyLines++
    if (content === '' || /^[#;]/.test(content)) return
    const indent = line.length - line.trimStart().length
    if (!this.#isContinuation(content, indent, at)) {
      this.#close()
      const name = (this.#isVerbatim ? /^\[(.+)\]$/ : /^\[(.+?)\]\s*(?:[#;].*)?$/).exec(content)?.[1]
      if (name === undefined) this.#startKey(content, indent, at)
      else this.#enter(name, at)
    }
    this.#emptyLines = 0
  }

  end(): Record<string, unknown> {
    this.#close()
    const valuesOf = (texts: Texts) => [...texts].map(([key, { text }]) => [key, text] as const)
    for (const [name, { line }] of this.#sections)
      if (this.#own.has(name))
        this.#findings.refuse(line, `section [${name}] has the same name as a key: rename one of them`)
    const sections = [...this.#sections].map(
      ([name, { texts }]) => [name, Object.fromEntries(valuesOf(texts))] as const,
    )
    return Object.fromEntries<unknown>([...valuesOf(this.#own), ...sections])
  }

  /** Python reads a line that is indented deeper than its key as a continuation. Other parsers read it as a new key. */
  #isContinuation(content: string, indent: number, at: number): boolean {
    const open = this.#open
    if (open === undefined || indent <= open.indent || this.#isVerbatim) return false
    const hasBegun = open.lines.length > 1 || open.lines[0] === ''
    if (!hasBegun && /[=:]|^\[/.test(content)) {
      const why = `Python reads this line as a continuation of ${open.key}, and other parsers as a key: remove the indentation`
      this.#findings.refuse(at, why)
    }
    open.lines.push(...Array.from({ length: this.#emptyLines }, () => ''), content)
    return true
  }

  #enter(name: string, at: number): void {
    if (name === 'DEFAULT') {
      this.#texts = this.#own
      return
    }
    const earlier = this.#sections.get(name)
    if (earlier !== undefined)
      this.#findings.refuse(
        at,
        `section [${name}] already started on line ${earlier.line}: move these keys there`,
      )
    const section = earlier ?? { line: at, texts: new Map() }
    this.#sections.set(name, section)
    this.#texts = section.texts
  }

  #startKey(content: string, indent: number, at: number): void {
    const bare = BARE_KEY.exec(content)?.[1]
    if (bare !== undefined) {
      this.#findings.warn(bare, NOTES.bare)
      this.#open = { key: bare, line: at, indent, lines: ['true'] }
      // A key without a value has no continuation lines.
      return this.#close()
    }
    const end = this.#endOfKey(content)
    const key = content.slice(0, Math.max(0, end)).trim()
    if (key === '') {
      const why = end < 0 ? 'missing =: to enable a switch, write KEY = true' : 'missing key before ='
      this.#findings.refuse(at, why)
      return
    }
    this.#open = { key, line: at, indent, lines: [content.slice(end + 1).trim()] }
  }

  /** Python also ends a key at a colon. In .NET's `Logging:Level = x`, the colon is part of the key. */
  #endOfKey(content: string): number {
    const equals = content.indexOf('=')
    const colon = content.indexOf(':')
    if (this.#isVerbatim || colon < 0 || (equals >= 0 && equals < colon)) return equals
    const key = content.slice(0, Math.max(0, equals)).trim()
    if (!/^[\w.-]+(:[\w.-]+)+$/.test(key)) return colon
    this.#findings.warn(key, NOTES.colon)
    return equals
  }

  #close(): void {
    const open = this.#open
    if (open === undefined) return
    this.#open = undefined
    const isList = !this.#isVerbatim && open.key.endsWith('[]')
    const key = isList ? open.key.slice(0, -2).trim() : open.key
    const text = this.#textOf({ ...open, key })
    if (isList) this.#findings.warn(key, NOTES.list)
    const earlier = this.#texts.get(key)
    if (earlier === undefined) this.#texts.set(key, { line: open.line, text: isList ? [text] : text })
    else if (isList && Array.isArray(earlier.text)) earlier.text.push(text)
    else {
      const why = `${key} is also defined on line ${earlier.line}, and parsers disagree on which value to use`
      this.#findings.refuse(
        open.line,
        `${why}. Remove one, or write a list with one ${key}[] = … line per item`,
      )
    }
  }

  #textOf({ key, line, lines }: OpenKey): string {
    const [value = '', ...more] = lines
    if (this.#isVerbatim) return textOfIniValue(value)
    if (more.length > 0) {
      this.#findings.warn(key, NOTES.lines)
      return lines.join('\n')
    }
    const text = this.#inQuotes(key, value, line) ?? this.#withoutComment(key, value, line)
    if (/%\([^()]*\)s|%%|\$\{/.test(text)) this.#findings.warn(key, NOTES.names)
    return text
  }

  /** Returns the text inside a value's quotes, or undefined if it is unquoted. */
  #inQuotes(key: string, value: string, line: number): string | undefined {
    const [, double, escaped, single] =
      /^(?:"([^"]*)"|"((?:[^"\\]|\\.)*)"|'([^']*)')(?:\s*[#;].*)?$/.exec(value) ?? []
    const text = double ?? escaped ?? single
    if (text === undefined) return undefined
    this.#findings.warn(key, NOTES.quotes)
    const isEscaped = single === undefined && /\\["\\bfnrtu]/.test(text)
    if (!isEscaped) return text
    // Git, npm and `konor config export` write line breaks this way.
    const broken = /^([A-Za-z]:|\\)/.test(text) ? value : textOfIniValue(`"${text}"`)
    if (broken.includes('\n')) this.#findings.warn(key, NOTES.breaks)
    else
      this.#findings.refuse(
        line,
        `parsers disagree on the backslashes in ${key}: write the value without quotes`,
      )
    return broken
  }

  #withoutComment(key: string, value: string, line: number): string {
    const at = value.search(/\s[#;]|^[#;](?!\S)/)
    if (at >= 0 && this.#comments === 'inline') return value.slice(0, at).trim()
    if (at >= 0 && this.#comments === undefined) {
      const why = `the text after # or ; in ${key} is a comment for some parsers and part of the value for others`
      this.#findings.refuse(line, `${why}: use --comments inline to drop it, or --comments lines to keep it`)
    }
    if (/[#;]/.test(value)) this.#findings.warn(key, NOTES.whole)
    return value
  }
}
