import test, { type ExecutionContext } from 'ava'
import { digestOfBytes } from '../../../../actors/domain/canonical/digest.ts'
import { encodeCanonical } from '../../../../actors/domain/canonical/encode-canonical.ts'
import { manifests } from '../../../../simulations/kit/central.test.kit.ts'
import { ReceivedDeltas } from '../../../network/links/bundle-delta.ts'
import { DeltaCache } from './delta-cache.ts'
import { settle, type TestAgent, TestHost } from './link-host.test.kit.ts'

const BALLAST = 'x'.repeat(10_000)

function declared(n: number): string {
  return manifests(
    `ConfigSet /a { entries: { ballast: ${BALLAST}, n: ${n} } }`,
    'Group web { sets: [/a], policy: eventual }',
  )
}

async function started(t: ExecutionContext) {
  const world = await TestHost.start()
  t.teardown(() => world.stop())
  await world.core.apply(declared(1))
  await world.core.quiet()
  async function join(name: string): Promise<TestAgent> {
    const agent = await world.dial(name)
    agent.redeem(await world.token('web'))
    await agent.next('redeemed')
    agent.hello()
    await agent.next('desire')
    return agent
  }
  return { world, join }
}

const deltasOf = (agent: TestAgent) => agent.all('desire').flatMap(({ deltas = [] }) => deltas)

test('a change and its rollback each reach an agent as one delta from a bundle named on its link', async t => {
  const { world, join } = await started(t)
  const agent = await join('a')
  const first = agent.desire('web')?.committed?.digest
  await agent.report('web', { revision: 1, phase: 'applied' }, 1)
  await world.core.apply(declared(2))
  await settle()
  await agent.report('web', { revision: 2, phase: 'applied' }, 2)
  await settle()
  const second = agent.desire('web')?.committed?.digest
  const late = await join('late')
  t.deepEqual(deltasOf(late), [], 'a new node learns nothing about an earlier bundle')
  await world.core.rollback('web')
  await settle()
  const deltas = deltasOf(agent)
  t.deepEqual(
    deltas.map(({ base, target }) => [base, target]),
    [
      [first, second],
      [second, first],
    ],
  )
  const received = new ReceivedDeltas()
  received.add(deltas)
  for (const { target } of deltas) {
    const built = await received.rebuild(target, base => world.core.leader.getBlob(base))
    t.is(built && digestOfBytes(built), target)
  }
})

test('each delta is computed once, and the base of a candidate is the committed bundle', t => {
  const bundles = [1, 2, 3].map(n => encodeCanonical({ ballast: BALLAST, n }))
  const digests = bundles.map(digestOfBytes)
  let reads = 0
  const cache = new DeltaCache(digest => (reads++, bundles[digests.indexOf(digest)]))
  const limits = { activate: true, prepareTimeoutMs: 1, applyTimeoutMs: 1 }
  const at = (index?: number) => {
    const digest = digests[index ?? -1]
    return digest === undefined ? null : { revision: 1, digest, sizeBytes: 1, ...limits }
  }
  const share = ([committed, candidate]: number[]) => ({
    committed: at(committed),
    candidate: at(candidate),
    removed: false,
  })
  const pairs = (sent: number[], next: number[]) =>
    cache
      .between(share(sent), share(next))
      .map(({ base, target }) => `${digests.indexOf(base)}>${digests.indexOf(target)}`)
  t.deepEqual(pairs([0], [1, 2]), ['0>1', '1>2'])
  t.deepEqual(pairs([0], [0, 1]), ['0>1'])
  t.deepEqual(pairs([], [1, 2]), ['1>2'])
  t.is(reads, 4)
  t.deepEqual(pairs([0, 1], [0, 2]), ['0>2'])
  t.deepEqual(pairs([0, 1], [1]), [])
  t.deepEqual(pairs([0, 1], [0]), [])
})
