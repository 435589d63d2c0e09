import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import test, { type ExecutionContext } from 'ava'
import { VirtualClock } from '../../runtime/lib/ports/virtual-clock.ts'
import { RequestCounter } from '../sdk/request-counter.ts'
import {
  SCRAPE_BYTES_MAX,
  SCRAPE_TIMEOUT_MS,
  scrapedRequests,
  STARTING_TIMEOUTS_MAX,
} from './request-scraper.ts'
import { loopbackUrlOf, scrapeMetricOf } from './run-command-options.ts'

const counters = (succeeded: number, failed: number): string =>
  `http_requests_total{code="200"} ${succeeded}\nhttp_requests_total{code="500"} ${failed}\n`

/** A program without a `body` hangs. */
async function startProgram(t: ExecutionContext) {
  const program: { revision: number; offered?: number; body?: string | undefined } = { revision: 1 }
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
    () => program.offered ?? program.revision,
    self => open?.(self),
  )
  t.teardown(() => server.close().closeAllConnections())
  const ask = (body?: string, afterMs = 5_000) => {
    clock.advanceBy(afterMs)
    program.body = body
    return new Promise(
      resolve =>
        void counter.answer(one =>
          resolve(one.unreachable ? 'unreachable' : one.deferred ? 'deferred' : one.counts),
        ),
    )
  }
  return { program, server, clock, notes, counter, ask }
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

test('--scrape sends durations once the agent has asked for them', async t => {
  const { ask, counter } = await startProgram(t)
  const timed = (count: number): string =>
    `${counters(count, 0)}http_request_duration_ms_count ${count}\nhttp_request_duration_ms_sum ${2 * count}`
  await ask(timed(1))
  t.deepEqual(await ask(timed(2)), [{ revision: 1, total: 1, failed: 0 }])
  counter.countsDurations = true
  t.deepEqual(await ask(timed(5)), [{ revision: 1, total: 3, failed: 0, durations: [0, 0, 0, 0, 3] }])
})

test('--scrape answers every poll, and scrapes at every fifth, and twice after a change', async t => {
  const { ask, program, server } = await startProgram(t)
  let [served, scrapes] = [0, 0]
  server.on('request', () => scrapes++)
  const poll = async (times: number): Promise<unknown[]> => {
    const answers = []
    while (answers.length < times) answers.push(await ask(counters(++served, 0), 999))
    return answers
  }
  const count = (revision: number, total: number) => [{ revision, total, failed: 0 }]
  t.deepEqual(await poll(8), [[], count(1, 1), ...Array(4).fill('deferred'), count(1, 5), 'deferred'])
  program.revision = 2
  t.deepEqual(await poll(3), [[], count(2, 1), 'deferred'])
  t.is(scrapes, 5)
})

test('the old revision gets no failures of a rejected change, or of a change during the scrape', async t => {
  const { ask, program, server } = await startProgram(t)
  await ask(counters(1, 0))
  program.offered = 2
  t.deepEqual(await ask(counters(1, 5)), [])
  program.offered = 1
  t.deepEqual(await ask(counters(1, 9)), [])
  server.once('request', () => (program.revision = 3))
  t.deepEqual(await ask(counters(1, 12)), [])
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

test('--scrape-metric accepts only a metric name', t => {
  for (const scrapeMetric of ['', 'a{code="200"}', 'a.*', 'a'.repeat(257)])
    t.throws(() => scrapeMetricOf({ scrapeMetric }), { message: /^--scrape-metric: expected/ })
})
