import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { type RunningAgent, startAgent } from '../../../agent/agent.ts'
import type { GroupHost } from '../../../agent/groups/group-host.ts'
import { connect } from '../../../agent/sdk/connect.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { type ApiCall, manifests, startTestCentral } from '../../../simulations/kit/central.test.kit.ts'
import { noFaults } from '../../lib/ports/fault-points.ts'
import { silentLogger } from '../../lib/ports/logger.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { nodeRandom } from '../../lib/ports/node/node-random.ts'
import { createTcpTransport } from '../../network/links/tcp-link.ts'

const WAIT = { prefer: 'wait=60' }
const OVERRIDES = '[{ where: { region: eu }, set: /shop/eu }, { where: { region: us }, set: /shop/us }]'
const SETS = [
  'ConfigSet /shop/base { entries: { limit: 1, db: { host: main, port: 5432 } } }',
  'ConfigSet /shop/eu { entries: { db: { host: eu } } }',
  'ConfigSet /shop/us { entries: { db: { host: us } } }',
]
const groupWith = (fields: string, policy = 'eventual'): string =>
  `Group shop { sets: [/shop/base], policy: ${policy}, ${fields} }`
const DEEP = `merge: deep, overrides: ${OVERRIDES}`

/** Starts a central with the group `shop`, and returns helpers for its nodes. */
async function shop(t: ExecutionContext, fields = DEEP) {
  const central = await startTestCentral(t)
  const ask: ApiCall = async (method, path, body, headers = WAIT) => {
    const answer = await central.root(method, path, body, headers)
    if (answer.status >= 300) throw new Error(`${method} ${path}: ${JSON.stringify(answer.body)}`)
    return answer
  }
  const apply = (...lines: readonly string[]) => ask('POST', 'apply', manifests(...lines))
  await apply(...SETS, groupWith(fields))
  const directories = new Map<string, string>()
  const start = async (name: string, tokens: readonly string[] = []): Promise<RunningAgent> => {
    const dataDir = directories.get(name) ?? tempDir(t)
    directories.set(name, dataDir)
    const agent = await startAgent({
      dataDir,
      tokens,
      name,
      // Self-reported labels must not select an override.
      labels: { region: 'eu' },
      socketPath: join(dataDir, 'konor.sock'),
      gossip: '127.0.0.1:0',
      transport: createTcpTransport(),
      version: '1.0.0-test',
      clock: nodeClock,
      random: nodeRandom,
      logger: silentLogger,
      faults: noFaults,
      backoff: { minMs: 10, maxMs: 100 },
      peers: { askAfterMs: 50, askEveryMs: 200 },
    })
    t.teardown(() => agent.stop())
    return agent
  }
  const token = async (grant: object): Promise<string> => (await ask('POST', 'tokens', grant)).body.token
  const node = async (name: string, region?: string): Promise<RunningAgent> => {
    const agent = await start(name, [await token({ group: 'shop', ...(region && { labels: { region } }) })])
    await pollUntil(`${name} serves the group`, () => agent.groups.state('shop') !== undefined)
    return agent
  }
  return { ...central, ask, apply, start, token, node }
}

/** Waits until the agent serves this value. */
function serves(agent: RunningAgent, key: string, value: unknown): Promise<unknown> {
  const found = (): string => JSON.stringify(agent.groups.values('shop')?.get(key))
  return pollUntil(`${agent.node} serves ${key}`, () => found() === JSON.stringify(value), {
    onTimeout: () => JSON.stringify([found(), agent.groups.state('shop'), agent.peers]),
  })
}

const db = (host: string) => ({ host, port: 5432 })

test('each node gets its own variant of one revision, and an undo restores the earlier layering', async t => {
  const { ask, apply, node } = await shop(t)
  const [eu, us, plain] = [await node('eu-1', 'eu'), await node('us-1', 'us'), await node('plain')]
  await Promise.all([serves(eu, 'db', db('eu')), serves(us, 'db', db('us')), serves(plain, 'db', db('main'))])
  t.like((await ask('GET', 'groups/shop/effective?node=us-1')).body, {
    revision: 1,
    entries: { db: db('us') },
    from: { db: '/shop/us', limit: '/shop/base' },
  })
  t.like((await ask('GET', 'groups/shop/effective')).body, { entries: { db: db('main') } })
  await t.throwsAsync(ask('GET', 'groups/shop/effective?node=other'), { message: /other in group shop/ })

  const { body: view } = await ask('GET', 'groups/shop')
  t.like(view, { sets: ['/shop/base'], merge: 'deep' })
  t.false((await ask('POST', 'diff', JSON.stringify(view))).body.changed)

  const replacing = groupWith(`overrides: ${OVERRIDES}`, 'strong')
  const { groups } = (await ask('POST', 'diff', manifests(replacing))).body
  t.like(groups, [{ changes: [] }, { variant: 'region=eu', changes: [{ after: { host: 'eu' } }] }])
  t.like((await apply(replacing)).body, { state: 'succeeded' })
  await serves(eu, 'db', { host: 'eu' })
  await ask('POST', 'groups/shop/rollback', {})
  await serves(eu, 'db', db('eu'))
  t.is(eu.groups.state('shop')?.revision, 3)
})

test('a sealed value in an override reaches only its nodes', async t => {
  const { ask, node } = await shop(t)
  const [eu, us] = [await node('eu-1', 'eu'), await node('us-1', 'us')]
  await ask('PUT', 'config/shop/eu/password', { value: 'hunter2', seal: true })
  await pollUntil('us-1 has the revision', () => us.groups.state('shop')?.revision === 2)
  await serves(eu, 'password', 'hunter2')
  t.false(us.groups.values('shop')?.has('password'))
})

test('sealed maps merge, and no ConfigSet accepts the merged ciphertext', async t => {
  const { ask, apply, node } = await shop(t)
  const [eu, us] = [await node('eu-1', 'eu'), await node('us-1', 'us')]
  const secret = { ...db('main'), password: 'hunter2' }
  await ask('PUT', 'config/shop/base/db', { value: secret, seal: true })
  await ask('PUT', 'config/shop/us/db', { value: { password: 'other' }, seal: true })
  await serves(eu, 'db', { ...secret, host: 'eu' })
  await serves(us, 'db', { ...secret, password: 'other' })
  const value = (await ask('GET', 'groups/shop/effective?node=eu-1')).body.entries.db
  t.deepEqual(Object.keys(value), ['$sealed'])
  for (const path of ['eu', 'base'])
    await t.throwsAsync(ask('PUT', `config/shop/${path}/db`, { value }), { message: /cannot decrypt/ })

  await ask('PUT', 'config/shop/base/db', { value: { ...secret, port: 1 } })
  const { groups } = (await ask('GET', 'groups/shop/diff?from=3&to=4')).body
  t.deepEqual(
    groups.map(({ changes }: { changes: unknown[] }) => changes.length),
    [1, 1, 1],
  )

  await apply(
    'ConfigSet /shop/copy { entries: { db: { host: eu } } }',
    'Group a { sets: [/shop/base, /shop/eu], merge: deep, policy: eventual }',
    'Group b { sets: [/shop/base, /shop/copy], merge: deep, policy: eventual }',
  )
  t.false((await ask('GET', 'comparison?sides=group/a,group/b')).body.differs)
})

test('after an undo removed an override, an edit of its ConfigSet still reaches only its nodes', async t => {
  const { ask, apply, node } = await shop(t, 'merge: deep')
  const [eu, plain] = [await node('eu-1', 'eu'), await node('plain')]
  await apply(groupWith(DEEP))
  await ask('POST', 'groups/shop/rollback', {})
  await serves(eu, 'db', db('main'))
  await ask('PUT', 'config/shop/eu/limit', { value: 7 })
  await serves(eu, 'limit', 7)
  await pollUntil('plain has the revision', () => plain.groups.state('shop')?.revision === 4)
  t.is(plain.groups.values('shop')?.get('limit'), 1)
})

test('the first wave includes the one node that a change affects', async t => {
  const { ask, apply, node } = await shop(t)
  await apply('Policy slow { uses: gradual, with: { waves: [1, 100%], bake: 1h } }', groupWith(DEEP, 'slow'))
  const eu = await node('eu-1', 'eu')
  // Without overrides, the first wave would take the node with a process.
  const us = await node('us-1', 'us')
  const client = await connect({ group: 'shop', process: 'web', socket: us.socketPath })
  t.teardown(() => client.close())
  await pollUntil(
    'central knows the process',
    async () => (await ask('GET', 'groups/shop')).body.counts.programs,
  )
  await ask('PUT', 'config/shop/eu/limit', { value: 2 }, {})
  await serves(eu, 'limit', 2)
  t.like((await ask('GET', 'groups/shop')).body, { state: 'rolling', rollout: { wave: { index: 1 } } })
})

test('the evidence for a promotion from an override counts only the processes that received it', async t => {
  const { ask, node } = await shop(t)
  for (const { socketPath: socket } of [await node('eu-1', 'eu'), await node('us-1', 'us')]) {
    const client = await connect({ group: 'shop', process: 'web', socket })
    t.teardown(() => client.close())
  }
  await ask('PUT', 'config/shop/eu/limit', { value: 2 })
  await pollUntil(
    'both processes run it',
    async () => (await ask('GET', 'groups/shop')).body.counts.applied === 2,
  )
  const run = await pollUntil('central knows the process', async () => {
    const { body } = await ask('POST', 'promotions/preview', {
      from: '/shop/eu',
      to: '/shop/us',
      keys: ['limit'],
    })
    return body.evidence.items[0].groups.find(({ processes }: { processes: number }) => processes > 0)
  })
  t.like(run, { group: 'shop', processes: 1, nodes: 1 })
})

test('a token with other labels moves a node to its new variant', async t => {
  const { node, start, token } = await shop(t)
  await (await node('mover', 'eu')).stop()
  const moved = await start('mover', [await token({ labels: { region: 'us' } })])
  await serves(moved, 'db', db('us'))
  t.is(moved.groups.state('shop')?.revision, 2)
})

test('without central, a node gets its variant only from a peer that has the same one', async t => {
  const { ask, apply, node, start, close } = await shop(t, 'merge: deep')
  const agents = [await node('eu-1', 'eu'), await node('eu-2', 'eu'), await node('us-1', 'us')] as const
  const [eu1, eu2, us1] = agents
  const plain = await node('plain')
  const sees = (agent: RunningAgent, count: number): boolean =>
    agent.members.filter(({ status }) => status === 'alive').length >= count
  await pollUntil('the agents see each other', () => [...agents, plain].every(one => sees(one, 4)))
  await apply(groupWith(DEEP))
  await Promise.all([serves(eu2, 'db', db('eu')), serves(us1, 'db', db('us'))])
  await Promise.all([eu2.stop(), us1.stop()])
  await ask('PUT', 'config/shop/base/limit', { value: 2 })
  await pollUntil('the others can share the revision', () =>
    [eu1, plain].every(one => (one.groups as GroupHost).proofOf('shop')?.revision === 3),
  )
  await close()

  const [us, eu] = [await start('us-1'), await start('eu-2')]
  await serves(eu, 'limit', 2)
  t.deepEqual(eu.groups.values('shop')?.get('db'), db('eu'))
  await pollUntil('us-1 sees the other nodes', () => sees(us, 3))
  const { answered } = eu.peers
  await pollUntil('more polling rounds have passed', () => eu.peers.answered >= answered + 3)
  t.like(us.peers, { answered: 0, taken: 0, fetched: 0 })
  t.like(Object.fromEntries(us.groups.values('shop') ?? []), { limit: 1, db: db('us') })
})

test('a change of the overrides needs rights on their paths, and approvals', async t => {
  const { apply, person } = await shop(t)
  await apply(
    'ConfigSet /bank/app { entries: { pin: 1 } }',
    'Namespace /bank { approvals: 0, roles: { admin: [bank] } }',
    'Namespace /shop { approvals: 1, roles: { publisher: [shop] } }',
  )
  const ann = await person('ann', 'shop')
  const attempt = async (fields: string): Promise<string> =>
    (await ann('POST', 'apply', manifests(groupWith(fields)))).body.code
  t.is(await attempt('overrides: [{ where: { region: eu }, set: /bank/app }]'), 'KONOR_ENGINE_DENIED')
  t.is(await attempt(DEEP.replace('region: us', 'region: uk')), 'KONOR_REQUEST_NEEDED')
  t.is(await attempt(`overrides: ${OVERRIDES}`), 'KONOR_REQUEST_NEEDED')
})

test('overrides that repeat a path of spec.sets or make too many variants are refused', async t => {
  const { apply } = await shop(t)
  const repeating = groupWith('overrides: [{ where: { a: b }, set: /shop/base }]')
  await t.throwsAsync(apply(repeating), { message: /overrides\/0\/set.*also in spec.sets/ })
  const independent = Array.from({ length: 7 }, (_, n) => ({ where: { [`l${n}`]: 'on' }, set: '/shop/eu' }))
  await t.throwsAsync(apply(groupWith(`overrides: ${JSON.stringify(independent)}`)), {
    message: /more than 65 variants/,
  })
})

test('an apply warns of an override that matches none of the nodes', async t => {
  const { apply, node } = await shop(t)
  t.is((await apply(groupWith(DEEP))).body.warnings, undefined, 'the group has no nodes yet')
  await node('us-1', 'us')
  t.deepEqual((await apply(groupWith(DEEP))).body.warnings, [
    'the override /shop/eu of group shop applies where region=eu, which matches none of its nodes',
  ])
})

test('an old revision is hidden if a hidden ConfigSet was merged into its values', async t => {
  const { apply, person } = await shop(t, 'merge: deep')
  await apply(
    'ConfigSet /bank/app { entries: { db: { pin: 1 } } }',
    'Group shop { sets: [/bank/app, /shop/base], policy: eventual, merge: deep }',
  )
  await apply(
    groupWith('merge: deep'),
    'Namespace /bank { roles: { admin: [bank] } }',
    'Namespace /shop { roles: { viewer: [shop] } }',
  )
  const ann = await person('ann', 'shop')
  const read = async (revision: number) => await ann('GET', `groups/shop/effective?revision=${revision}`)
  t.like(await read(1), { status: 200 })
  t.like(await read(2), { status: 403 })
})

test('the values of a node are those that it runs, even if the group has committed others', async t => {
  const { ask, node } = await shop(t)
  await Promise.all([node('eu-1', 'eu'), node('us-1', 'us')])
  const values = async () => (await ask('GET', 'groups/shop/values?node=eu-1')).body
  await pollUntil('the node has reported', async () => (await values()).revision === 1)
  await ask('POST', 'nodes/eu-1/drain')
  await ask('PATCH', 'config/shop/base/', { set: { limit: 2 } })
  t.like(await values(), {
    revision: 1,
    committed: 2,
    items: [
      { key: 'db', from: '/shop/eu', where: 'region=eu', merged: true },
      { key: 'limit', value: 1 },
    ],
  })
  t.like((await ask('GET', 'usage/shop/eu')).body.items, [{ group: 'shop', where: 'region=eu', nodes: 1 }])
  await t.throwsAsync(ask('GET', 'groups/shop/values?node=other'), { message: /other in group shop/ })
})
