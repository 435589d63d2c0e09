import test from 'ava'
import * as fc from 'fast-check'
import {
  FramingError,
  HEAD_BYTES_MAX,
  HeadReader,
  mayStartRequest,
  parseRequest,
  ResponseReader,
  withForwardedFor,
} from './http-framing.ts'

const RUNS = { seed: 1, numRuns: 300 }

/** Content that looks like framing. */
const content = fc
  .array(fc.constantFrom('\r\n', '\n', '\r', '0', 'a', '\0', '\xff', 'GET / HTTP/1.1', 'Content-Length: 3'))
  .map(pieces => pieces.join(''))
const otherFields = fc
  .array(
    fc.constantFrom(
      'Host: shop',
      'X-Note: content-length: 9',
      'Empty:',
      'Cookie: a=\xe4',
      'X-Transfer-Encoding: chunked',
    ),
  )
  .map(fields => fields.map(field => `${field}\r\n`).join(''))
const spelled = (name: string) => fc.mixedCase(fc.constant(name))
const sized = fc
  .tuple(spelled('content-length'), fc.constantFrom('', ' ', ' \t0'), content)
  .map(([name, space, body]) => ({ field: `${name}:${space}${body.length}\r\n`, body }))
const chunk = fc
  .tuple(content.filter(Boolean), fc.constantFrom('', '00'), fc.constantFrom('', ';a="b"', ' ;a'))
  .map(([data, zeros, extension]) => `${zeros}${data.length.toString(16)}${extension}\r\n${data}\r\n`)
const chunked = fc
  .tuple(
    spelled('transfer-encoding'),
    fc.constantFrom('chunked', 'gzip, Chunked'),
    fc.array(chunk),
    otherFields,
  )
  .map(([name, value, chunks, trailers]) => ({
    field: `${name}: ${value}\r\n`,
    body: `${chunks.join('')}0\r\n${trailers}\r\n`,
  }))
const request = fc
  .tuple(
    fc.constantFrom('GET', 'POST', 'M-SEARCH'),
    otherFields,
    fc.oneof(sized, chunked, fc.constant({ field: '', body: '' })),
  )
  .map(([method, fields, { field, body }]) => `${method} /a?b=\xe4 HTTP/1.1\r\n${fields}${field}\r\n${body}`)
const cuts = fc.oneof(fc.constant([1]), fc.array(fc.integer({ min: 1, max: 200 }), { minLength: 1 }))

function split(text: string, sizes: readonly number[]): Buffer[] {
  const [bytes, pieces] = [Buffer.from(text, 'latin1'), [] as Buffer[]]
  for (let at = 0; at < bytes.length;)
    pieces.push(bytes.subarray(at, (at += sizes[pieces.length % sizes.length] ?? 1)))
  return pieces
}

/** Returns the complete requests in a stream. */
function requestsIn(pieces: readonly Buffer[]): string[] {
  const [head, found] = [new HeadReader(), [] as string[]]
  let open: { text: string; body: ReturnType<typeof parseRequest>['body'] } | undefined
  for (const piece of pieces)
    for (let at = 0; at >= 0 && at < piece.length;) {
      if (open !== undefined) open.text += piece.toString('latin1', at, (at = open.body.take(piece, at)))
      else if ((at = head.take(piece, at)) >= 0)
        open = { body: parseRequest(head.text).body, text: head.reset() }
      if (open?.body.isDone !== true) continue
      found.push(open.text)
      open = undefined
    }
  return found
}

function responseIn(pieces: readonly Buffer[], method = 'GET') {
  const reader = new ResponseReader(parseRequest(`${method} / HTTP/1.1\r\n\r\n`))
  let length = 0
  for (const piece of pieces) if (!reader.isDone) length += reader.take(piece)
  return { length, status: reader.status, isDone: reader.isDone }
}

test('pipelined requests end where they were written, however their bytes are split', async t => {
  const law = fc.property(fc.array(request, { minLength: 1, maxLength: 4 }), cuts, (sent, sizes) => {
    t.deepEqual(requestsIn(split(sent.join(''), sizes)), sent)
  })
  await fc.assert(law, RUNS)
})

test('a response ends where it was written, also after interim responses', async t => {
  const interim = fc.array(
    fc.constantFrom('HTTP/1.1 100 Continue\r\n\r\n', 'HTTP/1.1 103\r\nLink: </a>\r\n\r\n'),
  )
  const parts = [interim, fc.constantFrom(200, 204, 304, 500), fc.constantFrom('GET', 'HEAD')] as const
  const law = fc.property(
    ...parts,
    otherFields,
    fc.oneof(sized, chunked),
    cuts,
    (early, status, method, fields, framed, sizes) => {
      const body = method === 'HEAD' || status === 204 || status === 304 ? '' : framed.body
      const sent = `${early.join('')}HTTP/1.1 ${status} Text\r\n${framed.field}${fields}\r\n${body}`
      t.deepEqual(responseIn(split(`${sent}surplus`, sizes), method), {
        length: sent.length,
        status,
        isDone: true,
      })
    },
  )
  await fc.assert(law, RUNS)
})

test('a damaged message has the same result, however its bytes are split', async t => {
  const outcomeOf = (pieces: readonly Buffer[]) => {
    try {
      return requestsIn(pieces)
    } catch (thrown) {
      return thrown instanceof FramingError ? thrown.message : t.fail(String(thrown))
    }
  }
  const law = fc.property(
    request,
    fc.nat(),
    fc.nat(2),
    content,
    cuts,
    (sent, place, removed, added, sizes) => {
      const at = place % sent.length
      const damaged = sent.slice(0, at) + added + sent.slice(at + removed)
      t.deepEqual(outcomeOf(split(damaged, sizes)), outcomeOf(split(damaged, [Infinity])))
      const response = damaged.replace(/^.*/, 'HTTP/1.1 200 OK')
      t.deepEqual(responseIn(split(response, sizes)), responseIn(split(response, [Infinity])))
    },
  )
  await fc.assert(law, RUNS)
})

test('every beginning of a request may start one, and the greetings of other protocols cannot', async t => {
  await fc.assert(
    fc.property(request, fc.nat(), (sent, length) => mayStartRequest(sent.slice(0, 1 + (length % 40)))),
    RUNS,
  )
  for (const text of [
    '\x16\x03\x01',
    'PING\r\n',
    'GET key\r\n',
    '*1\r\n',
    'A\0\0\0',
    'PRI * HTTP/2.0',
    'SSH-2.0-x\r\n',
  ])
    t.false(mayStartRequest(text), text)
})

test('ambiguous framing is refused', t => {
  const chunkedBody = 'Transfer-Encoding: chunked\r\n\r\n'
  for (const rest of [
    `Content-Length: 5\r\n${chunkedBody}`,
    'Content-Length: 1\r\nContent-Length: 2\r\n\r\n',
    'Content-Length: +1\r\n\r\n',
    'Content-Length:\r\n\r\n',
    'Content-Length : 1\r\n\r\n',
    'Content-Length: 1\xa0\r\n\r\n',
    'Transfer-Encoding: chunked, gzip\r\n\r\n',
    'Transfer-Encoding: \vchunked\r\n\r\n',
    'A: b\r\n c\r\n\r\n',
    'A: b\nC: d\r\n\r\n',
    'A: b\rC: d\r\n\r\n',
    `${chunkedBody}0x1\r\n`,
    `${chunkedBody}1\na\r\n`,
    `${chunkedBody}1\r\nab\r\n`,
    `${chunkedBody}${'f'.repeat(16)}\r\n`,
  ])
    t.like(
      t.throws(() => requestsIn(split(`POST / HTTP/1.1\r\n${rest}`, [7])), undefined, rest),
      { status: 400 },
    )
  t.like(
    t.throws(() => parseRequest(`POST / HTTP/1.0\r\n${chunkedBody}`)),
    { status: 400 },
  )
  t.like(
    t.throws(() => requestsIn(split(`GET /${'a'.repeat(HEAD_BYTES_MAX)}`, [999]))),
    { status: 431 },
  )
})

test('the address of the client is the last one in X-Forwarded-For', t => {
  const forwarded = (fields: string) =>
    withForwardedFor(`GET / HTTP/1.1\r\n${fields}\r\n`, '192.0.2.1').slice(16)
  t.is(forwarded(''), 'X-Forwarded-For: 192.0.2.1\r\n\r\n')
  t.is(forwarded('x-forwarded-for: ::1\r\nA: b\r\n'), 'x-forwarded-for: ::1, 192.0.2.1\r\nA: b\r\n\r\n')
})
