import { createServer, type IncomingMessage } from 'node:http'
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import test, { type ExecutionContext } from 'ava'
import type { Clock } from '../clock.ts'
import { silentLogger } from '../logger.ts'
import { readCloudMetadata } from './cloud-metadata.ts'
import { nodeClock } from './node-clock.ts'

/**
 * Starts a fake metadata service that responds with the result of `answer`. `undefined` sends a 404, and `never` sends
 * no response.
 */
async function serve(t: ExecutionContext, answer: (request: IncomingMessage) => string | undefined) {
  const server = createServer((request, response) => {
    const text = answer(request)
    if (text === 'never') return
    response.statusCode = text === undefined ? 404 : 200
    response.end(text)
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => {
    server.closeAllConnections()
    server.close()
  })
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

/** A clock whose timers never fire, so that a slow response on a busy machine does not time out. */
const noTimeoutClock: Clock = { ...nodeClock, startTimer: () => () => {} }

const read = (provider: string, base: string, clock = noTimeoutClock) =>
  readCloudMetadata({ provider, base, clock, logger: silentLogger })

test('AWS: fetches a token first, then region, zone and instance type', async t => {
  const base = await serve(t, ({ url, method, headers }) => {
    if (url === '/latest/api/token' && method === 'PUT') return 'a-token'
    if (headers['x-aws-ec2-metadata-token'] !== 'a-token') return undefined
    return JSON.stringify({ region: 'eu-west-1', availabilityZone: 'eu-west-1b', instanceType: 'm5.large' })
  })
  t.deepEqual(await read('aws', base), { region: 'eu-west-1', zone: 'eu-west-1b', instanceType: 'm5.large' })
})

test('GCP and Azure requests carry the required headers', async t => {
  const base = await serve(t, ({ url = '', headers }) => {
    if (headers['metadata'] === 'true')
      return JSON.stringify({ location: 'westeurope', zone: '', vmSize: 'B2s' })
    if (headers['metadata-flavor'] !== 'Google') return undefined
    return url.endsWith('zone') ? 'projects/1/zones/europe-west1-b' : 'projects/1/machineTypes/e2-small'
  })
  t.deepEqual(await read('gcp', base), {
    region: 'europe-west1',
    zone: 'europe-west1-b',
    instanceType: 'e2-small',
  })
  t.deepEqual(await read('azure', base), { region: 'westeurope', instanceType: 'B2s' })
})

test('an unknown provider sends no request, and a silent or invalid service yields no metadata', async t => {
  let requests = 0
  const base = await serve(t, ({ url = '' }) => {
    requests++
    if (url.startsWith('/hetzner')) return 'never'
    return url.startsWith('/openstack') ? 'not json' : undefined
  })
  t.deepEqual(await read('bare-metal', base), {})
  t.deepEqual(await read('constructor', base), {})
  t.is(requests, 0)
  for (const provider of ['hetzner', 'openstack', 'aws'])
    t.deepEqual(await read(provider, base, nodeClock), {})
})
