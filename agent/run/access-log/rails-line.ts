import type { LogEntry } from './log-entry.ts'

/** The prefix of Ruby's logger with its process ID, the request's tags, and the message. */
const MESSAGE = String.raw`(?:\w, \[\S+ (#\d+)\] +\w+ -- \w*: )?((?:\[[^\]]{0,128}\] ){0,8})(?:Started ([A-Z]+) "(\/[^ ]*)" for |Completed ([1-5]\d\d) [\w '-]{0,40}in \d|((?:[A-Z]\w*::)+[A-Z]\w*|[A-Z]\w*(?:Error|Exception)) \()`
export const RAILS = new RegExp(`^()${MESSAGE}`)
/** A prefix, such as that of syslog or Compose, has nothing that can open a client's text. */
export const PREFIXED_RAILS = new RegExp(String.raw`^((?:[^\s"'{/][^\s"'{]{0,127}\s{1,32}){1,16}?)${MESSAGE}`)
/** Rails answers these exceptions with a status from 400 to 499, which it does not log. */
const REFUSAL =
  /^(?:(?:Action|Abstract)Controller::|ActionDispatch::|ActiveRecord::(?:Record|Stale)|Rack::(?!Timeout))/

export function readRailsLine(line: string, pattern: RegExp): LogEntry | undefined {
  const found = pattern.exec(line)
  if (found === null) return undefined
  const [, prefix = '', pid = '', tags = '', method, path, status, exception] = found
  // A prefix changes with the time, but its number of words does not.
  const prefixWords = prefix.match(/\S+/g)?.length ?? 0
  const id = `${prefixWords}${pid}${tags}`
  if (status !== undefined) return { kind: 'end', id, status: Number(status), prefixWords, shape: 'Rails' }
  if (exception !== undefined)
    return { kind: 'abort', id, status: REFUSAL.test(exception) ? undefined : 500, shape: 'Rails' }
  // `/up` is the health path of Rails.
  return { kind: 'start', id, method, path: path === '/up' ? '/health' : path, prefixWords }
}
