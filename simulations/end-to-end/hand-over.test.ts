import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import type { ExecutionContext } from 'ava'
import type { CentralView, HandOverView } from '../../runtime/core/contract/fleet-views.ts'
import type { AuditView } from '../../runtime/core/contract/views.ts'
import { natsAddressOf } from '../../runtime/journal/jetstream/nats-address.ts'
import { REGISTRY } from '../../runtime/modules.ts'
import { newClusterKey } from '../../runtime/server/central/keys/cluster-keys.ts'
import { startSharedCentral } from '../../runtime/server/central/start-shared-central.ts'
import { ControlClient } from '../crash/control-client.ts'
import { WORLD } from '../kit/central.test.kit.ts'
import { startNats } from '../kit/nats-servers.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { tempDir } from '../kit/temp-dir.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { type Central, CentralsCluster } from './centrals-cluster.ts'

const ROUTE = '/api/v1/centrals/hand-over'

function nameOf({ control }: Central): string {
  return new URL(control.url).host
}

/** Checks that no other program can bind this central's gossip port, for UDP or TCP. */
async function checkPortIsHeld(t: ExecutionContext, { member }: Central): Promise<void> {
  const port = Number(/^gossip +\S+:(\d+)/m.exec(member.program.stdout)?.[1])
  const udp = createSocket('udp4').bind(port, '127.0.0.1')
  const tcp = createServer().listen(port, '127.0.0.1')
  const bindings = [udp, tcp].map(one => t.throwsAsync(once(one, 'listening'), { code: 'EADDRINUSE' }))
  await Promise.all(bindings).finally(() => [udp.close(), tcp.close()])
}

const testWithNats = testWith('nats-server')

testWithNats(
  'a handover moves leadership to the chosen central once, and followers keep their ports',
  async (t, program) => {
    const cluster = await CentralsCluster.on(t, await startNats(t, program, 1))
    const first = await cluster.leader()
    const [second, third] = cluster.centrals.filter(central => central !== first)
    if (second === undefined || third === undefined) return t.fail()
    await checkPortIsHeld(t, second)
    await pollUntil('the leader has seen all centrals', async () => {
      const { items } = await first.control.get<{ items: readonly CentralView[] }>('/api/v1/centrals')
      return items.length === 3
    })

    const unknown = await first.control.send<{ detail: string }>('POST', ROUTE, { to: 'nobody:1' })
    t.like(unknown, { status: 409, body: { code: 'KONOR_ENGINE_NO_SUCCESSOR' } })
    t.regex(unknown.body.detail, new RegExp(`central nobody:1 is not reachable .*${nameOf(second)}`))
    const reader = { name: 'reader', readOnly: true }
    const { key } = (await first.control.send<{ key: string }>('POST', '/api/v1/keys', reader)).body
    const denied = await first.control.send('POST', ROUTE, {}, { 'X-API-Key': key })
    t.like(denied, { status: 403, body: { code: 'KONOR_ENGINE_DENIED' } })

    const named = await cluster.konor(second, 'centrals', 'hand-over', nameOf(third))
    t.regex(
      named.stdout,
      new RegExp(`^${nameOf(third)} is now the leader, epoch \\d+; ${nameOf(first)} is a follower`),
      named.stderr,
    )
    await checkPortIsHeld(t, first)

    const ask = () => first.control.send<HandOverView>('POST', ROUTE, {}, { 'Idempotency-Key': 'once' })
    const { status, body } = await ask()
    t.is(status, 200, JSON.stringify(body))
    t.is(body.from, nameOf(third))
    t.not(body.leader, nameOf(third))
    t.deepEqual((await ask()).body, body, 'sent again, it hands over no second time')

    t.is((await third.control.put('web/colour', 'red'))?.state, 'succeeded')
    const audit = await third.control.all<AuditView>('/api/v1/audit')
    t.is(audit.filter(({ action }) => action === 'cluster.hand-over').length, 2)
  },
)

testWithNats('a new cluster on NATS has strict access, also under its next leader', async (t, program) => {
  const cluster = await CentralsCluster.on(t, await startNats(t, program, 1))
  const { control } = await cluster.leader()
  t.is((await control.put('web/colour', 'red'))?.state, 'succeeded')
  for (const name of ['before', 'after']) {
    const { key } = (await control.send<{ key: string }>('POST', '/api/v1/keys', { name })).body
    const written = await control.send(
      'PUT',
      '/api/v1/config/web/colour',
      { value: name },
      { 'X-API-Key': key },
    )
    t.is(written.status, 403, name)
    if (name === 'before') t.is((await control.send('POST', ROUTE, {})).status, 200)
  }
})

testWithNats('a rolling upgrade on NATS exempts only the existing keys', async (t, program) => {
  const log = natsAddressOf((await startNats(t, program, 1)).url, { name: undefined })
  const clusterKeyFile = join(tempDir(t), 'cluster.key')
  writeFileSync(clusterKeyFile, newClusterKey(WORLD.random), { mode: 0o600 })
  const start = async (more: { readonly closesAccess?: false } = {}) => {
    const own = { dataDir: tempDir(t), http: '127.0.0.1:0', link: '127.0.0.1:0', ...more }
    const running = await startSharedCentral({ ...WORLD, registry: REGISTRY, log, clusterKeyFile, ...own })
    t.teardown(() => running.close())
    return { running, control: new ControlClient(running.httpUrl, running.adminKeyFile) }
  }
  let central = await start({ closesAccess: false })
  const newKey = async (name: string) => ({
    'X-API-Key': (await central.control.send<{ key: string }>('POST', '/api/v1/keys', { name })).body.key,
  })
  t.is((await central.control.put('web/colour', 'red'))?.state, 'succeeded')
  const existing = await newKey('existing')
  for (const name of ['upgrade', 'failover']) {
    const next = await start()
    await central.running.close()
    central = next
    const { control } = central
    await pollUntil('the new central leads', async () => {
      const { items } = await control.get<{ items: readonly CentralView[] }>('/api/v1/centrals')
      return items.some(({ role, url }) => role === 'leading' && url === control.url)
    })
    const later = await newKey(name)
    const write = (key: typeof later) =>
      control.send('PUT', '/api/v1/config/web/colour', { value: name }, key)
    t.is((await write(existing)).status, 202, name)
    t.is((await write(later)).status, 403, name)
    t.is((await control.send('POST', '/api/v1/keys', { name: 'script' }, existing)).status, 403, name)
  }
})
