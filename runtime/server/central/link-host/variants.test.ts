import test, { type ExecutionContext } from 'ava'
import { bundleFor } from '../../../../actors/domain/layering.ts'
import { manifests } from '../../../../simulations/kit/central.test.kit.ts'
import { groupNamed } from '../../../core/leader/state-queries.ts'
import { verifyCommitted } from '../../../network/links/committed-proof.ts'
import { keyPairOf, TestHost } from './link-host.test.kit.ts'

const DECLARED = manifests(
  'ConfigSet /shop/base { entries: { limit: 1 } }',
  'ConfigSet /shop/eu { entries: { limit: 2 } }',
  'Group shop { sets: [/shop/base], policy: eventual, overrides: [{ where: { tier: a }, set: /shop/eu }] }',
)

/** Connects an agent that reports the label `tier=a` itself, but has no token labels. */
async function connected(t: ExecutionContext) {
  const world = await TestHost.start()
  t.teardown(() => world.stop())
  await world.core.apply(DECLARED)
  await world.core.quiet()
  const agent = await world.dial('n1')
  agent.redeem(await world.token('shop'))
  await agent.next('redeemed')
  agent.hello()
  const message = await agent.next('desire')
  const committed = groupNamed(world.core.leader.view, 'shop')?.committed
  if (!committed) throw new Error('the group has not committed')
  const other = bundleFor(committed, { labels: { tier: 'a' } })
  return { world, agent, message, own: { revision: 1, ...bundleFor(committed) }, other }
}

test('the signature of a variant does not pass as that of a whole revision', async t => {
  const { message, own } = await connected(t)
  const { desire, proof = new Uint8Array() } = message
  const statement = { cluster: 'c1', group: 'shop', timeline: desire.timeline, epoch: desire.epoch, ...own }
  const { publicKey } = keyPairOf('central')
  t.true(verifyCommitted(publicKey, { ...statement, isVariant: true }, proof))
  t.false(verifyCommitted(publicKey, statement, proof))
})

test('a node gets neither the bundle nor the value keys of another variant', async t => {
  const { world, agent, other } = await connected(t)
  agent.send({ t: 'fetch', digest: other.digest, offset: 0 })
  t.like(await agent.next('refused'), { code: 'KONOR_LINK_BLOB_REFUSED' })
  const idsOf = (path: string): string[] => world.core.leader.seals.keysOf(path).map(({ id }) => id)
  agent.send({ t: 'ask-value-keys', group: 'shop', ids: [...idsOf('/shop/eu'), ...idsOf('/shop/base')] })
  const { keys } = await agent.next('value-keys')
  t.not(keys.length, 0)
  t.deepEqual(
    keys.map(({ id }) => id),
    idsOf('/shop/base'),
  )
})
