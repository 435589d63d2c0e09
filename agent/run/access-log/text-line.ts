// Reads a line of free text. Clients choose parts of it, so the line's own numbers rarely prove its status.
// Each pattern is anchored or has bounded repetitions, and a repeated group matches a text in only one way.
// That keeps the time linear in the line's length.

import { mayBeStatus } from './line-shape.ts'
import { type FieldsLine, type LogEntry, METHODS, pathOf, statusOf, UNANSWERED } from './log-entry.ts'
import { PREFIXED_RAILS, RAILS, readRailsLine } from './rails-line.ts'
import { probeIn, readRequestLike } from './request-like.ts'
import { fieldsOf, layoutOf, valueOf } from './text-fields.ts'

const REQUEST = new RegExp(`(?<![^\\s"'[(|])(${METHODS})[\\s|:\\]-]{1,16}("?)((?:/|https?://)[^ \\t]*)`)
/** What precedes a request is at most this long. */
const PREFIX_LENGTH_MAX = 512
/** A number with a unit is a size or a duration. */
const STATUS = String.raw`([1-5]\d\d)(?![^\s\])|,;:])(?! (?:[m\xb5\u03bcun]s|bytes)\b)`
const DURATION = String.raw`[\d.]{1,20} ?[m\xb5\u03bcun]?s\b`
const FILLER = String.raw`(?:[\s|:=>\u2192,()[\]-]|HTTP/[\d.]{1,3}(?![\d.])|${DURATION}|status|code|responded|returned|completed|with)`

const AFTER_PLAIN = new RegExp(
  String.raw`^(?: => generated \d+ bytes in \d+ \w+(?: via \w+\(\))?)?${FILLER}{1,32}${STATUS}`,
  'i',
)
const AFTER_QUOTED = new RegExp(
  String.raw`^(?: (?:HTTP/)?[\d.]{1,3})?(?:"(?: from \S+(?!\S))?${FILLER}{1,32}${STATUS}| ([1-5]\d\d)"(?! \d{3}\b))`,
)
/** morgan prints dashes for the status and the duration if the client left. */
const NO_ANSWER = /^(?: HTTP\/[\d.]{1,3})?(?:(?: -){2,4} ms\b|" - -(?: "|$))/
/** A number in brackets is a process ID, except after the client's port, where PHP prints the status. */
const BEFORE = new RegExp(
  String.raw`(?:(?<![^\s|])(?!\d{3}[\])])|(?<=[.\]]\d{0,3}:\d{1,5} \[)(?=\d{3}\]:))${STATUS}(?:[\s|:)[\]"-]|${DURATION}){1,16}$`,
)
const ANY_PATH = new RegExp(String.raw`(?:${METHODS})[\s|:\]"-]{1,17}/`)
const ANY_STATUS = new RegExp(String.raw`(?<![\w./])${STATUS}`)
const BEFORE_SERVED_URL = /(?:Request finished HTTP\/[\d.]{1,3}| (?:\d{1,3}\.){3}\d{1,3}:\d{1,5}) $/
/** Gin and Fiber print a table. */
const COLUMN = /\| {0,4}([1-5]\d\d) {0,4}\|[^|]{1,32}\|[^|]{1,64}\| *$/
/** HAProxy's status follows its five timers. */
const AFTER_TIMERS = / (?:-?\d{1,10}\/){4}\+?\d{1,10} (-1|[1-5]\d\d) /
/** HAProxy prints captured headers between its queue lengths and the request, and escapes `}` and `"` in them. */
const CAPTURES = /^([^"{]{0,512} (?:\d{1,10}\/){4}\+?\d{1,10} \d{1,10}\/\d{1,10} )(?:\{[^}"]*\} ){1,2}(?=")/
export const GITEA_SHAPE = "Gitea's router lines"
/** Gitea logs a panic instead of the status. */
const AFTER_GITEA = /^ for \S{1,64}, (?:(0|[1-5]\d\d) [\w '-]{0,40}|panic )in \d/
const PROTOCOL = /^ (?:HTTP\/[\d.]{1,3}"?|[\d.]{1,3}")|^"/
/** Free text may follow a plain request, so only the numbers next to it are fields. */
const NUMBERS = /^(?: (?:\d{1,20}|-)(?!\S)){0,8}/
/** In the common format, a size follows the status. Other servers print the reason phrase. */
const AFTER_COMMON_STATUS = /^ (?:(?:\d+|-)(?!\S)|OK\b|[A-Z][A-Za-z]+(?!\S))/
/** Uvicorn's message starts with the client's address and port. An earlier number is the logger's, such as a PID. */
const BEFORE_UVICORN_REQUEST = /(?<!\S)[\da-f.:]{2,45}:\d{1,5} - "$/
/** If another status follows a number in quotes or with its name, that number may be a size. */
const MARKED_STATUS = /^(\d{3}) (?:"|\w{0,32}status=)(?!\1)[1-5]\d\d\b/
/** The end of a quoted request, with its status. Hypercorn omits `HTTP/`, and http.server quotes invalid requests. */
export const QUOTED_END =
  / HTTP\/[0-3](?:\.\d)?" (?:from |[1-5]\d\d\b)| [0-3](?:\.\d)?" [1-5]\d\d \S+ "[^"]*" "|" (?:40[04]|50[15]) -$/
/** A client's text follows: a decoded path as in Django's `Not Found: /a`, or what a Python server could not parse. */
export const CLIENT_TEXT = /: \/|\s\/(?![\w./@-]{1,200}[:[]\d)|\(b?'|code \d{3}, message /
/** In the combined format, the size and the referrer precede the user agent. */
const USER_AGENT = /^ \S+ "[^"]*" "([^"]*)/

/** Returns where the line first names a method and a path, or -1. */
export function requestIndexOf(line: string): number {
  return line.search(REQUEST)
}

export function withoutCaptures(line: string): string {
  return line.includes('} "') ? line.replace(CAPTURES, '$1') : line
}

export function readTextLine(line: string): LogEntry | undefined {
  // nginx's error log repeats a request that its access log also has.
  if (line.includes(', request: "') && / \[[a-z]{4,6}\] \d+#\d+: /.test(line.split('"', 1)[0] ?? ''))
    return undefined
  return (
    readRailsLine(line, RAILS) ??
    readRequest(line) ??
    readRailsLine(line, PREFIXED_RAILS) ??
    readRequestLike(line)
  )
}

/** A request, and the text around it. */
interface Request {
  readonly method: string | undefined
  readonly path: string | undefined
  readonly before: string
  readonly after: string
}

function readRequest(line: string): LogEntry | undefined {
  const found = REQUEST.exec(line)
  if (found === null || found.index > PREFIX_LENGTH_MAX) return undefined
  const [whole, method, pathQuote, word = ''] = found
  const before = line.slice(0, found.index)
  const isQuoted = before.endsWith('"')
  // An earlier quote may open a client's text. An earlier URL is the mark of an outgoing call.
  if (/"(?!$)|:\/\//.test(before) || CLIENT_TEXT.test(before)) return undefined
  const endsQuote = (isQuoted || pathQuote !== '') && word.endsWith('"')
  const target = endsQuote ? word.slice(0, -1) : word
  const after = line.slice(found.index + whole.length - Number(isQuoted && endsQuote))
  const path = pathOf(target)
  if (before.endsWith(' Rack app ("')) return { kind: 'exception', method, path, status: 500 }
  // Clients log whole URLs. Servers do so only with the protocol or the client's address.
  const isServed = path === target || (isQuoted ? after.startsWith(' HTTP/') : BEFORE_SERVED_URL.test(before))
  return isServed ? (isQuoted ? readQuoted : readPlain)({ method, path, before, after }) : undefined
}

function readQuoted(request: Request): LogEntry | undefined {
  const { method, path, before, after } = request
  const later = AFTER_QUOTED.exec(after)
  const rest = after.slice(later?.[0].length)
  if (QUOTED_END.test(rest)) return undefined
  const timed = later === null ? AFTER_TIMERS.exec(before) : null
  if (timed !== null)
    return { kind: 'request', method, path, status: statusOf(timed[1]) ?? UNANSWERED, shape: 'HAProxy' }
  const earlier = BEFORE.exec(before)
  const tail = later === null ? rest.replace(PROTOCOL, '') : `${later[1] ?? later[2]}${rest}`
  const head = fieldsOf(
    earlier === null ? before.slice(0, -1) : `${before.slice(0, earlier.index)} ${earlier[1]}`,
  )
  // A dash after the request is an empty field, so the status may be anywhere.
  const isNext = earlier === null && later !== null && !later[0].includes('" - ') && !MARKED_STATUS.test(tail)
  // If an earlier field may be the status too, a bare number after the request may be a size.
  const isCommon =
    isNext &&
    (AFTER_COMMON_STATUS.test(rest) ||
      BEFORE_UVICORN_REQUEST.test(before) ||
      /status/.test(later[0]) ||
      !head.map(valueOf).some(mayBeStatus))
  const line = fieldsLine(request, head, fieldsOf(tail), {
    isQuoted: true,
    isCommon,
    userAgent: (isCommon ? USER_AGENT.exec(rest)?.[1] : undefined) ?? probeIn(tail),
  })
  if (earlier !== null || later !== null) return line
  if (NO_ANSWER.test(after) && !line.fields.some(mayBeStatus))
    return { kind: 'request', method, path, status: UNANSWERED, userAgent: line.userAgent }
  // A status may be far from the request in a table of fields, but not in a sentence.
  const isTable =
    after.startsWith(' HTTP/') && line.fields.filter(field => /^[a-z]+:?$/.test(field)).length < 2
  return isTable && line.fields.some(field => field === '0' || mayBeStatus(field)) ? line : undefined
}

function readPlain(request: Request): LogEntry | undefined {
  const { method, path, before, after } = request
  if (QUOTED_END.test(after)) return undefined
  const gitea = / router: (?:completed|failed) +$/.test(before) ? AFTER_GITEA.exec(after) : null
  if (gitea !== null) {
    const status = Number(gitea[1] ?? 500) || UNANSWERED
    return {
      kind: 'request',
      method,
      path: path === '/api/healthz' ? '/health' : path,
      status,
      shape: GITEA_SHAPE,
    }
  }
  const column = COLUMN.exec(before)
  if (column !== null) return { kind: 'request', method, path, status: Number(column[1]), shape: 'a table' }
  const [earlier, later] = [BEFORE.exec(before), AFTER_PLAIN.exec(after)]
  const rest = later === null ? after.replace(PROTOCOL, '') : after.slice(later[0].length)
  const tail = fieldsOf(`${later?.[1] ?? ''}${NUMBERS.exec(rest)?.[0]}`)
  if (earlier === null && later === null && tail[0] !== '0')
    return NO_ANSWER.test(after) ? { kind: 'request', method, path, status: UNANSWERED } : undefined
  // An error message may follow. It can repeat the path, or name a URL that the program called.
  if (ANY_PATH.test(rest) && ANY_STATUS.test(rest)) return undefined
  // Of the numbers in a prefix, only the last can be the status.
  const head = fieldsOf(before.slice(0, earlier?.index)).map(field =>
    mayBeStatus(valueOf(field)) ? '-' : field,
  )
  return fieldsLine(request, earlier === null ? head : [...head, earlier[1] ?? ''], tail, {
    isQuoted: false,
    isCommon: earlier === null && later !== null,
  })
}

function fieldsLine(
  { method, path }: Request,
  head: readonly string[],
  tail: readonly string[],
  form: Pick<FieldsLine, 'isQuoted' | 'userAgent'> & { readonly isCommon: boolean },
): FieldsLine {
  const { isQuoted, isCommon, userAgent } = form
  return {
    kind: 'fields',
    method,
    path,
    userAgent,
    isQuoted,
    layout: `${layoutOf(head)}${isQuoted ? 'Q' : 'P'}${layoutOf(tail)}`,
    fields: [...head, '', ...tail].map(valueOf),
    requestAt: head.length,
    commonAt: isCommon ? head.length + 1 : undefined,
  }
}
