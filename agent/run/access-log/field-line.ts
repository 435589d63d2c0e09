// Reads a line with named fields: JSON or logfmt.

import { isNoResponse, type LogEntry, pathOf, statusOf, UNANSWERED } from './log-entry.ts'
import { readRequestLike } from './request-like.ts'
import { QUOTED_END } from './text-line.ts'

/** Field names in lower case, without punctuation. */
const NAMES = {
  status: /^(?:http)?(?:res|resp|response|downstream)?(?:status|statuscode|code)$/,
  method: /^(?:http)?(?:req|request)?(?:method|verb)$/,
  target: /^(?:http)?(?:req|request|original|url)?(?:path|pathname|uri|url|target|route)$/,
  requestLine: /^(?:http)?request(?:line)?$/,
  userAgent: /^(?:http)?(?:req|request)?(?:useragent|ua)(?:original)?$/,
  message: /^(?:msg|message|log|event)$/,
  controller: /^controller$/,
} as const
/** The milliseconds in the unit of a field. The names are exact, because a similar one often has another unit. */
const DURATION_UNITS = new Map(
  Object.entries({ request_time: 1_000, responseTime: 1, duration_ms: 1, latency_ms: 1 }),
)
/** Other objects, such as `query`, `body` or `err`, may have a `status` that is not the answer's. */
const CONTAINER =
  /^(?:(?:http_?)?(?:req|request|res|resp|response)|http|url|fields|span|attributes|properties|state|context|extra|meta)$/i
const STATUS_KEY = /(?:status|code)"\s*:/gi
/** No logger escapes a letter, but a client could disguise a key that way. */
const ESCAPED_LETTER = /(?<!\\)(?:\\\\)*\\u00(?:[46][1-9a-f]|[57][\da])/i
const LOGFMT_WORDS_MAX = 512
const UNHANDLED_MAX_S = 0.01
const DEPTH_MAX = 3
const NAME_LENGTH_MAX = 40
const CACHED_NAMES_MAX = 1_024
/** A pair, or any other word. A quoted text is one word, even without its closing quote. */
const LOGFMT_WORD = /(?:([\w.-]{1,40})=)?(?:"((?:[^"\\]|\\.)*)"?|([^ \t]+))/g

/** Reads the text of a field such as `message`. */
export type MessageReader = (message: string) => LogEntry | undefined

type Role = keyof typeof NAMES
type JsonObject = Readonly<Record<string, unknown>>

const roles = new Map<string, Role | undefined>()

function roleOf(name: string): Role | undefined {
  if (name.length > NAME_LENGTH_MAX) return undefined
  if (!roles.has(name)) {
    if (roles.size >= CACHED_NAMES_MAX) roles.clear()
    const plain = name.toLowerCase().replaceAll(/[._@-]/g, '')
    const role = (Object.keys(NAMES) as Role[]).find(one => NAMES[one].test(plain))
    roles.set(name, role)
  }
  return roles.get(name)
}

/** The fields of one line that describe a request. */
class Fields {
  status: number | undefined
  method: string | undefined
  path: string | undefined
  userAgent: string | undefined
  message: string | undefined
  controller: string | undefined
  durationMs: number | undefined
  hasTwoStatuses = false
  hasNoResponse = false
  readonly #shape: string
  readonly #readMessage: MessageReader

  constructor(shape: string, readMessage: MessageReader) {
    this.#shape = shape
    this.#readMessage = readMessage
  }

  add(name: string, value: unknown): void {
    const unitMs = DURATION_UNITS.get(name)
    if (unitMs !== undefined) return this.addDuration(value, unitMs)
    const role = roleOf(name)
    // A `code` of 0 usually means success.
    if (role === 'status' && isNoResponse(value)) this.hasNoResponse ||= /status/i.test(name)
    if (role === 'status') return this.#addStatus(statusOf(value))
    if (role === undefined || typeof value !== 'string') return
    if (role === 'requestLine') {
      const [method, target] = value.split(' ', 2)
      if (target === undefined) return
      this.add('method', method)
      this.add('path', target)
    } else if (role !== 'target') this[role] ??= value
    // A whole URL is the mark of an outgoing call.
    else if (value.startsWith('/')) this.path ??= value
  }

  addDuration(value: unknown, unitMs: number): void {
    if (typeof value === 'number' || (typeof value === 'string' && /^\d+(?:\.\d+)?$/.test(value)))
      this.durationMs ??= unitMs * Number(value)
  }

  addObject(object: JsonObject, depth = 1): void {
    for (const name in object) {
      const value = object[name]
      if (!isObject(value)) this.add(name, value)
      else if (name === 'headers') this.add('ua', [value['user-agent'] ?? value['User-Agent']].flat()[0])
      else if (depth < DEPTH_MAX && CONTAINER.test(name)) this.addObject(value, depth + 1)
    }
  }

  entry(): LogEntry | undefined {
    const { method, userAgent, message, durationMs } = this
    const status = this.status ?? (this.hasNoResponse ? UNANSWERED : undefined)
    // lograge names the controller. Outside Rails, `/up` may be an ordinary path.
    const path =
      this.controller === 'Rails::HealthController' || (this.controller !== undefined && this.path === '/up')
        ? '/health'
        : this.path
    if (status !== undefined && method !== undefined && path !== undefined)
      return this.hasTwoStatuses
        ? { kind: 'unread', method, path, userAgent }
        : { kind: 'request', status, method, path, userAgent, durationMs, shape: this.#shape }
    return message === undefined || this.hasTwoStatuses ? undefined : this.#readMessage(message)
  }

  #addStatus(status: number | undefined): void {
    if (status === undefined) return
    this.hasTwoStatuses ||= this.status !== undefined && this.status !== status
    this.status = status
  }
}

export function readLogfmtLine(line: string, readMessage: MessageReader): LogEntry | undefined {
  if (QUOTED_END.test(line)) return readRequestLike(line)
  const fields = new Fields('logfmt', readMessage)
  let words = 0
  for (const [, name, quoted, bare] of line.matchAll(LOGFMT_WORD))
    if (++words > LOGFMT_WORDS_MAX) return readRequestLike(line)
    else if (name !== undefined) fields.add(name, quoted?.replaceAll('\\"', '"') ?? bare?.replace(/,$/, ''))
  return fields.entry()
}

/** `text` begins with a brace. */
export function readJsonLine(text: string, readMessage: MessageReader): LogEntry | undefined {
  const fields = new Fields('JSON', readMessage)
  let object: JsonObject
  try {
    object = JSON.parse(text)
    fields.addObject(object)
    if (repeatsStatus(text, object)) return readRequestLike(text)
  } catch {
    // A program may print anything, so invalid JSON is at most an unreadable request.
    return readRequestLike(text)
  }
  const { logger, reqId, pid, httpRequest } = object
  // Caddy logs an error twice.
  if (typeof logger === 'string' && /^http\.(?:log|handlers)\./.test(logger)) {
    if (!logger.startsWith('http.log.access')) return undefined
    fields.addDuration(object.duration, 1_000)
  }
  if (fields.hasNoResponse && isUnhandledByCaddy(object)) fields.status ??= 200
  // Traefik logs nanoseconds.
  if ('DownstreamStatus' in object) fields.addDuration(object.Duration, 1e-6)
  // pino-http logs a status that it may never have sent.
  if (fields.message === 'request aborted') fields.status = UNANSWERED
  // Google Cloud's format has the whole URL of a served request.
  if (isObject(httpRequest) && typeof httpRequest.requestUrl === 'string')
    fields.path ??= pathOf(httpRequest.requestUrl)
  if (typeof reqId !== 'string' && typeof reqId !== 'number') return fields.entry()
  return fastifyEntry(`${typeof pid === 'number' ? pid : ''} ${reqId}`, object, fields)
}

/**
 * Caddy answers a request that no handler serves with an empty 200, and logs status 0. Version 2.11 adds `NOP`.
 * In 2.6, only its duration differs: a client waits longer before it gives up, and `abort` logs a duration of 0.
 */
function isUnhandledByCaddy({ msg, duration, resp_headers: headers }: JsonObject): boolean {
  const isInstant = typeof duration === 'number' && duration > 0 && duration < UNHANDLED_MAX_S
  return headers !== undefined && (msg === 'NOP' || isInstant)
}

/** Fastify logs a request's start, any error, and its end. Only the end has the response time. */
function fastifyEntry(id: string, object: JsonObject, fields: Fields): LogEntry | undefined {
  const { status, method, path, userAgent, durationMs } = fields
  if (status === undefined && path !== undefined) return { kind: 'start', id, method, path, userAgent }
  if (!('responseTime' in object)) {
    const entry = fields.entry()
    return entry?.kind === 'request' && 'err' in object && 'res' in object
      ? { ...entry, kind: 'error', id }
      : entry
  }
  return status !== undefined && path === undefined
    ? { kind: 'end', id, status, durationMs, shape: 'JSON' }
    : fields.entry()
}

/** A server that does not escape quotes lets a client add a second status, and parsing keeps only the last. */
function repeatsStatus(text: string, object: JsonObject): boolean {
  const keys = text.match(STATUS_KEY)?.length ?? 0
  return (
    ESCAPED_LETTER.test(text) || (keys > 1 && keys > (JSON.stringify(object).match(STATUS_KEY)?.length ?? 0))
  )
}

function isObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null
}
