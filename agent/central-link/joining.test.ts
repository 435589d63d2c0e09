import test from 'ava'
import type { Token } from '../../actors/domain/token.ts'
import { emptyRecord } from '../store/group-record.ts'
import { emptyNodeState, withRecord } from '../store/node-state.ts'
import { createMemoryTransport } from '../../runtime/network/links/memory-link.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { TestCentral } from '../test-central.test.kit.ts'
import { silentLogger } from '../../runtime/lib/ports/logger.ts'
import { TOKENS_MAX, withTokenSettled, withTokens } from './joining.ts'
import { agentStarter } from './linked-agent.test.kit.ts'

const key = new Uint8Array(32).fill(1)
const tokenOf = (group: string, fields: Partial<Token> = {}): Token => ({
  address: '10.0.0.1:7601',
  cluster: 'c1',
  key,
  group,
  id: `token of ${group}`,
  secret: 'secret',
  ...fields,
})

test('the first token sets the cluster, a later one updates the address, and a foreign one is rejected', t => {
  const first = withTokens(emptyNodeState, [tokenOf('web')])
  t.deepEqual(first.cluster, { id: 'c1', address: '10.0.0.1:7601', key })
  const moved = withTokens(first, [tokenOf('db', { address: '10.0.0.2:7601' })])
  t.is(moved.cluster?.address, '10.0.0.2:7601')
  t.is(moved.tokens.length, 2)
  const joined = withTokenSettled(first, 'token of web', 'redeemed')
  const code = 'KONOR_AGENT_OTHER_CLUSTER'
  for (const foreign of [{ cluster: 'c2' }, { key: new Uint8Array(32) }]) {
    t.throws(() => withTokens(joined, [tokenOf('db', foreign)]), { code })
    t.throws(() => withTokens(emptyNodeState, [tokenOf('web'), tokenOf('db', foreign)]), { code })
  }
})

test('a token that never admitted the node is replaced by one of another cluster', t => {
  const other = tokenOf('db', { cluster: 'c2' })
  const mistaken = withTokens(emptyNodeState, [tokenOf('web', { bundleKey: key })])
  t.deepEqual(withTokens(mistaken, [other]), withTokens(emptyNodeState, [other]))
})

test('a redeemed token loses its secret and is not redeemed again, but a rejected one is retried', t => {
  const given = withTokens(emptyNodeState, [tokenOf('web')])
  const redeemed = withTokenSettled(given, 'token of web', 'redeemed')
  t.is(redeemed.tokens[0]?.secret, null)
  t.deepEqual(withTokens(redeemed, [tokenOf('web')]).tokens, redeemed.tokens)
  const refused = withTokenSettled(given, 'token of web', 'refused')
  t.like(withTokens(refused, [tokenOf('web')]).tokens[0], { state: 'pending', secret: 'secret' })
})

test("a token's bundle key replaces an older key of its group", t => {
  const [older, newer] = [new Uint8Array(32).fill(7), new Uint8Array(32).fill(8)]
  const held = withTokens(emptyNodeState, [tokenOf('web', { bundleKey: older }), tokenOf('db')])
  t.deepEqual(held.bundleKeys, [{ group: 'web', key: older }])
  const again = withTokens(held, [tokenOf('web', { bundleKey: newer })])
  t.deepEqual(again.bundleKeys, [{ group: 'web', key: newer }])
})

test('passing a redeemed token again keeps the newer key from central', t => {
  const given = tokenOf('web', { bundleKey: new Uint8Array(32) })
  const bundleKeys = [{ group: 'web', key: new Uint8Array(32).fill(1) }]
  const joined = withTokenSettled(withTokens(emptyNodeState, [given]), given.id, 'redeemed')
  t.deepEqual(withTokens({ ...joined, bundleKeys }, [given]).bundleKeys, bundleKeys)
})

test('the token count is limited, and a token of a departed group is evicted first', t => {
  const many = Array.from({ length: TOKENS_MAX }, (_, n) => tokenOf(`g${n}`))
  const full = withTokens(emptyNodeState, many)
  t.throws(() => withTokens(full, [tokenOf('one-more')]), { code: 'KONOR_AGENT_TOO_MANY_GROUPS' })
  const redeemed = withTokenSettled(full, 'token of g1', 'redeemed')
  t.throws(() => withTokens(redeemed, [tokenOf('one-more')]), { code: 'KONOR_AGENT_TOO_MANY_GROUPS' })
  const left = withRecord(redeemed, { ...emptyRecord('g1'), member: false })
  const { tokens } = withTokens(left, [tokenOf('one-more')])
  t.is(tokens.length, TOKENS_MAX)
  t.false(tokens.some(({ group }) => group === 'g1'))
})

test('an agent finds an announced central that is not in its token, also after a restart', async t => {
  const transport = createMemoryTransport()
  const [central, another] = [new TestCentral(), new TestCentral()]
  await central.listen(transport)
  another.groups.push('web')
  const start = agentStarter(t, transport, [central.token('web')])
  const agent = await start()
  await another.listen(transport, 'konor-2:7601')
  t.teardown(() => another.close())
  central.sendCentrals(another.address)
  central.desire('web', { committed: central.generation(1, { 'rate-limit': 100 }) })
  await pollUntil('the agent has handled all messages', () => central.reports.get('web')?.active === 1)
  await central.close()
  await pollUntil('the other one welcomed it', () => another.links === 1 && agent.link === 'up')
  await agent.stop()
  await start()
  t.is(another.links, 1)
})

test('an agent follows a central that moves twice, and uses the old address until each move', async t => {
  const transport = createMemoryTransport()
  const places = ['konor-1:7601', 'konor-2:7601', 'konor-3:7601']
  let central = new TestCentral()
  await central.listen(transport, places[0])
  const start = agentStarter(t, transport, [central.token('web')])
  const agent = await start()
  for (const [index, next] of places.slice(1).entries()) {
    central.sendCentrals(next)
    const generation = central.generation(index + 1, { place: index })
    central.desire('web', { committed: generation })
    await pollUntil(
      'the agent has handled all messages',
      () => central.reports.get('web')?.active === index + 1,
    )
    central.cut()
    await pollUntil(
      "the agent reconnects to central's unchanged address",
      () => central.links === 1 && agent.link === 'up',
    )
    await central.close()
    central = new TestCentral()
    central.groups.push('web')
    await central.listen(transport, next)
    await pollUntil('it followed', () => central.links === 1 && agent.link === 'up')
  }
  t.is(places.indexOf(central.address), 2)
  await central.close()
})

test('a joined agent ignores a new name, but a removed node that rejoins adopts it', async t => {
  const transport = createMemoryTransport()
  const central = new TestCentral()
  await central.listen(transport)
  t.teardown(() => central.close())
  const start = agentStarter(t, transport, [central.token('web')])
  const errors: string[] = []
  const logger = { ...silentLogger, error: (_: object, message: string) => void errors.push(message) }
  await (await start({ logger })).stop()
  t.deepEqual(errors, [])
  const misnamed = await start({ name: 'n2', logger })
  t.is(misnamed.node, 'n1')
  t.regex(errors[0] ?? '', /ignoring --name n2.*joined as n1.*konor node remove n1/)
  await misnamed.stop()
  const joined = await start({ name: 'n2', tokens: [central.token('web', 'token-of-web-2')] })
  t.is(joined.node, 'n2')
})
