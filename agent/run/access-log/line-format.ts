import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { isNoResponse, type LogEntry, pathOf, statusOf, UNANSWERED } from './log-entry.ts'

const FORMAT_LENGTH_MAX = 1_024
const FIELDS = ['status', 'method', 'path', '*']

/**
 * Compiles the argument of `--access-log-format`. A field ends where the text after it first appears, so a later part
 * of the line can never supply it. Throws `KONOR_RUN_USAGE`.
 */
export function compileFormat(format: string): (line: string) => LogEntry | undefined {
  if (format.length > FORMAT_LENGTH_MAX || /[\r\n]/.test(format))
    throw invalid(`expected one line of at most ${FORMAT_LENGTH_MAX} characters`)
  const [prefix = '', ...parts] = format.trim().split(/\{([\w*-]+)\}/)
  const fields = parts.flatMap((name, at) => (at % 2 === 0 ? { name, until: parts[at + 1] ?? '' } : []))
  for (const [at, { name, until }] of fields.entries()) {
    if (!FIELDS.includes(name))
      throw invalid(`unknown field {${name}}: expected {status}, {method}, {path} or {*}`)
    if (until === '' && at < fields.length - 1) throw invalid(`expected text after {${name}}, to end it`)
    if (name !== '*' && fields.findIndex(one => one.name === name) < at)
      throw invalid(`{${name}} appears twice`)
  }
  if (!fields.some(({ name }) => name === 'status'))
    throw invalid("expected {status}, as in '{status} {method} {path}'")
  return line => {
    if (!line.startsWith(prefix)) return undefined
    const values: Record<string, string> = {}
    let at = prefix.length
    for (const { name, until } of fields) {
      while (line[at] === ' ') at++
      const end = until === '' ? at + line.slice(at).search(/\s|$/) : unescapedIndexOf(line, until, at)
      if (end < 0) return undefined
      values[name] = line.slice(at, end).trimEnd()
      at = end + until.length
    }
    const { method, path: target } = values
    const status = isNoResponse(values.status) ? UNANSWERED : statusOf(values.status)
    const path = pathOf(target ?? '')
    const isValid = (target === undefined || path !== undefined) && /^[A-Za-z]+$/.test(method ?? 'GET')
    return status !== undefined && isValid ? { kind: 'request', status, method, path } : undefined
  }
}

/** A quote after a backslash belongs to the field. */
function unescapedIndexOf(line: string, text: string, from: number): number {
  if (!text.startsWith('"')) return line.indexOf(text, from)
  for (let at = from; at < line.length; at += line[at] === '\\' ? 2 : 1)
    if (line.startsWith(text, at)) return at
  return -1
}

function invalid(problem: string): KonorError {
  return new KonorError('KONOR_RUN_USAGE', `--access-log-format: ${problem}`)
}
