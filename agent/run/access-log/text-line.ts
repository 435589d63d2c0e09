// Reads a line of free text. Clients choose parts of it, so a line with two possible readings has none.
// Each pattern is anchored or has bounded repetitions, and a repeated group matches a text in only one way.
// That keeps the time linear in the line's length.

import { type LogEntry, METHODS, pathOf, UNANSWERED } from './log-entry.ts'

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
/** The end of a quoted request, with its status. Hypercorn omits `HTTP/`, and http.server quotes invalid requests. */
export const QUOTED_END =
  / HTTP\/[0-3](?:\.\d)?" (?:from |[1-5]\d\d\b)| [0-3](?:\.\d)?" [1-5]\d\d \S+ "[^"]*" "|" (?:40[04]|50[15]) -$/
/** A client's text follows: a decoded path as in Django's `Not Found: /a`, or what a Python server could not parse. */
export const CLIENT_TEXT = /: \/|\s\/(?![\w./@-]{1,200}[:[]\d)|\(b?'|code \d{3}, message /
/** In the combined format, the size and the referrer precede the user agent. */
const USER_AGENT = /^ \S+ "[^"]*" "([^"]*)/

/** Rails: the prefix of Ruby's logger with its process ID, the request's tags, and the message. */
const RAILS =
  /^(?:\w, \[\S+ (#\d+)\] +\w+ -- \w*: )?((?:\[[^\]]{0,128}\] ){0,8})(?:Started ([A-Z]+) "(\/[^ ]*)" for |Completed ([1-5]\d\d) [\w '-]{0,40}in \d|((?:[A-Z]\w*::)+[A-Z]\w*|[A-Z]\w*(?:Error|Exception)) \()/
/** Rails answers these exceptions with a status from 400 to 499, which it does not log. */
const RAILS_REFUSAL =
  /^(?:(?:Action|Abstract)Controller::|ActionDispatch::|ActiveRecord::(?:Record|Stale)|Rack::(?!Timeout))/

/** Returns where the line first names a method and a path, or -1. */
export function requestIndexOf(line: string): number {
  return line.search(REQUEST)
}

export function readTextLine(line: string): LogEntry | undefined {
  const rails = RAILS.exec(line)
  if (rails !== null) return railsEntry(rails)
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
  const answer = isServed ? (isQuoted ? quotedAnswer : plainAnswer)(before, after) : undefined
  return answer && { kind: 'request', method, path, status: answer.status, userAgent: answer.userAgent }
}

function railsEntry([, pid = '', tags = '', method, path, status, exception]: RegExpExecArray): LogEntry {
  const id = pid + tags
  if (status !== undefined) return { kind: 'end', id, status: Number(status) }
  if (exception !== undefined)
    return { kind: 'abort', id, status: RAILS_REFUSAL.test(exception) ? undefined : 500 }
  // `/up` is the health path of Rails.
  return { kind: 'start', id, method, path: path === '/up' ? '/health' : path }
}

interface Answer {
  readonly status: number
  readonly userAgent?: string | undefined
}

function quotedAnswer(before: string, after: string): Answer | undefined {
  const found = AFTER_QUOTED.exec(after)
  const rest = after.slice(found?.[0].length)
  if (QUOTED_END.test(rest)) return undefined
  if (found !== null) return { status: Number(found[1] ?? found[2]), userAgent: USER_AGENT.exec(rest)?.[1] }
  if (NO_ANSWER.test(after))
    return { status: UNANSWERED, userAgent: USER_AGENT.exec(after.slice(after.indexOf('-') + 1))?.[1] }
  const status = (AFTER_TIMERS.exec(before) ?? BEFORE.exec(before))?.[1]
  return status === undefined ? undefined : { status: status === '-1' ? UNANSWERED : Number(status) }
}

function plainAnswer(before: string, after: string): Answer | undefined {
  if (QUOTED_END.test(after)) return undefined
  const column = COLUMN.exec(before)
  if (column !== null) return { status: Number(column[1]) }
  const [earlier, later] = [BEFORE.exec(before), AFTER_PLAIN.exec(after)]
  const found = earlier ?? later
  if (found === null) return NO_ANSWER.test(after) ? { status: UNANSWERED } : undefined
  if (earlier !== null && later !== null) return undefined
  // An error message may follow. It can repeat the path, or name a URL that the program called.
  const rest = after.slice(later?.[0].length)
  return ANY_PATH.test(rest) && ANY_STATUS.test(rest) ? undefined : { status: Number(found[1]) }
}
