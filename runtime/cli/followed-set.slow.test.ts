import { once } from 'node:events'
import { createServer, request } from 'node:http'
import type { AddressInfo } from 'node:net'
import test, { type ExecutionContext } from 'ava'
import type { Binding } from '../../agent/kube-sync/copies.ts'
import { Follower } from '../../agent/kube-sync/follower.ts'
import type { KubeApi } from '../../agent/kube-sync/kube-api.ts'
import { manifests, startTestCentral } from '../../simulations/kit/central.test.kit.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { nodeClock } from '../lib/ports/node/node-clock.ts'
import { nodeRandom } from '../lib/ports/node/node-random.ts'
import { createClient } from './client/client.ts'
import { followedSet } from './followed-set.ts'

type Data = Record<string, string>
type Loss = 'request' | 'response' | 'key' | 'everything'

interface Stored {
  readonly metadata: { readonly name: string }
  readonly data: Data
}

/** Relays to central, and drops what `network.loses`. Central refuses a write without its key. */
async function startRelay(t: ExecutionContext, central: string) {
  const network: { loses?: Loss | undefined; applies: number; onApply?: () => void } = { applies: 0 }
  const server = createServer((incoming, outgoing) => {
    const { method, headers, url = '' } = incoming
    const loses = method === 'POST' || network.loses === 'everything' ? network.loses : undefined
    if (method === 'POST') {
      network.applies++
      network.onApply?.()
    }
    if (loses === 'request' || loses === 'everything') return void incoming.destroy()
    if (loses === 'key') delete headers['x-api-key']
    const relayed = request(central + url, { method, headers }, answer => {
      if (loses === 'response') answer.resume().once('end', () => outgoing.destroy())
      else answer.pipe(outgoing.writeHead(answer.statusCode ?? 500, answer.headers))
    })
    incoming.pipe(relayed)
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => void server.close())
  return { network, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` }
}

/** Follows `{ limit: 10, checkout: on }` into a real central. `edits` are the ConfigSet's earlier values. */
async function start(t: ExecutionContext, edits: Data = {}) {
  t.timeout(120_000)
  const { root, rootKey, url: central } = await startTestCentral(t)
  const { network, url } = await startRelay(t, central)
  const first = { limit: '10', checkout: 'on' }
  const wait = { prefer: 'wait=30' }
  await root('PATCH', 'config/shop/', { set: { ...first, ...edits } }, wait)
  await root('POST', 'apply', manifests('Group shop { sets: [/shop], policy: eventual }'), wait)
  const original = { metadata: { name: 'config', namespace: 'shop', resourceVersion: '1' }, data: first }
  let stored: readonly Stored[] = []
  let atApply = stored
  network.onApply = () => (atApply = stored)
  const kube = { failingWrites: 0 }
  const api = (async (method: string, path: string, body: Stored) => {
    if (path.endsWith('/events')) return body
    if (method === 'POST' && kube.failingWrites-- > 0) throw new Error('the API server is restarting')
    if (method === 'POST') stored = [body, ...stored]
    if (method === 'DELETE') stored = stored.filter(one => !path.endsWith(`/${one.metadata.name}`))
    return path.endsWith('/config') ? original : { items: stored }
  }) as KubeApi
  const clientFor = (write: object) =>
    createClient({ url, apiKey: rootKey, timeoutMs: 30_000, random: nodeRandom, trace: () => {}, ...write })
  const create = () =>
    new Follower(
      { namespace: 'shop', configMap: 'config' } as Binding,
      '/shop',
      followedSet({ clientFor }, 'shop', '/shop'),
      { api, clock: nodeClock, print: line => t.log(line) },
    )
  let follower = create()
  const edit = (data: Data): void => {
    original.data = { ...first, ...data }
    original.metadata.resourceVersion += '0'
  }
  const values = async (): Promise<unknown> => followedSet({ clientFor }, 'shop', '/shop').head()
  const settle = async () => {
    network.loses = undefined
    await pollUntil('the result is final', async () => {
      await follower.pass()
      return stored[0]?.data['result'] !== 'pending'
    })
    return [stored[0]?.data['result'], await values()]
  }
  const lose = async (loss: Loss, data: Data): Promise<void> => {
    network.loses = loss
    edit(data)
    await follower.pass()
  }
  /** Keeps only what was stored when the last apply left, as a crash at that moment would. */
  const crash = (): void => {
    stored = atApply
    follower = create()
  }
  const mitigate = async (entries: Data): Promise<void> => {
    const made = await root(
      'PATCH',
      'config/shop/?urgent=true',
      { set: entries },
      { ...wait, 'konor-message': 'incident' },
    )
    t.true(made.status < 300, JSON.stringify(made.body))
  }
  t.deepEqual(await settle(), ['committed', { ...first, ...edits }])
  const revision = async (): Promise<unknown> => (await root('GET', 'groups/shop')).body['committed']
  return {
    kube,
    network,
    pass: () => follower.pass(),
    edit,
    settle,
    lose,
    crash,
    mitigate,
    values,
    revision,
    restart: () => (follower = create()),
    stored: () => stored,
  }
}

for (const crashes of [false, true]) {
  const when = crashes ? 'a crash before the response' : 'a lost response'

  test.serial(`a revert reaches central after ${when}, and another key's kill switch stays`, async t => {
    const { edit, settle, lose, crash, mitigate, values } = await start(t)
    await lose('response', { limit: '99' })
    t.like(await values(), { limit: '99' })
    await mitigate({ checkout: 'off' })
    edit({})
    if (crashes) crash()
    t.deepEqual(await settle(), ['committed', { limit: '10', checkout: 'off' }])
  })

  test.serial(`a revert after ${when} does not end a kill switch of the same key`, async t => {
    const { network, edit, settle, lose, crash, mitigate, restart } = await start(t)
    await lose('response', { limit: '99' })
    await mitigate({ limit: '0' })
    edit({})
    if (crashes) crash()
    t.deepEqual(await settle(), ['failed', { limit: '0', checkout: 'on' }])
    const { applies } = network
    restart()
    t.deepEqual([await settle(), network.applies], [['failed', { limit: '0', checkout: 'on' }], applies])
  })
}

test.serial('a repeated submission starts no rollout, whether or not the first one arrived', async t => {
  const { edit, settle, lose, crash, mitigate, revision } = await start(t)
  await lose('request', { limit: '99' })
  await mitigate({ limit: '0' })
  let before = await revision()
  t.truthy(before)
  edit({})
  t.deepEqual([await settle(), await revision()], [['committed', { limit: '0', checkout: 'on' }], before])

  await lose('response', { checkout: 'new' })
  await mitigate({ checkout: 'off' })
  before = await revision()
  crash()
  t.deepEqual([await settle(), await revision()], [['committed', { limit: '0', checkout: 'off' }], before])
})

test.serial('a revert submits nothing if the edit was never sent', async t => {
  const { network, edit, settle, lose, restart } = await start(t)
  const { applies } = network
  await lose('everything', { limit: '99' })
  edit({})
  restart()
  t.deepEqual([await settle(), network.applies], [['committed', { limit: '10', checkout: 'on' }], applies])
})

for (const loss of ['request', 'response'] as const)
  test.serial(`a key that differed at the start follows the original after a lost ${loss}`, async t => {
    const { edit, settle, lose, crash } = await start(t, { limit: '5' })
    await lose(loss, { limit: '99' })
    edit({})
    crash()
    t.deepEqual(await settle(), ['committed', { limit: '10', checkout: 'on' }])
  })

test.serial('a refusal proves that central lacks an edit only if no earlier attempt was lost', async t => {
  const { network, edit, settle, lose, values } = await start(t)
  await lose('key', { limit: '99' })
  const { applies } = network
  edit({})
  t.deepEqual([await settle(), network.applies], [['committed', { limit: '10', checkout: 'on' }], applies])

  network.onApply = () => (network.loses = 'key')
  await lose('response', { limit: '99' })
  t.deepEqual([await values(), network.applies], [{ limit: '99', checkout: 'on' }, applies + 2])
  network.onApply = () => {}
  edit({})
  t.deepEqual(await settle(), ['committed', { limit: '10', checkout: 'on' }])
})

test.serial('an edit waits, and does not fail, while its state cannot be stored', async t => {
  const { kube, network, edit, settle, pass, stored } = await start(t)
  const { applies } = network
  kube.failingWrites = 1
  edit({ limit: '99' })
  await pass()
  t.deepEqual([stored()[0]?.data['result'], network.applies], ['pending', applies])
  t.deepEqual(await settle(), ['committed', { limit: '99', checkout: 'on' }])
})
