import test, { type ExecutionContext } from 'ava'
import { decodeToken } from '../../../actors/domain/token.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { decodeCentralMessage, encodeAgentMessage } from '../../network/links/link-codec.ts'
import { createKeyPair } from '../../network/links/secret-stream.ts'
import type { AgentMessage, CentralMessage } from '../../network/links/protocol.ts'
import { createTcpTransport } from '../../network/links/tcp-link.ts'
import { type ApiCall, manifests, startTestCentral } from '../../../simulations/kit/central.test.kit.ts'

const WEB = { role: 'web' }

/** A minimal agent that redeems tokens, sends a hello and records the messages that it receives. */
async function fakeAgent(t: ExecutionContext, name: string, tokens: readonly string[], hello: object = {}) {
  const { address, key, cluster } = decodeToken(tokens[0] ?? '')
  const received: CentralMessage[] = []
  const onMessage = (bytes: Uint8Array): void => {
    received.push(decodeCentralMessage(bytes) as CentralMessage)
    if (received.at(-1)?.t === 'survey') say({ t: 'runs', groups: [], isLast: true })
  }
  const keyPair = createKeyPair()
  const dial = { address, keyPair, remotePublicKey: key, timeoutMs: 30_000, handler: () => ({ onMessage }) }
  const link = await createTcpTransport().dial(dial)
  t.teardown(() => link.close())
  const say = (message: AgentMessage): boolean => link.send(encodeAgentMessage(message))
  const redeem = ({ id, secret }: { id: string; secret: string }) =>
    say({ t: 'redeem', token: id, secret, name })
  for (const token of tokens) redeem(decodeToken(token))
  const facts = { timeline: 0, epoch: 0, labels: {}, platform: {}, version: '0', history: null }
  say({ t: 'hello', protocol: [1, 1], cluster, name, ...facts, ...hello })
  await pollUntil(`${name} is welcomed`, () => received.some(one => one.t === 'welcome'))
  return { heard: received, link, say, redeem: (token: string) => redeem(decodeToken(token)) }
}

const tokenOf = async (ask: ApiCall, body: object): Promise<string> =>
  (await ask('POST', 'tokens', body)).body.token
const group = (name: string, set: string, more = ''): string =>
  `Group ${name} {sets: [${set}], policy: eventual, ${more}}`
const apply = (ask: ApiCall, ...lines: readonly string[]) => ask('POST', 'apply', manifests(...lines))

async function members(ask: ApiCall, name: string): Promise<readonly string[]> {
  const { items } = (await ask('GET', `groups/${name}/nodes`)).body
  return items.map((one: { node: string; via: string }) => `${one.node} by ${one.via}`)
}

test('a selector matches token labels, warns before moving nodes, and keeps nodes that joined by token', async t => {
  const { root } = await startTestCentral(t)
  const selecting = (labels: string): string => group('shop', '/shop', `nodes: {${labels}}`)
  const made = await apply(root, 'ConfigSet /shop {entries: {a: 1}}', selecting('role: web'))
  t.regex(made.body.warnings[0], /group shop selects role=web, which matches no node/)
  await root('GET', `jobs/${made.body.id}`, undefined, { prefer: 'wait=30' })

  const web = await tokenOf(root, { labels: WEB, uses: 2 })
  const n1 = await fakeAgent(t, 'n1', [web], { labels: { role: 'db', zone: 'a' } })
  await fakeAgent(t, 'n2', [web, await tokenOf(root, { group: 'shop' })])
  const db = await fakeAgent(t, 'db', [await tokenOf(root, { labels: { role: 'db' } })])
  await fakeAgent(t, 'claims', [await tokenOf(root, { labels: { rack: '1' } })], { labels: { role: 'db' } })
  t.deepEqual(await members(root, 'shop'), ['n1 by labels', 'n2 by token'])
  t.like((await root('GET', 'nodes/n1')).body, { labels: { ...WEB, zone: 'a' }, bound: { labels: WEB } })

  const { nodes } = (await root('POST', 'diff', manifests(selecting('role: db')))).body
  t.deepEqual(nodes, [{ group: 'shop', joining: ['db'], leaving: ['n1'] }])
  await root('POST', 'freeze', {})
  t.regex((await apply(root, selecting('role: db'))).body.detail, /the cluster is frozen/)
  await root('POST', 'thaw', {})
  await apply(root, selecting('role: db'))
  t.deepEqual(await members(root, 'shop'), ['db by labels', 'n2 by token'])
  await pollUntil('n1 loses it', () => n1.heard.some(one => one.t === 'desire' && one.desire.removed))
  const update = await pollUntil('db gains it', () => db.heard.find(one => one.t === 'groups'))
  t.deepEqual(
    update.bundleKeys?.map(one => one.group),
    ['shop'],
  )

  const printed = JSON.stringify((await root('GET', 'groups/shop')).body)
  t.like((await root('POST', 'diff', printed)).body, { changed: false }, 'what get prints declares the same')

  db.redeem(await tokenOf(root, { labels: { role: 'cache' } }))
  await pollUntil('a newer token moves db out', async () => (await members(root, 'shop')).length === 1)
})

/** Sets up a group `shop` that runs on `w1`, and a node `d1` with another role. */
async function runningShop(t: ExecutionContext) {
  const central = await startTestCentral(t)
  const { root } = central
  const sets = ['/shop', '/open'].map(path => `ConfigSet ${path} {entries: {a: 1}}`)
  const made = await apply(root, ...sets, group('shop', '/shop', 'nodes: {role: web}'))
  await root('GET', `jobs/${made.body.id}`, undefined, { prefer: 'wait=30' })
  await fakeAgent(t, 'w1', [await tokenOf(root, { labels: WEB })])
  await fakeAgent(t, 'd1', [await tokenOf(root, { labels: { role: 'db' } })])
  return central
}

test('a selector is rejected if it would match no node or expose a dropped path', async t => {
  const { root } = await runningShop(t)
  const typo = await apply(root, group('shop', '/shop', 'nodes: {role: wbe}'))
  t.regex(typo.body.detail, /role=wbe matches no node.*omit spec\.nodes/)
  const both = await apply(root, group('shop', '/open', 'nodes: {role: db}'))
  t.regex(both.body.detail, /still runs \/shop/)
  await apply(root, group('shop', '/open', 'nodes: {role: web}'))
  const early = await apply(root, group('shop', '/open', 'nodes: {role: db}'))
  t.regex(early.body.detail, /still runs \/shop/, 'w1 has not taken the rollout')
  t.deepEqual(await members(root, 'shop'), ['w1 by labels'])

  t.regex(
    (await apply(root, group('shop', '/open'))).body.warnings[0],
    /1 node will leave group shop immediately/,
  )
  t.deepEqual(await members(root, 'shop'), [])
})

test('removing a node from a group rotates the peer key, and only remaining nodes receive it', async t => {
  const { root } = await runningShop(t)
  const tokenOfShop = () => tokenOf(root, { group: 'shop' })
  const before = await tokenOfShop()
  const [stays, lost] = [
    await fakeAgent(t, 'stays', [before]),
    await fakeAgent(t, 'lost', [await tokenOf(root, { labels: WEB })]),
  ]
  await apply(root, group('shop', '/shop', 'nodes: {role: db}'))
  const update = await pollUntil('the node is notified', () => stays.heard.find(one => one.t === 'groups'))
  const key = update.bundleKeys?.[0]?.key
  t.notDeepEqual(key, decodeToken(before).bundleKey)
  t.deepEqual(key, decodeToken(await tokenOfShop()).bundleKey)
  await pollUntil('it is lost', () => lost.heard.some(one => one.t === 'desire' && one.desire.removed))
  t.false(lost.heard.some(one => one.t === 'groups'))
})

test('a plan digest, and therefore an approval, covers exactly one selector change', async t => {
  const { root } = await runningShop(t)
  const [same, moved, none] = ['nodes: {role: web}', 'nodes: {role: db}', ''].map(more =>
    manifests(group('shop', '/shop', more)),
  )
  const planOf = async (text?: string): Promise<string> => (await root('POST', 'plan', text)).body.digest
  const [ofSame, ofMoved] = [await planOf(same), await planOf(moved)]
  const codeOf = async (plan: string, text?: string) =>
    (await root('POST', `apply?plan=${plan}`, text)).body.code
  t.is(await codeOf(ofSame, moved), 'KONOR_ENGINE_PLAN_MOVED')
  t.is(await codeOf(ofMoved, none), 'KONOR_ENGINE_PLAN_MOVED')
  t.is(await codeOf(ofMoved, moved), undefined)
  t.is(await codeOf(ofSame, same), 'KONOR_ENGINE_PLAN_MOVED', 'by now that would move nodes back')
  t.deepEqual(await members(root, 'shop'), ['d1 by labels'])
})

test('a selected node keeps its status when it is offline or draining', async t => {
  const { root } = await startTestCentral(t)
  const web = await tokenOf(root, { labels: WEB, uses: 3 })
  const offline = await fakeAgent(t, 'away', [web])
  await fakeAgent(t, 'drained', [web])
  offline.say({ t: 'leave' })
  await pollUntil('it has left', async () => (await root('GET', 'nodes/away')).body.liveness === 'left')
  await root('POST', 'nodes/drained/drain', {})
  await apply(root, 'ConfigSet /shop {entries: {a: 1}}', group('shop', '/shop', 'nodes: {role: web}'))
  const { items } = (await root('GET', 'groups/shop/nodes')).body
  t.like(items[1], { node: 'drained', draining: true })
  await pollUntil(
    'the group does without the one that left',
    async () => (await root('GET', 'groups/shop/nodes')).body.items[0].absent === true,
  )
})

test("a team can neither configure another team's nodes nor get its values through labels", async t => {
  const { root, person } = await startTestCentral(t)
  await apply(
    root,
    'Namespace /a {approvals: 0, roles: {admin: [a], publisher: [tenants]}}',
    'Namespace /b {approvals: 0, roles: {admin: [b]}}',
    'Namespace /c {approvals: 0, roles: {admin: [tenants]}}',
    ...['a', 'b', 'c'].map(team => `ConfigSet /${team}/app {entries: {a: 1}}`),
  )
  const [ana, bo, cy] = [await person('ana', 'a'), await person('bo', 'b'), await person('cy', 'tenants')]
  const on = (team: string, of: string): string =>
    group(team, `/${team}/app`, `nodes: {role: web}, nodesOf: ${of}`)
  t.is((await apply(bo, on('b', '/b'))).status, 202)
  t.is((await apply(cy, on('c', '/a'))).status, 202, 'a publisher there puts a group on its machines')
  const made = (await ana('POST', 'tokens', { labels: WEB, namespace: '/a' })).body
  const a1 = await fakeAgent(t, 'a1', [made.token])
  t.deepEqual([await members(root, 'b'), await members(root, 'c')], [[], ['a1 by labels']])

  const refused = [
    await ana('POST', 'tokens', { labels: WEB }),
    await ana('POST', 'tokens', { labels: WEB, namespace: '/b' }),
    await ana('POST', 'tokens', { labels: WEB, namespace: '/a', group: 'b' }),
    await cy('POST', 'tokens', { labels: WEB, namespace: '/a' }),
    await apply(bo, on('b', '/a')),
    await apply(bo, group('b', '/b/app', 'nodes: {role: web}')),
    await apply(ana, on('b', '/a')),
    await apply(ana, group('mine', '/b/app', 'nodes: {role: web}, nodesOf: /a')),
    await apply(ana, group('b', '/b/app')),
    await bo('DELETE', `tokens/${made.id}`),
    await cy('DELETE', 'nodes/a1'),
    await ana('POST', 'centrals/announce', { addresses: ['127.0.0.1:1'] }),
  ]
  t.deepEqual(
    refused.map(({ status }) => status),
    refused.map(() => 403),
  )
  t.regex(refused[0]?.body.detail, /For your own nodes, use --namespace \/a/)
  t.is((await ana('POST', 'tokens', { labels: WEB, namespace: '/a/typo' })).status, 404)
  t.regex((await apply(bo, on('b', '/b/later'))).body.detail, /\/b\/later, which is not a Namespace/)
  await apply(root, 'Namespace /b/fleet {}', on('b', '/b/fleet'))
  t.regex((await bo('DELETE', 'namespaces/b/fleet')).body.detail, /used by the group b/)

  a1.redeem(await tokenOf(bo, { labels: WEB, namespace: '/b' }))
  const answer = await pollUntil('it is refused', () => a1.heard.find(one => one.t === 'refused'))
  t.regex(answer.message, /a1 belongs to \/a/)
  t.true((await ana('DELETE', 'nodes/a1')).status < 300)
})
