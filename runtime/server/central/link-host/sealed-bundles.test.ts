import test from 'ava'
import { manifests } from '../../../../simulations/kit/central.test.kit.ts'
import { mapInBlob } from '../../../core/manifest/canonical-entries.ts'
import { isSealed, parseSealed } from '../../../lib/sealing/sealed-value.ts'
import { openValue } from '../../../lib/sealing/value-key.ts'
import { type TestAgent, TestHost } from './link-host.test.kit.ts'

const DECLARED = manifests(
  'ConfigSet /shop { entries: { limit: 1 } }',
  'ConfigSet /bank { entries: { limit: 1 } }',
  'Group shop { sets: [/shop], policy: eventual }',
  'Group bank { sets: [/bank], policy: eventual }',
)
const SEALED = manifests(
  'Schema /schemas/all { schema: { properties: { password: { x-confman-encrypted: true } } } }',
  'Namespace /shop { schema: /schemas/all }',
  'Namespace /bank { schema: /schemas/all }',
  'ConfigSet /shop { entries: { password: of the shop } }',
  'ConfigSet /bank { entries: { password: of the bank } }',
)

async function joined(t: { teardown(end: () => Promise<void>): void }) {
  const world = await TestHost.start()
  t.teardown(() => world.stop())
  await world.core.apply(DECLARED)
  const agent = await world.dial('n1')
  agent.redeem(await world.token('shop'))
  await agent.next('redeemed')
  // Once namespaces exist, the test leader has no caller that may create tokens.
  await world.core.apply(SEALED)
  await world.core.quiet()
  return { world, agent }
}

async function fetchShop(agent: TestAgent): Promise<void> {
  const { desire } = await agent.next('desire')
  agent.send({
    t: 'fetch',
    digest: (desire.candidate ?? desire.committed)?.digest ?? ('' as never),
    offset: 0,
  })
}

test('an agent receives value keys only for its own groups', async t => {
  const { world, agent } = await joined(t)
  agent.hello()
  await agent.next('welcome')
  await fetchShop(agent)
  const { password = null } = mapInBlob((await agent.next('chunk')).bytes)
  if (!isSealed(password)) return t.fail('it came in plain')
  const { keyId } = parseSealed(password)
  const others = world.core.leader.seals.keysOf('/bank').map(({ id }) => id)
  const ask = async (group: string) => {
    agent.send({ t: 'ask-value-keys', group, ids: [keyId, ...others] })
    return (await agent.next('value-keys')).keys
  }
  const [key, more] = await ask('shop')
  t.is(key && openValue(key, 'password', password), 'of the shop')
  t.is(more, undefined)
  t.deepEqual(await ask('bank'), [])
})
