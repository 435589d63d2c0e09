import { ignoredPathPattern } from '../../sdk/ignored-requests.ts'
import { readJsonLine, readLogfmtLine } from './field-line.ts'
import { compileFormat } from './line-format.ts'
import type { LogEntry, LoggedRequest } from './log-entry.ts'
import { CLIENT_TEXT, readTextLine, requestIndexOf } from './text-line.ts'

export const UNFINISHED_REQUESTS_MAX = 1_024

// eslint-disable-next-line no-control-regex
const COLORS = /\u001b\[[\d;]{0,32}m/g
/** The start of a JSON object, or a logfmt field that a line with a request needs. */
const FIELDS = /(?<!\S)\{ ?"|(?:[Mm]ethod|verb|request|msg|message)=/
const IGNORED_PATHS = ignoredPathPattern()

/** Turns the successive lines of one log into requests. */
export class LogParser {
  readonly #readLine: (line: string) => LogEntry | undefined
  /** By ID, oldest first. */
  readonly #unfinished = new Map<string, Omit<LoggedRequest, 'status'> & { readonly mayBeProbe?: boolean }>()
  #hasRequests = false

  /** Without a format, each line's shape is detected. Throws `KONOR_RUN_USAGE`. */
  constructor(format?: string) {
    this.#readLine = format === undefined ? readAnyLine : compileFormat(format)
  }

  /** Whether a line without colors describes a request. An exception's own line does not. */
  isRequestLine(line: string): boolean {
    const entry = this.#readLine(line.trim())
    return entry !== undefined && entry.kind !== 'abort'
  }

  /** Returns the request that the line completes. */
  read(line: string): LoggedRequest | undefined {
    // Trimming also removes a carriage return and a byte order mark.
    const entry = this.#readLine(line.replace(COLORS, '').trim())
    if (entry === undefined) return undefined
    if (entry.kind === 'start') {
      // If two requests share an ID, the next status may belong to either path.
      const other = this.#unfinished.get(entry.id)
      this.#unfinished.set(
        entry.id,
        other === undefined || other.path === entry.path
          ? entry
          : { mayBeProbe: [other, entry].some(({ path = '' }) => IGNORED_PATHS.test(path)) },
      )
      if (this.#unfinished.size > UNFINISHED_REQUESTS_MAX)
        this.#unfinished.delete(this.#unfinished.keys().next().value ?? '')
      return undefined
    }
    // Puma logs exceptions even without an access log. Counting only those gives a failure rate of 100 %.
    if (entry.kind === 'exception') return this.#hasRequests ? entry : undefined
    if (entry.kind === 'error' && this.#unfinished.has(entry.id)) return undefined
    if (entry.kind === 'abort' && !this.#unfinished.has(entry.id)) return undefined
    this.#hasRequests = true
    if (entry.kind !== 'end' && entry.kind !== 'abort') return entry
    const start = this.#unfinished.get(entry.id)
    this.#unfinished.delete(entry.id)
    if (entry.status === undefined || (start?.mayBeProbe && entry.status < 300)) return undefined
    return { ...start, status: entry.status, durationMs: entry.kind === 'end' ? entry.durationMs : undefined }
  }
}

/** The shape that begins first decides, because a later one may be inside a client's text. */
function readAnyLine(line: string): LogEntry | undefined {
  const at = line.search(FIELDS)
  if (at < 0) return readTextLine(line)
  const before = line.slice(0, at)
  const requestAt = requestIndexOf(before)
  if (requestAt >= 0 && !before.slice(0, requestAt).includes('="')) return readTextLine(line)
  if (CLIENT_TEXT.test(before.split('="', 1)[0] ?? '')) return undefined
  if (line[at] !== '{' || before.includes('"')) return readLogfmtLine(line)
  return line.endsWith('}') ? readJsonLine(line.slice(at)) : undefined
}
