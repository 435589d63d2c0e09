import test from 'ava'
import { LogParser, UNFINISHED_REQUESTS_MAX } from './log-parser.ts'
import { requestsIn } from './log-shapes.test.kit.ts'

function read(lines: readonly string[], format?: string): readonly string[] {
  return requestsIn(lines, format).map(({ path = '?', status }) => `${path} ${status}`)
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

const TIME = '[05/Mar/2026:08:15:02 +0100]'
const common = (fields: string): string => `10.0.0.7 - - ${TIME} "GET /a HTTP/1.1" ${fields}`
const statusFirst = (status: number, size: number): string =>
  `10.0.0.7 - - ${TIME} ${status} "GET /b HTTP/1.1" ${size}`
const gitea = (text: string): string =>
  `2026/03/05 08:15:02 HTTPRequest [I] router: ${text} @ web/a.go:404(web.A)`
const caddy = (status: number): string =>
  JSON.stringify({ logger: 'http.log.access', request: { method: 'GET', uri: '/a' }, status })

/** Each line arrives in its own poll. `-` is a poll without a result, and `?` an unreadable line. */
function readByLine(lines: readonly string[], format?: string): string {
  const parser = new LogParser(format)
  const polls = lines.map(line => parser.read([line], { revision: 1, atMs: 0 }))
  return polls.map(readings => readings.map(({ status }) => status ?? '?').join('+') || '-').join(' ')
}

for (const [title, lines, expected] of [
  ['a size is no status', [statusFirst(502, 157), statusFirst(200, 512)], '502 200'],
  ['a size is no status after a plain request', ['502 GET /a 157', '200 GET /a 404'], '502 200'],
  [
    'a size is no status beside a quoted or named one',
    ['512 "200"', '512 status=502'].map(common),
    '200 502',
  ],
  ['a line with two readings waits for the shape', [statusFirst(502, 200), statusFirst(200, 9)], '- 200+502'],
  [
    'an invented status does not move the shape',
    ['200 9', '555 200', '999 200', '500 200'].map(common),
    '200 555 - 500',
  ],
  [
    'a line that contradicts the common format waits',
    ['512 200', '404 200', '157 502'].map(common),
    '- - 502+200+200',
  ],
  [
    'invented statuses do not add up in a log that repeats the status',
    [555, 556, 557].flatMap(status => ['200 9 200', `${status} 200 ${status}`]).map(common),
    '200 555 200 556 200 557',
  ],
  [
    'the status that follows the request counts beside a constant size',
    ['200 0.003 404', '502 0.001 404', '200 "200" 404', '503 upstream_status=503 404'].map(common),
    '200 502 200 503',
  ],
  [
    'a size that ends the line is no status, if an earlier field may be one',
    [`502 ${common('200')}`, `200 ${common('9')}`],
    '- 200+502',
  ],
  [
    "a process ID or a line number before Uvicorn's message is no status",
    [
      '12:00:00,123 412 INFO 127.0.0.1:50312 - "GET /a HTTP/1.1" 200',
      '| INFO | uvicorn.access | 496 | ::1:50312 - "GET /a HTTP/1.1" 500',
    ],
    '200 500',
  ],
  [
    'a reason phrase in capitals marks the status',
    ['200 OK', '500 INTERNAL SERVER ERROR'].map(end => `412 ${common(end)}`),
    '200 500',
  ],
  ['a repeated status is one reading', [statusFirst(502, 502)], '502'],
  [
    'each writer has its own shape',
    [statusFirst(200, 9), common('200 9'), statusFirst(502, 200), common('502 200')],
    '200 200 502 502',
  ],
  ['a new format replaces the shape', ['200 9', '157 502', '200 503'].map(common), '200 502 503'],
  [
    'two writers with one layout leave a line with two readings undecided',
    ['200 9', '9 200', '200 9', '200 502', '9 502'].map(common),
    '200 200 200 - 502',
  ],
  [
    'status 0 means no response',
    [caddy(0), caddy(200), 'method=GET path=/a status=0', ...['000 0', '200 9', '0 200'].map(common)],
    '499 200 499 499 200 499',
  ],
  [
    "an application's code 0 is no status",
    [
      '{"method":"GET","path":"/a","code":0}',
      '{"method":"GET","path":"/a","status":0,"res":{"statusCode":200}}',
    ],
    '- 200',
  ],
  [
    'Caddy logs status 0 for a request without a handler, for one that its client left, and for an abort',
    [
      ['NOP', 0.02],
      ['handled request', 0.000011482],
      ['handled request', 1.004],
      ['handled request', 0],
    ].map(([msg, duration]) =>
      JSON.stringify({
        logger: 'http.log.access',
        msg,
        request: { method: 'GET', uri: '/a' },
        duration,
        status: 0,
        resp_headers: { Server: ['Caddy'] },
      }),
    ),
    '200 200 499 499',
  ],
  [
    'Gitea logs a panic instead of a status',
    ['slow      GET /a for ::1:4100, elapsed 3001.2ms', 'failed    GET /a for ::1:4100, panic in 3.1ms'].map(
      gitea,
    ),
    '- 500',
  ],
  [
    "Gitea's router lines do not repeat its access log",
    [common('200 9'), gitea('completed GET /a for ::1:4100, 200 OK in 1.2ms')],
    '200 -',
  ],
  [
    'only the prefix of a start may precede the other lines of Rails',
    [
      'job: Completed 500 rows in 3 s',
      START,
      'rescued KeyError (a)',
      'Completed 200 OK in 1ms',
      `web | ${START}`,
      'web | KeyError (a):',
    ],
    '- - - 200 - 500',
  ],
  [
    'a request without a readable status is unreadable',
    [
      '08:15:02;502;GET;/a;3ms',
      'method:GET\turi:/a\tstatus:502',
      '"https://shop/" "GET /a HTTP/1.1" 502 9',
      '{"method":"GET","path":"/a","status":502,"ua":"a"b"}',
      '{"method":"GET","path":"/a","status":502,"code":200}',
    ],
    '? ? ? ? ?',
  ],
  [
    'starts, outgoing calls and error logs are not unreadable',
    [
      '08:15:02,503 [312] <-- GET /a from 10.0.0.200',
      '/app/main.go GET http://stock/items 503',
      'http://stock:80 "GET /items HTTP/1.1" 503 12',
      '{"pid":312,"req":{"method":"GET","url":"/a"},"msg":"loaded 200 rows"}',
      '2026/03/05 08:15:02 [error] 312#312: *5 connect() failed (111: refused) after 200 tries, request: "GET /a HTTP/1.1"',
    ],
    '- - - - -',
  ],
] as const)
  test(title, t => void t.is(readByLine(lines), expected))

test('a format reads status 0, and a request that it does not match is unreadable', t => {
  t.is(readByLine(['0;/a', 'GET /a 502', 'started'], '{status};{path}'), '499 ? -')
})
