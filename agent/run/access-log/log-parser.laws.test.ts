import test from 'ava'
import * as fc from 'fast-check'
import { LINE_BYTES_MAX, LineSplitter } from './log-lines.ts'
import { linesByShape, requestsIn as read } from './log-shapes.test.kit.ts'

const RUNS = {
  seed: 1,
  numRuns: process.env['KONOR_TEST'] === 'full' ? 5_000 : 200,
}

/** No generated request has this status. */
const FORGED = linesByShape({ method: 'GET', path: '/forged', status: 418, agent: 'x' })
const fragment = fc.oneof(
  fc.constantFrom(...Object.values(FORGED).flat()),
  fc.constantFrom('"', ' ', '\\', '|', '}', '418', '" 418 ', ' HTTP/1.1', 'GET /a', 'status=418', '\u00a0'),
  fc.constantFrom('","status":418,"a":"', '","code":418,"a":"', 'Completed 418 X in 1ms', '| 418 | a | b | '),
  fc.constantFrom('","status":"', '","st\\u0061tus":418,"a":"'),
  fc.string({ maxLength: 4 }),
)
const clientText = fc.array(fragment, { maxLength: 5 }).map(parts => parts.join(''))
const answered = {
  method: fc.constantFrom('GET', 'POST', 'DELETE'),
  status: fc.constantFrom(200, 204, 302, 404, 500, 503),
}

test('each shape yields an ordinary request exactly once', async t => {
  const path = fc.tuple(fc.webPath(), fc.webQueryParameters()).map(([at, query]) => `/a${at}?${query}`)
  const property = fc.property(fc.record({ ...answered, path }), sent => {
    for (const [shape, lines] of Object.entries(linesByShape({ ...sent, agent: 'Mozilla/5.0 (X11)' }))) {
      const found = read(lines).map(one => `${one.method} ${one.path} ${one.status}`)
      if (found.join() !== `${sent.method} ${sent.path} ${sent.status}`) throw new Error(shape)
    }
  })
  await t.notThrowsAsync(fc.assert(property, RUNS))
})

test('no URL or user agent forges a status, or adds a request', async t => {
  // A request line has no spaces or control characters in its target.
  const path = clientText.map(text => `/${text.replaceAll(' ', '%20').replaceAll('\u001b', '%1b')}`)
  const property = fc.property(fc.record({ ...answered, path, agent: clientText }), sent => {
    const shapes = linesByShape(sent)
    const readings = [
      ...Object.entries(shapes).map(([shape, lines]) => [shape, read(lines)] as const),
      ['format', read(shapes.combined, '{*}"{method} {path} {*}" {status}')] as const,
    ]
    for (const [shape, found] of readings)
      if (found.length > 1 || found.some(({ status }) => status !== sent.status)) throw new Error(shape)
  })
  await t.notThrowsAsync(fc.assert(property, RUNS))
})

test('no message about a decoded path or an invalid request adds a request', async t => {
  const property = fc.property(clientText, text =>
    [
      `Not Found: /x ${text}`,
      `WARNING Forbidden (CSRF cookie not set.): /${text}`,
      JSON.stringify({ msg: `Not Found: /x ${text}` }),
      `msg=${JSON.stringify(`Not Found: /x ${text}`)}`,
      `code 400, message Bad request syntax ('${text}')`,
      `code 400, message Bad request syntax ("${text}")`,
    ].every(line => read([line]).length === 0),
  )
  await t.notThrowsAsync(fc.assert(property, RUNS))
})

test('lines do not depend on where chunks end, and a long one is dropped whole', async t => {
  const sizes = [LINE_BYTES_MAX, LINE_BYTES_MAX + 1]
  const line = fc.constantFrom('a', 'größe', 'GET / 200', ...sizes.map(size => 'x'.repeat(size)))
  const property = fc.property(fc.array(line), fc.array(fc.nat()), (lines, cuts) => {
    const bytes = Buffer.from(`${lines.join('\n')}\nunfinished`)
    const ends = [...cuts.map(cut => cut % bytes.length).sort((a, b) => a - b), bytes.length]
    const [splitter, found] = [new LineSplitter(), [] as string[]]
    for (const [at, end] of ends.entries()) splitter.split(bytes.subarray(ends[at - 1], end), found)
    return found.join() === lines.filter(one => one.length <= LINE_BYTES_MAX).join()
  })
  await t.notThrowsAsync(fc.assert(property, RUNS))
})
