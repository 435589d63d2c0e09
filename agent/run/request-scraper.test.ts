import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import test, { type ExecutionContext } from 'ava'
import { VirtualClock } from '../../runtime/lib/ports/virtual-clock.ts'
import { ignoredPathPattern } from '../sdk/ignored-requests.ts'
import { RequestCounter } from '../sdk/request-counter.ts'
import { readRequestTotals } from './request-metrics.ts'
import {
  SCRAPE_BYTES_MAX,
  SCRAPE_TIMEOUT_MS,
  scrapedRequests,
  STARTING_TIMEOUTS_MAX,
} from './request-scraper.ts'
import { loopbackUrlOf } from './run-command-options.ts'

for (const [metric, status, route] of [
  ['http_server_requests_seconds_count', 'status', 'uri'],
  ['http_server_request_duration_seconds_count', 'http_response_status_code', 'http_route'],
  ['http_server_duration_count', 'http_status_code', 'http_route'],
  ['http_requests_total', 'code', 'handler'],
  ['http_request_duration_seconds_count', 'status_code', 'path'],
])
  test(`${metric} is the only family that counts, without its health routes`, t => {
    const text = [
      'promhttp_metric_handler_requests_total{code="200"} 99',
      'shop_http_requests_total{code="200"} 99',
      `${metric}{${route}="/a/{id}\\"",${status}="404",} 1.2E1 1700000000`,
      `${metric}{${status}="5xx"} 3.0 # {trace_id="a"} 1`,
      `${metric}{${status}="500"} NaN`,
      `${metric}{${route}="/actuator/health",${status}="503"} 99`,
      'shop_http_requests_total{code="500"} 99',
    ].join('\n')
    t.deepEqual(readRequestTotals(text, ignoredPathPattern()), { metric, succeeded: 12, failed: 3 })
  })

const counters = (succeeded: number, failed: number): string =>
  `http_requests_total{code="200"} ${succeeded}\nhttp_requests_total{code="500"} ${failed}\n`

/** A program without a `body` hangs. */
async function startProgram(t: ExecutionContext) {
  const program: { revision: number; body?: string | undefined } = { revision: 1 }
  const server = createServer(
    (_, response) => void (program.body !== undefined && response.end(program.body)),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const [clock, notes] = [new VirtualClock(), [] as string[]]
  const open = scrapedRequests({
    scrape: `http://127.0.0.1:${(server.address() as AddressInfo).port}/metrics`,
    clock,
    revision: () => program.revision,
    warn: note => void notes.push(note),
  })
  const counter = new RequestCounter(
    () => 0,
    self => open?.(self),
  )
  t.teardown(() => server.close().closeAllConnections())
  const ask = (body?: string) => {
    program.body = body
    return new Promise(
      resolve => void counter.answer(one => resolve(one.unreachable ? 'unreachable' : one.counts)),
    )
  }
  return { program, server, clock, notes, ask }
}

test('--scrape counts increases, and skips the interval of a reset or a change', async t => {
  const { ask, program } = await startProgram(t)
  t.deepEqual(await ask(counters(100, 50)), [])
  t.deepEqual(await ask(counters(109, 51)), [{ revision: 1, total: 10, failed: 1 }])
  t.deepEqual(await ask(counters(2, 0)), [])
  program.revision = 2
  t.deepEqual(await ask(counters(3, 0)), [])
  t.deepEqual(await ask(counters(3, 4)), [{ revision: 2, total: 4, failed: 4 }])
})

test('--scrape names a missing counter once, and counts it from zero when it appears', async t => {
  const { ask, notes } = await startProgram(t)
  for (let poll = 0; poll < 5; poll++)
    await ask('http_requests_total{method="GET"} 5\nclient_http_requests_total{code="200"} 5')
  t.regex(notes.join('\n'), /^--scrape found no known request counter.*$/)
  t.deepEqual(await ask(counters(1, 1)), [{ revision: 1, total: 2, failed: 1 }])
})

test('a failed scrape holds a bake only if the URL has worked', async t => {
  const { ask } = await startProgram(t)
  const oversized = '#'.repeat(SCRAPE_BYTES_MAX + 1)
  t.deepEqual([await ask(oversized), await ask(''), await ask(oversized)], [[], [], 'unreachable'])
})

test('--scrape gives a restarted program time, and then does not answer while it hangs', async t => {
  const { ask, program, server, clock } = await startProgram(t)
  await ask(counters(1, 0))
  program.revision = 2
  for (let timeouts = 0; timeouts <= STARTING_TIMEOUTS_MAX; timeouts++) {
    const answer = ask()
    await once(server, 'request')
    program.body = counters(1, 0)
    clock.advanceBy(SCRAPE_TIMEOUT_MS)
    t.deepEqual(await answer, timeouts < STARTING_TIMEOUTS_MAX ? 'unreachable' : [])
  }
})

test('--scrape accepts only a URL of this machine', t => {
  for (const text of ['http://shop.invalid/metrics', 'localhost:8080', ''])
    t.throws(() => loopbackUrlOf('--scrape', text), { message: /^--scrape accepts only/ })
})
