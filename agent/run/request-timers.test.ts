import { readFileSync } from 'node:fs'
import test from 'ava'
import { bucketEndMs, bucketOf, type Durations } from '../../actors/domain/durations.ts'
import { ignoredPathPattern } from '../sdk/ignored-requests.ts'
import { RequestMetrics } from './request-metrics.ts'

/** Lists each success with the end of its bucket. */
function listed(durations: Durations): readonly number[] {
  return durations.flatMap((count, bucket) => Array<number>(count).fill(bucketEndMs(bucket)))
}
const took = (...durationsMs: number[]): readonly number[] =>
  durationsMs.map(one => bucketEndMs(bucketOf(one)))

function reader(metric?: string) {
  const metrics = new RequestMetrics(ignoredPathPattern(), metric)
  return (...lines: string[]) => listed(metrics.read(lines.join('\n')).durations)
}
const timer = (name: string, labels: string, count: number, sum: number | string): string =>
  `${name}_sum${labels} ${sum}\n${name}_count${labels} ${count}`
const scraped = (program: string): string => readFileSync(`agent/run/scraped/${program}.txt`, 'utf8')

// Each server answered three requests in 20 ms and two in 200 ms. One failed in 800 ms. The libraries also had a probe.
for (const program of 'django echo fastapi flask gin grpc otel starlette-exporter starlette-prometheus'.split(
  ' ',
))
  test(`the output of ${program} times the successes of each route`, t => {
    const durations = reader()(scraped(`timed/${program}`))
    t.deepEqual(
      durations.map(one => (one > 20 && one < 30 ? 'fast' : one > 200 && one < 250 ? 'slow' : one)),
      ['fast', 'fast', 'fast', 'slow', 'slow'],
    )
  })

for (const program of ['caddy', 'traefik'])
  test(`${program} has no routes, so its successes have one mean`, t => {
    t.deepEqual(reader()(scraped(`timed/${program}`)), took(100, 100, 100, 100, 100))
  })

test('a program without a timer stays untimed', t => {
  for (const program of ['haproxy', 'django', 'caddy-2.6']) t.deepEqual(reader()(scraped(program)), [])
})

for (const [name, labels, sum, counter] of [
  ['http_server_requests_seconds', 'status="200"', 0.1],
  ['http_server_request_duration', 'http_response_status_code="200"', 0.1],
  ['http_server_duration', 'http_status_code="200"', 100],
  ['rpc_server_duration', 'rpc_grpc_status_code="0"', 100],
  ['grpc_server_call_duration_seconds', 'grpc_status="OK"', 0.1],
  ['rails_request_duration_seconds', 'status="200"', 0.1, 'rails_requests_total'],
  ['shop_http_request_latency_ms', 'code="200"', 100, 'shop_http_requests_total'],
  [
    'istio_request_duration_milliseconds',
    'reporter="destination",response_code="200"',
    100,
    'istio_requests_total',
  ],
] as const)
  test(`${name} has its unit`, t => {
    t.deepEqual(
      reader()(`${counter ?? 'other'}{${labels}} 2`, timer(name, `{${labels}}`, 2, sum)),
      took(50, 50),
    )
  })

test('--scrape-metric uses the timer of its counter, if the name has a unit of time', t => {
  const text = [
    'shop_requests_total{code="200"} 1',
    timer('shop_request_duration_seconds', '', 1, 0.05),
    timer('shop_response_bytes', '{code="200"}', 1, 900),
  ]
  t.deepEqual(reader('shop_requests')(...text), took(50))
  t.deepEqual(reader('shop_response_bytes')(...text), [])
})

test('only the increase counts, and a reset or an invalid sum loses one interval', t => {
  const read = reader()
  const after = (count: number, sum: number | string) =>
    read(timer('http_request_duration_seconds', '{code="200"}', count, sum))
  after(100, 1)
  t.deepEqual(after(102, 2), took(500, 500))
  t.deepEqual(after(102, 2), [])
  t.deepEqual(after(1, 3), [])
  t.deepEqual(after(2, 3.05), took(50))
  t.deepEqual(after(9, 1), [], 'only the sum shows this reset')
  t.deepEqual(after(10, 'NaN'), [])
  t.deepEqual(after(11, 5), [])
  t.deepEqual(after(12, 5.05), took(50))
})

test('a timer without a status counts while nearly all its requests succeed', t => {
  const after = (good: number, bad: number) =>
    reader()(
      `http_server_requests_total{code="200",path="/a"} ${good}`,
      `http_server_requests_total{code="401",path="/a"} ${bad}`,
      timer('http_server_request_duration_seconds', '{path="/a"}', 4, 0.2),
    )
  t.deepEqual(after(3, 1), took(50, 50, 50))
  t.deepEqual(after(1, 3), [])
})

test('a timer with other labels than its counter keeps its series apart, and skips failures and probes', t => {
  const series = (labels: string, sum: number) =>
    timer('http_request_duration_seconds', `{${labels}}`, 1, sum)
  const durations = reader()(
    'http_requests_total{code="200"} 3',
    series('status="200",handler="/a"', 0.01),
    series('status="200",handler="/b"', 0.3),
    series('status="500",handler="/b"', 9),
    series('status="200",handler="/healthz"', 0.001),
  )
  t.deepEqual(durations, took(10, 300))
})
