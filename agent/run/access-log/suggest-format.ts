// Derives arguments for `--access-log-format` from a log's own lines. A format repeats only their punctuation and
// well-known labels, so it reveals no request.
import { compileFormat } from './line-format.ts'
import { METHODS } from './log-entry.ts'

const SAMPLE_LINES_MAX = 20
/** A few lines that no format fits may be the program's other output. */
const MATCHED_SHARE_MIN = 0.9
const FORMATS_MAX = 3
const LINE_LENGTH_MAX = 1_000

const METHOD = new RegExp(String.raw`\b(?:${METHODS})\b`)
const PATH = /(?<![\w/.\]<)-])\/(?!\/)[^\s",;|]*/g
const STATUS = /(?<![\w./-])[1-5]\d\d(?![\w./-])/g
const LABEL = /\b(?:status(?:_?code)?|code|method|path|ur[il])"?[=:] ?"?$/i

interface Field {
  readonly name: 'method' | 'path' | 'status'
  readonly start: number
  readonly end: number
}

/** Returns the newest of the lines that have a method and a possible status. */
export function sampleOf(lines: readonly string[]): readonly string[] {
  return lines
    .filter(line => line.length <= LINE_LENGTH_MAX && METHOD.test(line) && line.search(STATUS) >= 0)
    .slice(-SAMPLE_LINES_MAX)
}

/** Returns the formats that read the sample. There are several if several fields always look like a status. */
export function suggestFormats(sample: readonly string[]): readonly string[] {
  const fitting = [...new Set(sample.flatMap(formatsOf))].filter(format => {
    const read = compileFormat(format)
    return sample.filter(line => read(line) !== undefined).length >= MATCHED_SHARE_MIN * sample.length
  })
  const labeled = fitting.filter(format => /(?:status|code)\W+\{status\}/i.test(format))
  return (labeled.length > 0 ? labeled : fitting).slice(0, FORMATS_MAX)
}

function formatsOf(line: string): readonly string[] {
  const fieldsOf = (name: Field['name'], pattern: RegExp): Field[] =>
    Array.from(line.matchAll(pattern), ({ 0: text, index }) => ({
      name,
      start: index,
      end: index + text.length,
    }))
  const [method] = fieldsOf('method', new RegExp(METHOD, 'g'))
  if (method === undefined) return []
  const paths = fieldsOf('path', PATH)
  const path = paths.find(({ start }) => start > method.start) ?? paths[0]
  return fieldsOf('status', STATUS).flatMap(status => {
    const fields = [method, status, ...(path ? [path] : [])].sort((one, other) => one.start - other.start)
    return formatOf(line, fields) ?? []
  })
}

/** Returns undefined if the fields overlap, or if no punctuation separates them. */
function formatOf(line: string, fields: readonly Field[]): string | undefined {
  let [format, at] = ['', 0]
  for (const { name, start, end } of fields) {
    const gap = line.slice(at, start)
    const isSeparated = start > at && isPunctuation(gap.slice(0, 1)) && isPunctuation(gap.slice(-1))
    if (at === 0 ? gap !== '' && !isPunctuation(gap.slice(-1)) : !isSeparated) return undefined
    format += `${at === 0 ? skipped(gap) : gap.slice(0, 1) + skipped(gap.slice(1))}{${name}}`
    at = end
  }
  const next = line.slice(at, at + 1)
  return format + (isPunctuation(next) ? next.trim() : '')
}

/** Returns the part of a format that skips this text, which ends with punctuation. */
function skipped(text: string): string {
  if (text.trim() === '') return text.replaceAll(' ', '')
  if (isPunctuation(text)) return text.trimStart()
  const label = LABEL.exec(text)?.[0]
  if (label !== undefined) return text.trimStart() === label ? label : `{*}${label}`
  // Any other punctuation is a better separator than a space, because many fields contain spaces.
  const last = text.replace(/ +$/, '').slice(-1)
  if (isPunctuation(last)) return `{*}${last}`.repeat(text.split(last).length - 1)
  return '{*} '.repeat(text.trim().split(/ +/).length)
}

function isPunctuation(text: string): boolean {
  return /^[\t -/:-@[-^`{-~]+$/.test(text)
}
