import test from 'ava'
import { compileFormat } from './line-format.ts'
import { sampleOf, suggestFormats } from './suggest-format.ts'

const REQUESTS = [
  { method: 'GET', path: '/cart', status: 200, size: 157 },
  { method: 'POST', path: '/users/ana/404', status: 502, size: 12 },
  { method: 'GET', path: '/', status: 404, size: 8_000 },
]
type Line = (request: (typeof REQUESTS)[number]) => string

const SHAPES: readonly (readonly [Line, string])[] = [
  [r => `2026-03-05 08:15:02;${r.status};${r.method};${r.path};3ms`, '{*};{status};{method};{path};'],
  [r => `ana | ${r.size} | ${r.method} | ${r.path} | ${r.status}`, '{*}|{*}|{method} | {path} | {status}'],
  [r => `"${r.method} ${r.path} HTTP/1.1" took=3 answer:${r.status}`, '"{method} {path} {*}:{status}'],
  [
    r => `served ${r.path} to ana by ${r.method} with ${r.status} in 3ms`,
    '{*} {path} {*} {*} {*} {method} {*} {status}',
  ],
  [
    r => `size:200\tmethod:${r.method}\turi:${r.path}\tstatus:${r.status}`,
    '{*}method:{method}\turi:{path}\tstatus:{status}',
  ],
]

for (const [line, format] of SHAPES)
  test(`suggests ${JSON.stringify(format)}, which reads each request of its log`, t => {
    const lines = REQUESTS.map(line)
    t.deepEqual(suggestFormats(sampleOf(['listening on 300', ...lines])), [format])
    t.like(
      lines.map(compileFormat(format)),
      REQUESTS.map(({ method, path, status }) => ({ method, path, status })),
    )
  })

test('offers each field that always looks like a status, and picks none', t => {
  t.deepEqual(suggestFormats(['157;GET;/a;200', '512;GET;/b;200']), [
    '{status};{method};{path};',
    '{*};{method};{path};{status}',
  ])
})

test('suggests nothing for lines of several shapes', t => {
  t.deepEqual(suggestFormats(['GET;/a;200', '200|GET|/a']), [])
})
