import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { startAgent } from '../../../../agent/agent.ts'
import type { AppsHost } from '../../../../agent/central-link/central-link-options.ts'
import { pollUntil } from '../../../../simulations/kit/poll-until.test.kit.ts'
import { tempDir } from '../../../../simulations/kit/temp-dir.test.kit.ts'
import { manifests, startTestCentral } from '../../../../simulations/kit/central.test.kit.ts'
import type { AppReport, AppControlMessage } from '../../../network/links/protocol.ts'
import { createTcpTransport } from '../../../network/links/tcp-link.ts'
import { noFaults } from '../../../lib/ports/fault-points.ts'
import { silentLogger } from '../../../lib/ports/logger.ts'
import { nodeClock } from '../../../lib/ports/node/node-clock.ts'
import { nodeRandom } from '../../../lib/ports/node/node-random.ts'

/** A fake server with one application, which records central's requests. */
class Server implements AppsHost {
  readonly requests: Omit<AppControlMessage, 't' | 'n'>[] = []
  #state: AppReport['state'] = 'healthy'
  #changed: () => void = () => undefined

  list(): readonly AppReport[] {
    const [wanted, applied] = ['b'.repeat(40), 'a'.repeat(40)]
    const services = [{ name: 'main', health: 'healthy' }]
    return [{ name: 'web', state: this.#state, wanted, applied, reason: 'r'.repeat(5_000), services }]
  }

  onChanged(listener: () => void): void {
    this.#changed = listener
  }

  async control(asked: Omit<AppControlMessage, 't' | 'n'>): Promise<void> {
    this.requests.push(asked)
    if (asked.action === 'retry') throw new KonorError('KONOR_APPS_UNKNOWN', 'nothing failed')
    this.#state = 'pinned'
    this.#changed()
  }
}

async function serverWithApp(t: ExecutionContext) {
  const { root, withNewKey } = await startTestCentral(t)
  await root(
    'POST',
    'apply',
    manifests('ConfigSet /a {entries: {a: 1}}', 'Group g {sets: [/a], policy: eventual}'),
  )
  const token = await pollUntil('the group is there', async () => {
    const { body } = await root('POST', 'groups/g/tokens', {})
    return body.token as string | undefined
  })
  const directory = tempDir(t)
  const server = new Server()
  const agent = await startAgent({
    dataDir: directory,
    tokens: [token],
    name: 'vps0',
    socketPath: join(directory, 'konor.sock'),
    gossip: '127.0.0.1:0',
    transport: createTcpTransport(),
    version: '1.0.0-test',
    apps: server,
    clock: nodeClock,
    random: nodeRandom,
    logger: silentLogger,
    faults: noFaults,
  })
  t.teardown(() => agent.stop())
  await pollUntil(
    'central knows the application',
    async () => (await root('GET', 'apps')).body.items.length > 0,
  )
  return { root, withNewKey, server, agent }
}

test("central lists and controls a server's applications, and audits the caller", async t => {
  const { root, withNewKey, server, agent } = await serverWithApp(t)
  const { body } = await root('GET', 'apps/vps0/web')
  t.like(body, { node: 'vps0', liveness: 'alive', name: 'web', state: 'healthy', applied: 'a'.repeat(40) })
  t.regex(body.reason, /^r+…$/)

  t.is((await root('POST', 'apps/vps0/web/rollback', { to: 'aaaa' })).status, 202)
  t.deepEqual(server.requests, [{ app: 'web', action: 'rollback', to: 'aaaa' }])
  for (const to of ['aaaa', 'aaaa'])
    await root('POST', 'apps/vps0/web/rollback', { to }, { 'idempotency-key': 'one' })
  const [, one, again] = server.requests
  t.truthy(one?.request)
  t.deepEqual(one, again, 'a server can detect a repeated request')
  const reader = await withNewKey({ name: 'reader', readOnly: true })
  t.is((await reader('POST', 'apps/vps0/web/unpin')).status, 403)
  t.is(server.requests.length, 3)
  await pollUntil('it is pinned', async () => (await root('GET', 'apps/vps0/web')).body.state === 'pinned')
  const refused = await root('POST', 'apps/vps0/web/retry')
  t.like(refused, { status: 404, body: { code: 'KONOR_APPS_UNKNOWN' } })
  const audit = await root('GET', 'audit?action=app.rollback')
  t.like(audit.body.items[0], { action: 'app.rollback', resource: 'node/vps0' })

  await agent.stop()
  t.like(await root('POST', 'apps/vps0/web/unpin'), {
    status: 503,
    body: { code: 'KONOR_APPS_SERVER_AWAY' },
  })
  // The last report remains, together with the node's liveness.
  const last = await pollUntil('the server is known to have left', async () => {
    const { body } = await root('GET', 'apps/vps0/web')
    return body.liveness === 'left' && body
  })
  t.is(last.state, 'pinned')
  await root('DELETE', 'nodes/vps0')
  t.deepEqual((await root('GET', 'apps')).body.items, [])
})
