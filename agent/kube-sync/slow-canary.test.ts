import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { setImmediate } from 'node:timers/promises'
import test, { type ExecutionContext } from 'ava'
import { Canary } from './canary.ts'
import type { Copy } from './copies.ts'

const COPY: Copy = { kind: 'ConfigMap', original: 'config', name: 'new', content: {}, equalsOriginal: false }
const STATUS = {
  conditions: [{ type: 'Ready', status: 'True' }],
  containerStatuses: [{ name: 'app', ready: true, restartCount: 0, state: { running: {} } }],
  podIP: '127.0.0.1',
}

/** Runs a trial whose canary pod answers in a second, and whose other pod in 20 ms. */
async function trySlowPod(t: ExecutionContext, forMs: number) {
  let second = 0
  const server = createServer(({ url }, response) => {
    const series = (part: string): string => `http_request_duration_seconds_${part}{code="200"}`
    response.end(
      `${series('count')} ${10 * second}\n${series('sum')} ${(url === '/slow' ? 10 : 0.2) * second}`,
    )
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close().closeAllConnections())
  const port = String((server.address() as AddressInfo).port)
  const annotations = (path: string) => ({ 'prometheus.io/port': port, 'prometheus.io/path': path })
  const spec = { containers: [{ name: 'app', envFrom: [{ configMapRef: { name: 'config' } }] }] }
  const template = { metadata: { annotations: annotations('/slow') }, spec }
  const deployment = {
    metadata: { name: 'web' },
    spec: { selector: { matchLabels: { app: 'web' } }, template },
  }
  const metadata = {
    name: 'web-1-a',
    labels: { 'pod-template-hash': '1' },
    annotations: annotations('/fast'),
    ownerReferences: [{ kind: 'ReplicaSet', name: 'web-1' }],
  }
  const pods: object[] = [{ metadata, spec, status: STATUS }]
  const api = async (method: string, path: string, body?: object) => {
    if (method === 'POST') return pods.push({ ...body, status: STATUS })
    return { items: path.includes('deployments') ? [deployment] : path.includes('canary') ? [] : pods }
  }
  // Time stands still during a scrape.
  let scrapes = 0
  const startTimer = () => (scrapes++, () => void scrapes--)
  const ports = Object({ api, clock: { monotonicMs: () => 1_000 * second, startTimer }, print: () => {} })
  const binding = { group: 'shop', namespace: 'shop', configMap: 'config' }
  const canary = new Canary(binding, { deployment: 'web', forMs }, ports)
  for (; second < 600; second += 5) {
    const found = await canary.pass(
      { revision: 2, mark: {}, deadlineMs: 810_000 },
      { copies: [COPY], targets: [COPY] },
    )
    if (!('why' in found) || found.isFinal) return found
    do await setImmediate()
    while (scrapes > 0)
  }
  return undefined
}

test('a slow canary pod passes with a warning', async t => {
  const found = await trySlowPod(t, 180_000)
  t.regex(String(Object(found).warnings), /passed: .*it is slower with the change: .* on the other pods$/)
})
