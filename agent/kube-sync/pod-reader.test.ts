import { once } from 'node:events'
import { createServer, request } from 'node:http'
import type { AddressInfo } from 'node:net'
import test from 'ava'
import type { KubeObject } from '../engines/kubernetes/objects.ts'
import { CanaryRequests } from './canary-requests.ts'
import { apiOver } from './kube-api.ts'
import { PodReader } from './pod-reader.ts'

/** As from `helm create`. */
function podOf(name: string, podIP = '127.0.0.2'): KubeObject {
  const probe = { httpGet: { path: '/' } }
  const app = { name: 'app', ports: [{ name: 'http', containerPort: 80 }], livenessProbe: probe }
  const spec = { containers: [{ name: 'sidecar' }, app] }
  return Object({ metadata: { name, namespace: 'shop' }, spec, status: { podIP } })
}

const common = (path: string, status: number): string =>
  `10.0.0.1 - - [01/Jan/2026:00:00:00 +0000] "GET ${path} HTTP/1.1" ${status} 5`
const nginx = (path: string, status: number, agent = 'curl/8'): string =>
  `${common(path, status)} "-" "${agent}" "-"`
const tenOf = (status: number) => () => Array.from({ length: 10 }, () => nginx('/cart?key=hunter2', status))

/** The lines of one second, or the problem. */
type Log = (second: number) => readonly string[] | Error
/** The text of `/metrics`, if the pod has it. */
type Metrics = (second: number) => string | undefined

interface Pod {
  readonly log?: Log
  readonly metrics?: Metrics
}

/** Runs a trial of 40 seconds. The kubelet's timestamps have a time zone. */
async function trial(canary: Pod, other: Pod) {
  let [second, scrapes] = [0, 0]
  const scrape = async ({ hostname }: URL) => {
    scrapes++
    const text = (hostname === '127.0.0.2' ? canary : other).metrics?.(second)
    return text === undefined ? 'returned HTTP 404' : Buffer.from(text)
  }
  const api = async (_method: string, path: string) => {
    const query = new URLSearchParams(path.split('?')[1])
    const { log = () => [] } =
      query.get('container') !== 'app' ? {} : path.includes('canary') ? canary : other
    let text = ''
    for (let at = Date.parse(query.get('sinceTime') ?? '1970') / 1_000; at <= second; at++) {
      const lines = log(at)
      if (lines instanceof Error) throw lines
      const time = new Date(1_000 * (at + 3_600)).toISOString().slice(0, 19)
      text += lines.map((line, index) => `${time}.${100 + index}+01:00 ${line}\n`).join('')
    }
    return Object({ log: text })
  }
  const requests = new CanaryRequests({ bakeMs: 40_000 }, { scrape, api }, 0)
  for (; second < 300; second++) {
    await requests.collect(podOf('canary'), [podOf('other', '127.0.0.3')], 1_000 * second)
    if (['passed', 'failed'].includes(requests.finding.verdict)) break
  }
  const { verdict, text, isUnjudged } = requests.finding
  return { summary: `${isUnjudged ? 'untested' : verdict}: ${text}`, scrapes }
}

const counter = (code: number, perSecond: number): Pod => ({
  metrics: second => `http_requests_total{code="${code}"} ${perSecond * second}`,
})
const probed = (line: string): Pod => ({ log: second => (second % 10 === 0 ? [line] : []) })
const lateCounter: Pod = {
  metrics: second => (second < 30 ? 'go_goroutines 7' : counter(500, 10).metrics?.(second - 30)),
}
const [good, forbidden] = [{ log: tenOf(200) }, { log: () => new Error('forbidden') }]
const TRIALS: Record<string, [canary: Pod, other: Pod, RegExp]> = {
  'a log of successes': [good, good, /^passed: it failed 0% of 300 /],
  'a log of failures': [{ log: tenOf(502) }, good, /^failed: it failed 100%(?!.*(cart|hunter2))/],
  'a counter beside a log': [{ ...good, ...counter(500, 10) }, good, /^failed/],
  'a counter that appears at the first request': [lateCounter, counter(200, 10), /^failed/],
  'a counter of our own scrapes': [counter(200, 0.2), counter(200, 0.2), /^untested/],
  'a log of probes': [
    { log: () => [nginx('/', 200, 'kube-probe/1.36'), nginx('/metrics', 404, 'konor')] },
    {},
    /^untested/,
  ],
  'probes without a user agent': [probed(common('/', 200)), {}, /^untested/],
  'no source': [{ log: () => ['started'] }, {}, /^untested: .*requests are untested/],
  'no right to read logs': [forbidden, forbidden, /^untested: .*log is unreadable: forbidden/],
  'one unreadable log': [forbidden, good, /^unknown: cannot scrape it: forbidden/],
  'an endpoint that the change broke': [{}, counter(200, 10), /^unknown: cannot scrape it: .*404/],
}

for (const [name, [canary, other, expected]] of Object.entries(TRIALS))
  test(`without a setting, the verdict on ${name}`, async t => {
    t.regex((await trial(canary, other)).summary, expected)
  })

test('the search for a counter ends after three scrapes of each pod', async t => {
  t.like(await trial({}, { metrics: () => '<html>' }), { scrapes: 6 })
  t.like(await trial({ ...good, metrics: () => 'go_goroutines 7' }, good), { scrapes: 7 })
})

test('a read of a log is bounded, skips a cut line, and pauses no other request if it fails', async t => {
  const paths: string[] = []
  const server = createServer(({ url = '' }, response) => {
    const line = (nanos: number): string => `2026-01-01T00:00:00.00000000${nanos}Z ${nginx('/', 500)}`
    response.statusCode = paths.push(url) === 1 ? 500 : 200
    response.end(`${line(1)}\n${line(2)}`)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close().closeAllConnections())
  const { port } = server.address() as AddressInfo
  const clock = Object({ monotonicMs: () => 0, wallMs: () => 0 })
  const api = apiOver(clock, options => request({ ...options, host: '127.0.0.1', port }))
  const reader = new PodReader({}, { api, scrape: async () => 'returned HTTP 404' })
  t.like(await reader.read(podOf('web'), 0), { logProblem: 'GET shop/pods/web/log failed: HTTP status 500' })
  t.like(await reader.read(podOf('web'), 5_000), { source: 'log', count: { total: 1, failed: 1 } })
  t.regex(paths[1] ?? '', /tailLines=1000&limitBytes=524288$/)
})
