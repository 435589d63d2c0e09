import { ignoredPathPattern } from '../../sdk/ignored-requests.ts'
import { type MessageReader, readJsonLine, readLogfmtLine } from './field-line.ts'
import { compileFormat } from './line-format.ts'
import type { FieldsLine, LogEntry, LoggedRequest, Poll, Reading } from './log-entry.ts'
import { readRequestLike } from './request-like.ts'
import { CLIENT_TEXT, GITEA_SHAPE, readTextLine, requestIndexOf, withoutCaptures } from './text-line.ts'
import { WriterShapes } from './writer-shapes.ts'

export const UNFINISHED_REQUESTS_MAX = 1_024
/** Gitea's router lines repeat its access log. They count only after that log has been absent for this long. */
const ACCESS_LOG_ABSENT_MS = 10_000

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
  /** The lengths of the prefixes that have preceded a start. Any program may print `Completed 500 rows in 3 s`. */
  readonly #prefixWords = new Set([0])
  readonly #shapes = new WriterShapes()
  #hasRequests = false
  #quotedRequestMs = -Infinity

  /** Without a format, each line's shape is detected. Throws `KONOR_RUN_USAGE`. */
  constructor(format?: string) {
    this.#readLine = format === undefined ? readAnyLine : formatReader(format)
  }

  /** Whether a line without colors describes a request. An exception's own line does not. */
  isRequestLine(line: string): boolean {
    const entry = this.#readLine(line.trim())
    return (
      entry !== undefined && entry.kind !== 'abort' && entry.kind !== 'unread' && !this.#isStrayEnd(entry)
    )
  }

  /** Returns the requests that one poll's lines complete or explain, and the lines that are unreadable. */
  read(lines: readonly string[], poll: Poll): readonly Reading[] {
    const readings: Reading[] = []
    const { revision, atMs } = poll
    for (const line of lines) {
      const entry = this.#readLine(plainText(line))
      if (entry?.kind === 'fields') {
        this.#hasRequests = true
        if (entry.isQuoted) this.#quotedRequestMs = atMs
        const reading = this.#shapes.read(entry, poll)
        if (reading !== undefined) readings.push(reading)
      } else if (entry?.kind === 'unread') readings.push({ ...entry, status: undefined, revision })
      else if (entry !== undefined && !this.#isStrayEnd(entry)) {
        const request = this.#complete(entry)
        if (request !== undefined) readings.push({ ...request, revision })
      }
    }
    readings.push(...this.#shapes.release(atMs))
    return atMs - this.#quotedRequestMs < ACCESS_LOG_ABSENT_MS
      ? readings.filter(one => one.status === undefined || one.shape !== GITEA_SHAPE)
      : readings
  }

  #isStrayEnd(entry: LogEntry): boolean {
    return entry.kind === 'end' && !this.#prefixWords.has(entry.prefixWords ?? 0)
  }

  /** Returns the request that the entry completes. */
  #complete(entry: Exclude<LogEntry, FieldsLine | { kind: 'unread' }>): LoggedRequest | undefined {
    if (entry.kind === 'start') {
      this.#prefixWords.add(entry.prefixWords ?? 0)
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
    const durationMs = entry.kind === 'end' ? entry.durationMs : undefined
    return { ...start, status: entry.status, durationMs, shape: entry.shape }
  }
}

/** Trimming also removes a carriage return and a byte order mark. */
export function plainText(line: string): string {
  return line.replace(COLORS, '').trim()
}

/** A request that the format does not match is unreadable. */
function formatReader(format: string): (line: string) => LogEntry | undefined {
  const readFormat = compileFormat(format)
  return line => {
    const matched = readFormat(line)
    if (matched !== undefined) return matched
    const entry = readAnyLine(line)
    return entry?.kind === 'request' || entry?.kind === 'fields' || entry?.kind === 'unread'
      ? { kind: 'unread', method: entry.method, path: entry.path, userAgent: entry.userAgent }
      : undefined
  }
}

/** A message may be a whole line of another log, as in Docker's files. It is unwrapped only once. */
function readAnyLine(line: string): LogEntry | undefined {
  return readOneLine(line, message => {
    const text = plainText(message)
    // A text message may mention `method=` without being logfmt.
    return readOneLine(text, readTextLine) ?? (text.startsWith('{') ? undefined : readTextLine(text))
  })
}

/** The shape that begins first decides, because a later one may be inside a client's text. */
function readOneLine(text: string, readMessage: MessageReader): LogEntry | undefined {
  const line = withoutCaptures(text)
  const at = line.search(FIELDS)
  if (at < 0) return readTextLine(line)
  const before = line.slice(0, at)
  const requestAt = requestIndexOf(before)
  if (requestAt >= 0 && !before.slice(0, requestAt).includes('="')) return readTextLine(line)
  if (CLIENT_TEXT.test(before.split('="', 1)[0] ?? '')) return readRequestLike(line)
  if (line[at] !== '{' || before.includes('"')) return readLogfmtLine(line, readMessage)
  return line.endsWith('}') ? readJsonLine(line.slice(at), readMessage) : readRequestLike(line)
}
