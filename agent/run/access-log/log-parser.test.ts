import test from 'ava'
import { LogParser, UNFINISHED_REQUESTS_MAX } from './log-parser.ts'

function read(lines: readonly string[], format?: string): readonly string[] {
  const parser = new LogParser(format)
  return lines.flatMap(line => parser.read(line) ?? []).map(({ path = '?', status }) => `${path} ${status}`)
}

test('outgoing calls and other lines are no requests', t => {
  const lines = [
    'GET http://stock/items 503',
    'http://stock:80 "GET /items HTTP/1.1" 503 12',
    '{"method":"GET","url":"https://stock/items","status":503}',
    '{"method":"GET","path":"/a","err":{"status":503}}',
    '08:15:02,503 GET /a',
    'GET /a 503 ms',
    'GET /a 503.2',
    'GET /a\u00a0503',
    '200 GET /a 503',
    'search for "x GET /a 503 "',
    '{"broken": GET /a 503 }',
  ]
  for (const line of lines) t.deepEqual(read([line]), [], line)
})

test('a failure counts although its line has an error message', t => {
  const lines = [
    'GET /a 500 Cannot serve GET /a',
    'GET /a 500 Error: GET http://stock/items 503',
    'method=GET path=/a status=500 error="GET /items 503"',
    '{"method":"GET","path":"/a","status":500,"err":{"status":503}}',
  ]
  for (const line of lines) t.deepEqual(read([line]), ['/a 500'], line)
})

const START = 'Started GET "/a" for ::1'
const PROBE = ['Started GET "/up" for ::1', 'Completed 200 OK in 1ms']
const REQ = '"reqId":1,"req":{"method":"GET","url":"/a"}'

for (const [title, lines, expected] of [
  ['an error record without a start counts', [`{${REQ},"res":{"status":500},"err":{}}`], ['/a 500']],
  [
    'an exception in Rails middleware fails once',
    [START, 'KeyError (a):', 'IOError (b):', ...PROBE],
    ['/a 500', '/health 200'],
  ],
  [
    'an unknown Rails route ends its request',
    [START, 'ActionController::RoutingError (a):', ...PROBE],
    ['/health 200'],
  ],
  ['a stale start makes no probe a success', [START, ...PROBE], []],
  [
    "morgan's dashes mean no answer",
    ['GET /a - - ms - -', 'GET /b - - - - ms', '"GET /c HTTP/1.1" - -'],
    ['/a 499', '/b 499', '/c 499'],
  ],
  [
    'an aborted request has no answer',
    [`{${REQ},"res":{"statusCode":200},"msg":"request aborted"}`],
    ['/a 499'],
  ],
  [
    'a process ID is no status',
    ['INFO [312] GET /a 500 3ms', '[512] GET /a started', 'app[512]: GET /b 200', '[::1]:4100 [404]: GET /c'],
    ['/a 500', '/b 200', '/c 404'],
  ],
  [
    '/up is a health path with lograge',
    ['method=GET path=/up controller=Rails::HealthController status=200', 'method=GET path=/up status=200'],
    ['/health 200', '/up 200'],
  ],
  ["a user agent's version hides no line", ['"GET /a HTTP/1.1" 500 2 "-" "App 1.0" 312'], ['/a 500']],
  ['an escaped backslash hides no line', [String.raw`{${REQ},"status":500,"ua":"\\u0041"}`], ['/a 500']],
  ['an invalid request line forges no status', ['"GET /a" 500 x" 400 -'], []],
] as const)
  test(title, t => void t.deepEqual<unknown, unknown>(read(lines), expected))

test('tags join the lines of Rails, and overlapping requests without tags have no path', t => {
  const lines = (a: string, b: string) => [
    `${a}Started GET "/a" for ::1`,
    `${b}Started GET "/b" for ::1`,
    `${a}Completed 500 Internal Server Error in 1ms`,
    `${b}Completed 200 OK in 1ms`,
  ]
  t.deepEqual(read(lines('[1] ', '[2] ')), ['/a 500', '/b 200'])
  t.deepEqual(read(lines('', '')), ['? 500', '? 200'])
})

test('the oldest unfinished request loses its path at the limit', t => {
  const starts = Array.from(
    { length: UNFINISHED_REQUESTS_MAX + 1 },
    (_, id) => `[${id}] Started GET "/a" for ::1`,
  )
  t.deepEqual(read([...starts, ...[0, 1].map(id => `[${id}] Completed 200 OK in 1ms`)]), ['? 200', '/a 200'])
})

test("Puma's exceptions count only in a log that also has answers", t => {
  const exception = '08:15:02 Rack app ("POST /pay" - (::1)): #<KeyError>'
  t.deepEqual(read([exception, 'GET /a 200', exception]), ['/a 200', '/pay 500'])
})

test('a format replaces the detection', t => {
  t.deepEqual(read(['503  GET /a 3ms', 'GET /b 200', '200 rows read'], '{status} {method} {path}'), [
    '/a 503',
  ])
  t.deepEqual(read([String.raw`"x\";418;";200;`], '"{*}";{status};'), ['? 200'])
})

test('an invalid format names its fault', t => {
  for (const [format, message] of [
    ['{path}', /expected \{status\}/],
    ['{status} {url}', /unknown field \{url\}/],
    ['{*}{status}', /text after \{\*\}/],
    ['{status} {status}', /twice/],
    ['{status}'.padEnd(2_000), /at most 1024/],
  ] as const)
    t.throws(() => new LogParser(format), { code: 'KONOR_RUN_USAGE', message })
})
