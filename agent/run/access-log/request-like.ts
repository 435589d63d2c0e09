// Recognizes a text line that logs a response, although no reader can parse its status.

import { PROBE_USER_AGENT } from '../../sdk/ignored-requests.ts'
import { type LogEntry, METHODS } from './log-entry.ts'

const METHOD = new RegExp(String.raw`\b(?:${METHODS})\b`)
/** Clients log a whole URL without a protocol, or the server's address and then the request. */
const OUTGOING = new RegExp(
  String.raw`(?:${METHODS}) "?https?://\S{1,2048}(?!\S| HTTP/)|https?://[\w.-]{1,253}:\d{1,5} "(?:${METHODS}) `,
)
/** The path inside a URL or a file name does not match. */
const PATH = /(?<![\w/.\]<)-])\/(?!\/)[^\s",;|]*/
/** Not a part of a time, an address, a path or a source position, and not a process ID or a number with a unit. */
const STATUS =
  /(?<![\w./#*+[(<-]|\d:|:\d\d,|\.[a-z]{1,4}:|(?:id|port)[=:] ?)[1-5]\d\d(?![\w./:%#-]| (?:[m\xb5\u03bcun]s|bytes)\b)/i
/** A host's name may begin with `konor`. */
const PROBE = new RegExp(String.raw`(?<=["|{=;,:\t])${PROBE_USER_AGENT.source.slice(1)}(?<!konor(?=[\w.-]))`)

/** A line without a possible status, such as the start of a request, hides no failure. */
export function readRequestLike(line: string): LogEntry | undefined {
  const method = METHOD.exec(line)
  if (method === null || !STATUS.test(line) || OUTGOING.test(line)) return undefined
  const path = PATH.exec(line.slice(method.index)) ?? PATH.exec(line)
  if (path === null) return undefined
  return { kind: 'unread', method: method[0], path: path[0], userAgent: probeIn(line) }
}

/** Returns the start of a probe's user agent, from any field of the line. */
export function probeIn(line: string): string | undefined {
  return PROBE.exec(line)?.[0]
}
