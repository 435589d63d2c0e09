import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { ChildProgram } from '../../../../simulations/kit/child-program.test.kit.ts'
import { freePort } from '../../../../simulations/kit/free-port.test.kit.ts'
import { tempDir } from '../../../../simulations/kit/temp-dir.test.kit.ts'
import { testWith } from '../../../../simulations/kit/test-with.test.kit.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import { nodeClock } from '../../../lib/ports/node/node-clock.ts'
import { VirtualClock } from '../../../lib/ports/virtual-clock.ts'
import {
  RESPONSE_BYTES_MAX,
  queryOverHttp,
  QUERY_ATTEMPTS_MAX,
  QUERY_PAUSE_MS,
  QUERY_TIMEOUT_MS,
} from './query-over-http.ts'
import type { PrometheusEvidence } from './gather-evidence.ts'
import { extremeAgeQueries, selectorAgesOf } from './sample-ages.ts'
import { prometheusAddressOf } from './prometheus.ts'

const testWithPrometheus = testWith('prometheus')

/** The real clock, but without the pause between attempts. */
const noPauseClock: Clock = {
  ...nodeClock,
  startTimer: (delayMs, fire) => nodeClock.startTimer(delayMs === QUERY_PAUSE_MS ? 0 : delayMs, fire),
}

async function ask(url: string, query: string, clock = noPauseClock): Promise<PrometheusEvidence> {
  const answer = await queryOverHttp(prometheusAddressOf(url), clock)(query, new AbortController().signal)
  if ('failure' in answer) return answer
  return answer.warning ? { failure: answer.warning } : { values: answer.series.map(({ value }) => value) }
}

/** Starts a loopback HTTP server and resolves with `HOST:PORT`. */
async function serve(t: ExecutionContext, listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => {
    server.closeAllConnections()
    server.close()
  })
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}

async function answerTo(t: ExecutionContext, status: number, body: string): Promise<unknown> {
  const host = await serve(t, (_, response) => void response.writeHead(status).end(body))
  const answer = await ask(`http://me:secret@${host}`, 'up')
  return 'failure' in answer ? answer.failure.replace(host, 'HOST') : answer.values
}

const success = (resultType: string, result: unknown) =>
  JSON.stringify({ status: 'success', data: { resultType, result } })

test('reads scalar and vector values', async t => {
  t.deepEqual(await answerTo(t, 200, success('scalar', [1, '0.5'])), [0.5])
  const series = ['3', 'NaN', '+Inf'].map(value => ({ metric: {}, value: [1, value] }))
  t.deepEqual(await answerTo(t, 200, success('vector', series)), [3, NaN, Infinity])
})

test('marks a partial answer, but not advice on style', async t => {
  const answer = (more: object) =>
    answerTo(t, 200, JSON.stringify({ ...JSON.parse(success('scalar', [1, '1'])), ...more }))
  t.regex(String(await answer({ warnings: ['remote_read: 503'] })), /partial answer/)
  t.regex(String(await answer({ isPartial: true })), /partial answer/)
  t.deepEqual(await answer({ warnings: ['PromQL info: metric might not be a counter'] }), [1])
})

test('describes each kind of failure without exposing the credentials', async t => {
  const error = JSON.stringify({ status: 'error', errorType: 'bad_data', error: 'parse error: no "("' })
  const cases: [number, string, string][] = [
    [200, success('vector', []), 'Prometheus at HOST returned no data for the query'],
    [200, success('matrix', []), 'the query returns a matrix instead of one number per series'],
    [400, error, 'Prometheus at HOST returned an error: parse error: no "("'],
    [401, '', 'Prometheus at HOST rejected the credentials in --prometheus (401)'],
    [302, '', 'Prometheus at HOST returned 302'],
    [503, 'down', 'Prometheus at HOST returned 503'],
    [200, '<html>', 'Prometheus at HOST did not return a query result'],
    [200, 'null', 'Prometheus at HOST did not return a query result'],
    [
      200,
      ' '.repeat(RESPONSE_BYTES_MAX + 1),
      `Prometheus at HOST returned more than ${RESPONSE_BYTES_MAX} bytes`,
    ],
  ]
  for (const [status, body, failure] of cases) t.is(await answerTo(t, status, body), failure)
})

test('an unreachable or unresponsive Prometheus fails within a bounded time', async t => {
  const gone = `127.0.0.1:${await freePort()}`
  t.deepEqual(await ask(`http://me:secret@${gone}`, 'up'), {
    failure: `Prometheus at ${gone} is unreachable`,
  })
  const clock = new VirtualClock()
  const host = await serve(t, () => clock.advanceBy(QUERY_TIMEOUT_MS))
  t.deepEqual(await ask(`http://${host}`, 'up', clock), {
    failure: `Prometheus at ${host} did not respond within 10 s`,
  })
})

test('retries transient errors but not a rejected query', async t => {
  const statuses = [503, 502, 200, 400]
  let asked = 0
  const host = await serve(t, (_, response) => {
    response.writeHead(statuses[asked++] ?? 500).end(success('scalar', [1, '7']))
  })
  t.deepEqual(await ask(`http://${host}`, 'up'), { values: [7] })
  t.is(asked, QUERY_ATTEMPTS_MAX)
  t.true('failure' in (await ask(`http://${host}`, 'up')))
  t.is(asked, QUERY_ATTEMPTS_MAX + 1)
})

test('an address may have a path and credentials, and only the request carries the credentials', t => {
  const address = prometheusAddressOf('https://me:p%40ss@metrics.example/prometheus/?tenant=7')
  t.is(address.endpoint.href, 'https://metrics.example/prometheus/api/v1/query?tenant=7')
  t.is(address.authorization, `Basic ${Buffer.from('me:p@ss').toString('base64')}`)
  t.is(address.host, 'metrics.example')
  for (const text of ['', 'localhost:9090', 'ftp://me:secret@h', 'http://me:secret@']) {
    const error = t.throws(() => prometheusAddressOf(text), { code: 'KONOR_CLI_USAGE' })
    t.false(error?.message.includes('secret'))
  }
})

/** The bcrypt hash of the password `open sesame`. */
const USERS = 'basic_auth_users: { me: $2b$04$8U5g1IfpH6EZXXUZGgB2HO2frkLxTBNHVj34AN.h2WIcWBWYqfpfK }\n'

testWithPrometheus('queries a real Prometheus with basic authentication', async (t, prometheus) => {
  const directory = tempDir(t)
  const host = `127.0.0.1:${await freePort()}`
  writeFileSync(join(directory, 'web.yml'), USERS)
  let status = 200
  const target = await serve(
    t,
    (_, response) => void response.writeHead(status, { 'content-type': 'text/plain' }).end('served 1\n'),
  )
  const job = `{ job_name: app, scrape_interval: 200ms, static_configs: [{ targets: ['${target}'] }] }`
  writeFileSync(join(directory, 'prometheus.yml'), `scrape_configs: [${job}]\n`)
  const child = new ChildProgram(t, prometheus, [
    `--config.file=${join(directory, 'prometheus.yml')}`,
    `--web.config.file=${join(directory, 'web.yml')}`,
    `--storage.tsdb.path=${join(directory, 'data')}`,
    `--web.listen-address=${host}`,
  ])
  const asked = (query: string) => ask(`http://me:open%20sesame@${host}`, query)
  await child.waitUntil('it answers', async () => 'values' in (await asked('vector(1)')))
  t.deepEqual(await asked('2 * 21'), { values: [42] })
  t.deepEqual(await asked('vector(7) or on() vector(8)'), { values: [7] })
  t.deepEqual(await asked('nobody_measures_this'), {
    failure: `Prometheus at ${host} returned no data for the query`,
  })
  t.deepEqual(await asked('(vector(NaN)) >= -Inf or vector(3)'), { values: [3] })
  const ages = selectorAgesOf('sum by (job) (rate(served{job="app"}[1m])) / served offset 1h + missing').map(
    one => extremeAgeQueries(one.samples)[0],
  )
  const ageOf = async (query = '') => Object.values(await asked(query)).flat()[0] as number
  t.is(ages.length, 2)
  t.is(await ageOf(ages[1]), 0)
  await child.waitUntil('it has scraped', async () => (await ageOf(ages[0])) > 0)
  status = 500
  await child.waitUntil('the target is down', async () => (await ageOf(ages[0])) === Infinity)
  const wrong = await asked('sum(')
  t.true(
    'failure' in wrong && wrong.failure.startsWith(`Prometheus at ${host} returned an error: `),
    JSON.stringify(wrong),
  )
  t.deepEqual(await ask(`http://me:wrong@${host}`, '1'), {
    failure: `Prometheus at ${host} rejected the credentials in --prometheus (401)`,
  })
})
