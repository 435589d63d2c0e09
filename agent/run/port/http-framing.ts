// Finds where HTTP/1 messages end (RFC 9112), however their bytes are split. Requests are read strictly, because the
// program must see the same ends. Responses are read leniently, because they pass unchanged anyway.

export const HEAD_BYTES_MAX = 128 * 1024
const [LF, CR] = [10, 13]

const TOKEN = "[\\w!#$%&'*+.^`|~-]+"
const FIELD = `${TOKEN}:[^\\r\\n\\0]*\\r\\n`
const REQUEST_HEAD = new RegExp(`^(${TOKEN}) ([^\\0- ]+) HTTP/1\\.([01])\\r\\n(?:${FIELD})*\\r\\n$`)
const REQUEST_START = new RegExp(
  `^(?:${TOKEN}(?: |(?: [^\\0- ]+)(?: (?:H|HT|HTT|HTTP|HTTP/1?)?)?)?$|${TOKEN} [^\\0- ]+ HTTP/1\\.)`,
)
const STATUS_LINE = /^HTTP\/1\.([01]) (\d{3})/
const CHUNK_SIZE = /^([\da-f]+)[ \t]*(?:;[^\r\n\0]*)?\r\n$/i
const TRAILER = new RegExp(`^${FIELD}$`)
const REQUEST_FIELDS = /\n(content-length|transfer-encoding|connection|user-agent):([^\r\n]*)/gi
const RESPONSE_FIELDS = /\n(content-length|transfer-encoding|connection|content-type):([^\r\n]*)/gi
const CHUNKED_LAST = /(?:^|,)[ \t]*chunked$/i
const LAST_FORWARDED_FOR = /^[^]*\nx-forwarded-for:[^\r]*/i

/** The bytes have no single interpretation, or exceed a limit. */
export class FramingError extends Error {
  readonly status: 400 | 431

  constructor(message: string, status: 400 | 431 = 400) {
    super(message)
    this.status = status
  }
}

/** Collects bytes up to the first empty line. */
export class HeadReader {
  /** The bytes so far, as Latin-1. */
  text = ''
  #lineLength = 0

  /** Returns the offset after the head, or -1 if it continues. Throws `FramingError`. */
  take(bytes: Buffer, from: number): number {
    let [end, lineLength] = [-1, this.#lineLength]
    for (let at = from; at < bytes.length && end < 0; at++) {
      const byte = bytes[at]
      if (byte === LF && lineLength === 0) end = at + 1
      else if (byte === LF) lineLength = 0
      else if (byte !== CR) lineLength++
    }
    this.#lineLength = lineLength
    this.text += bytes.toString('latin1', from, end < 0 ? bytes.length : end)
    if (this.text.length > HEAD_BYTES_MAX) throw new FramingError('the headers exceed 128 KiB', 431)
    return end
  }

  /** Returns the text, and starts the next head. */
  reset(): string {
    const { text } = this
    this.text = ''
    this.#lineLength = 0
    return text
  }
}

export interface Body {
  readonly isDone: boolean
  /** Returns the offset after the body's bytes. Throws `FramingError`. */
  take(bytes: Buffer, from: number): number
}

/** An infinite body ends with its connection. */
export class SizedBody implements Body {
  #leftBytes: number

  constructor(sizeBytes: number) {
    this.#leftBytes = sizeBytes
  }

  get isDone(): boolean {
    return this.#leftBytes === 0
  }

  take(bytes: Buffer, from: number): number {
    const taken = Math.min(this.#leftBytes, bytes.length - from)
    this.#leftBytes -= taken
    return from + taken
  }
}

class ChunkedBody implements Body {
  #expected: 'size' | 'chunk-end' | 'trailer' | 'nothing' = 'size'
  #data = new SizedBody(0)
  #line = ''

  get isDone(): boolean {
    return this.#expected === 'nothing'
  }

  take(bytes: Buffer, from: number): number {
    let at = from
    while (!this.isDone && (at = this.#data.take(bytes, at)) < bytes.length) {
      const lineEnd = bytes.indexOf(LF, at) + 1
      this.#line += bytes.toString('latin1', at, (at = lineEnd || bytes.length))
      if (this.#line.length > HEAD_BYTES_MAX) throw new FramingError('a line of the body exceeds 128 KiB')
      if (lineEnd > 0) this.#endLine()
    }
    return at
  }

  #endLine(): void {
    const line = this.#line
    this.#line = ''
    if (this.#expected === 'size') {
      const sizeBytes = Number.parseInt(CHUNK_SIZE.exec(line)?.[1] ?? '', 16)
      if (!Number.isSafeInteger(sizeBytes)) throw new FramingError('the size of a chunk is invalid')
      this.#data = new SizedBody(sizeBytes)
      this.#expected = sizeBytes === 0 ? 'trailer' : 'chunk-end'
    } else if (line === '\r\n') this.#expected = this.#expected === 'trailer' ? 'nothing' : 'size'
    else if (this.#expected === 'chunk-end' || !TRAILER.test(line))
      throw new FramingError('a chunk or a trailer is invalid')
  }
}

interface Fields {
  length: string | undefined
  encoding: string | undefined
  connection: string
  /** The user agent of a request, or the content type of a response. */
  detail: string
}

/** Joins repeated fields by commas. */
function fieldsOf(head: string, pattern: RegExp): Fields {
  const fields: Fields = { length: undefined, encoding: undefined, connection: '', detail: '' }
  for (let match = pattern.exec(head); match !== null; match = pattern.exec(head)) {
    const [name, value] = [match[1]?.toLowerCase(), withoutBlanks(match[2] ?? '')]
    if (name === 'content-length') fields.length = joined(fields.length, value)
    else if (name === 'transfer-encoding') fields.encoding = joined(fields.encoding, value)
    else if (name === 'connection') fields.connection += `,${value.toLowerCase()}`
    else fields.detail = value
  }
  return fields
}

/** `trim` would also remove characters that the program does not take for white space. */
function withoutBlanks(text: string): string {
  let [start, end] = [0, text.length]
  while (text[start] === ' ' || text[start] === '\t') start++
  while (text[end - 1] === ' ' || text[end - 1] === '\t') end--
  return text.slice(start, end)
}

function joined(earlier: string | undefined, value: string): string {
  return earlier === undefined ? value : `${earlier},${value}`
}

/** Returns NaN unless the text is one decimal number. */
function sizeOf(length: string): number {
  return /^\d{1,15}$/.test(length) ? Number(length) : NaN
}

function endsConnection(isOldVersion: boolean, { connection }: Fields): boolean {
  return connection.includes('close') || (isOldVersion && !connection.includes('keep-alive'))
}

export interface Request {
  readonly method: string
  readonly target: string
  readonly userAgent: string
  readonly isOldVersion: boolean
  /** Whether the connection ends after the response. */
  readonly isLast: boolean
  readonly body: Body
}

/** Whether the first bytes of a connection can still become a request of HTTP/1. */
export function mayStartRequest(text: string): boolean {
  return REQUEST_START.test(text)
}

/** Throws `FramingError`. */
export function parseRequest(head: string): Request {
  const match = REQUEST_HEAD.exec(head)
  if (match === null) throw new FramingError('the request line or a header is invalid')
  const [fields, isOldVersion] = [fieldsOf(head, REQUEST_FIELDS), match[3] === '0']
  const { length, encoding } = fields
  if (encoding !== undefined && (length !== undefined || isOldVersion || !CHUNKED_LAST.test(encoding)))
    throw new FramingError('Transfer-Encoding leaves the length of the body ambiguous')
  const sizeBytes = length === undefined ? 0 : sizeOf(length)
  if (Number.isNaN(sizeBytes)) throw new FramingError('Content-Length is not one number')
  return {
    method: match[1] ?? '',
    target: match[2] ?? '',
    userAgent: fields.detail,
    isOldVersion,
    isLast: endsConnection(isOldVersion, fields),
    body: encoding === undefined ? new SizedBody(sizeBytes) : new ChunkedBody(),
  }
}

/** Extends an existing `X-Forwarded-For`, because some programs read only one such line. */
export function withForwardedFor(head: string, address: string): string {
  const end = LAST_FORWARDED_FOR.exec(head)?.[0].length
  return end === undefined
    ? `${head.slice(0, -2)}X-Forwarded-For: ${address}\r\n\r\n`
    : `${head.slice(0, end)}, ${address}${head.slice(end)}`
}

/** Follows the response to one request, including any interim responses. It never throws. */
export class ResponseReader {
  /** 0 until the final head is complete, and if that is not HTTP/1. */
  status = 0
  /** Whether both directions carry another protocol from now on, as for a WebSocket. */
  isTunnel = false
  isEventStream = false
  /** Whether the connection ends after the response. */
  isLast = false
  /** Whether only the end of the connection marks the end of the response. */
  endsAtClose = false
  readonly #request: Request
  readonly #head = new HeadReader()
  #body: Body | undefined

  constructor(request: Request) {
    this.#request = request
  }

  get hasHead(): boolean {
    return this.#body !== undefined
  }

  get isDone(): boolean {
    return this.#body?.isDone === true
  }

  /** Returns the offset after the response's bytes. */
  take(bytes: Buffer): number {
    try {
      let at = 0
      while (this.#body === undefined) {
        if ((at = this.#head.take(bytes, at)) < 0) return bytes.length
        this.#body = this.#bodyAfter(this.#head.reset())
      }
      return this.#body.take(bytes, at)
    } catch {
      // The client decides what to make of it.
      this.#body = this.#untilClose()
      return bytes.length
    }
  }

  /** Returns undefined after an interim response. */
  #bodyAfter(head: string): Body | undefined {
    const { method, isOldVersion, isLast } = this.#request
    const line = STATUS_LINE.exec(head)
    if (line === null) return this.#untilClose()
    const status = Number(line[2])
    if (status < 200 && status !== 101) return undefined
    const fields = fieldsOf(head, RESPONSE_FIELDS)
    this.status = status
    this.isTunnel = status === 101 || (method === 'CONNECT' && status < 300)
    this.isEventStream = /^text\/event-stream/i.test(fields.detail)
    this.isLast = isLast || endsConnection(isOldVersion || line[1] === '0', fields)
    if (this.isTunnel) return this.#untilClose()
    if (method === 'HEAD' || status === 204 || status === 304) return new SizedBody(0)
    if (fields.encoding !== undefined)
      return CHUNKED_LAST.test(fields.encoding) ? new ChunkedBody() : this.#untilClose()
    const sizeBytes = sizeOf(fields.length?.split(',', 1)[0] ?? '')
    return Number.isNaN(sizeBytes) ? this.#untilClose() : new SizedBody(sizeBytes)
  }

  #untilClose(): Body {
    this.endsAtClose = true
    return new SizedBody(Infinity)
  }
}
