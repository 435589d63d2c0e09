import test from 'ava'
import * as fc from 'fast-check'
import type { Reading } from './log-entry.ts'
import { LogParser } from './log-parser.ts'
import { HELD_MS } from './writer-shapes.ts'

const RUNS = { seed: 1, numRuns: process.env['KONOR_TEST'] === 'full' ? 5_000 : 300 }

interface Sent {
  readonly path: string
  readonly status: number
  readonly size: number
  readonly length: number
}
type Field = (sent: Sent) => string | number

const FIELDS = {
  host: () => '10.0.0.7',
  user: () => '- -',
  time: () => '[05/Mar/2026:08:15:02 +0100]',
  request: ({ path }) => `"GET ${path} HTTP/1.1"`,
  status: ({ status }) => status,
  size: ({ size }) => size,
  referrer: () => '"https://shop/cart"',
  agent: () => '"Mozilla/5.0 (X11; Linux) Firefox/128.0"',
  // nginx: $request_length, $request_time, $upstream_status and $server_port.
  length: ({ length }) => length,
  seconds: () => '0.204',
  upstreamStatus: ({ status }) => (status === 404 ? '-' : status),
  port: () => 443,
  // Apache: %v:%p and %D.
  virtualHost: () => 'shop.example:443',
  microseconds: ({ length }) => 699 - length,
} satisfies Record<string, Field>
type Name = keyof typeof FIELDS

const COMMON: readonly Name[] = ['host', 'user', 'time', 'request', 'status', 'size']
const NGINX: Name[] = ['referrer', 'agent', 'length', 'seconds', 'upstreamStatus', 'port']
const APACHE: Name[] = ['referrer', 'agent', 'virtualHost', 'microseconds']

const extras = fc.oneof(fc.shuffledSubarray(NGINX), fc.shuffledSubarray(APACHE))
const anyOrder = extras.chain(names => {
  const all = [...COMMON, ...names]
  return fc.shuffledSubarray(all, { minLength: all.length })
})
const number = fc.oneof(fc.integer({ min: 100, max: 599 }), fc.constantFrom(157, 200, 404, 502, 512))
const answers = fc.array(
  fc.record({ status: fc.constantFrom<number>(200, 304, 404, 500, 502), size: number, length: number }),
  { minLength: 1, maxLength: 30, size: 'max' },
)
/** Its numbers cannot be taken for a status. */
const PLAIN = { status: 502, size: 157, length: 550 }

function logOf(order: readonly Name[], all: readonly Omit<Sent, 'path'>[]): readonly string[] {
  return all.map((one, at) => order.map(name => FIELDS[name]({ ...one, path: `/${at}` })).join(' '))
}

/** Each result is the request's own status, or unreadable. No line is lost or repeated. */
function isRightOrUnread(readings: readonly Reading[], all: readonly Omit<Sent, 'path'>[]): boolean {
  const statuses = new Map(readings.map(({ path, status }) => [path, status]))
  return (
    readings.length === all.length &&
    all.every(({ status }, at) => statuses.has(`/${at}`) && (statuses.get(`/${at}`) ?? status) === status)
  )
}

function readPolls(polls: readonly (readonly string[])[]): readonly Reading[] {
  const parser = new LogParser()
  const readings = polls.flatMap(lines => parser.read(lines, { revision: 1, atMs: 0 }))
  return [...readings, ...parser.read([], { revision: 1, atMs: HELD_MS })]
}

test('in any field order, each request has its own status or is reported as unreadable', async t => {
  const property = fc.property(anyOrder, answers, fc.nat(30), (order, drawn, cut) => {
    // `"GET /a HTTP/1.1" 404 200` is the common format until another line differs. The first poll has such a line.
    const isLookalike = /request,(?:size|length|microseconds),/.test(order.join())
    const all = isLookalike ? drawn.toSpliced(cut, 0, PLAIN) : drawn
    const lines = logOf(order, all)
    return isRightOrUnread(
      readPolls([lines.slice(0, cut + 1), ...lines.slice(cut + 1).map(line => [line])]),
      all,
    )
  })
  await t.notThrowsAsync(fc.assert(property, RUNS))
})

test('one unambiguous line makes every line readable, if the request is the first quoted field', async t => {
  const property = fc.property(
    fc.shuffledSubarray([...COMMON], { minLength: COMMON.length }),
    answers,
    (order, drawn) => {
      const all = [...drawn, PLAIN]
      const readings = readPolls([logOf([...order, 'referrer', 'agent'], all)])
      return isRightOrUnread(readings, all) && readings.every(({ status }) => status !== undefined)
    },
  )
  await t.notThrowsAsync(fc.assert(property, RUNS))
})

test('the common format and its extensions count each line in its own poll, whatever the size', async t => {
  const property = fc.property(extras, answers, (names, all) => {
    const parser = new LogParser()
    const lines = logOf([...COMMON, ...names], all)
    // Python's http.server ends an invalid request like this, so the text before it may be a client's.
    fc.pre(!lines.some(line => /" (?:40[04]|50[15]) -$/.test(line)))
    return lines.every((line, at) => {
      const readings = parser.read([line], { revision: 1, atMs: 0 })
      return readings.length === 1 && readings[0]?.status === all[at]?.status
    })
  })
  await t.notThrowsAsync(fc.assert(property, RUNS))
})
