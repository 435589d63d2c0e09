import test from 'ava'
import type { GroupContext } from '../../../../actors/group/context.ts'
import { groupAddress, subscriptionAddress } from '../../../../actors/domain/addresses.ts'
import { contextOf } from '../../kernel/actor-record.ts'
import { declare, SYSTEM, TestCore } from '../core.test.kit.ts'
import { PolicyScenario } from './policies.test.kit.ts'

const ALL = ['n1', 'n2', 'n3', 'n4', 'n5', 'n6', 'n7'] as const
const [, , ...GONE] = ALL

/** Starts a group of seven nodes that applied its first revision. Five of them then leave. */
async function groupAfterLeaves(policy: string): Promise<TestCore> {
  const core = await TestCore.start()
  await core.apply(declare('one', policy))
  await core.join('web', ...ALL)
  await core.applied('web', 1, ...ALL)
  await core.liveness('left', ...GONE)
  return core
}

function absent(core: TestCore, ...nodes: readonly string[]): Promise<unknown> {
  return core.submit(SYSTEM, 'absence', { absent: nodes.map(node => ({ group: 'web', node })) })
}

function countsOf(core: TestCore): Pick<GroupContext, 'nodes' | 'offline'> {
  const { nodes, offline } = contextOf(core.record(groupAddress('web')))
  return { nodes, offline }
}

for (const policy of ['eventual', 'strong'])
  test(`${policy}: a running rollout commits without the absent nodes`, async t => {
    const core = await groupAfterLeaves(policy)
    const job = await core.apply(declare('two', policy))
    if (policy === 'strong') await core.staged('web', 2, 'n1', 'n2')
    else await core.applied('web', 2, 'n1', 'n2')
    t.is(core.group('web').committed?.revision, 1)
    await absent(core, ...GONE)
    t.deepEqual(countsOf(core), { nodes: 2, offline: 0 })
    t.is(core.group('web').committed?.revision, 2)
    await core.applied('web', 2, 'n1', 'n2')
    t.is(core.job(job).state, 'succeeded')
    await core.stop()
  })

test('a returning node is counted once and follows the committed revision', async t => {
  const core = await groupAfterLeaves('eventual')
  await absent(core, ...GONE)
  await absent(core, ...GONE)
  await core.liveness('alive', 'n3')
  t.deepEqual(countsOf(core), { nodes: 3, offline: 0 })
  t.deepEqual(core.stateOf(subscriptionAddress('web', 'n3')), { following: 'waiting' })
  await core.applied('web', 1, 'n3')
  t.deepEqual(core.stateOf(subscriptionAddress('web', 'n3')), { following: 'applied' })
  await core.submit({ principal: 'key/admin', scopes: ['admin'] }, 'remove-node', { node: 'n4' })
  t.deepEqual(countsOf(core), { nodes: 3, offline: 0 })
  await core.stop()
})

test('a node that reconnects before the absence record is not absent', async t => {
  const core = await groupAfterLeaves('eventual')
  await core.liveness('alive', 'n3')
  await absent(core, 'n3', 'n4', 'nobody')
  t.deepEqual(countsOf(core), { nodes: 6, offline: 3 })
  await core.stop()
})

test('a node that crashes on a candidate stays counted until the rollout is decided', async t => {
  const core = await TestCore.start()
  await core.apply(declare('one'))
  await core.join('web', 'n1', 'n2', 'n3')
  await core.applied('web', 1, 'n1', 'n2', 'n3')
  const job = await core.apply(declare('deadly'))
  for (const node of ['n2', 'n3']) await core.report(node, 'web', { revision: 2, phase: 'staging' }, 1)
  await core.liveness('offline', 'n2', 'n3')
  await absent(core, 'n2', 'n3')
  await core.applied('web', 2, 'n1')
  t.deepEqual(countsOf(core), { nodes: 3, offline: 2 })
  t.is(core.group('web').committed?.revision, 1)
  await core.submit({ principal: 'key/admin', scopes: ['admin'] }, 'control', {
    group: 'web',
    action: 'abort',
  })
  await absent(core, 'n2', 'n3')
  t.deepEqual(countsOf(core), { nodes: 1, offline: 0 })
  await core.applied('web', 3, 'n1')
  t.is(core.job(job).state, 'failed')
  await core.stop()
})

test('a cohort member that leaves gracefully is replaced by another node', async t => {
  const scenario = await PolicyScenario.start('{ uses: gradual, with: { waves: [1, 100%], bake: 1m } }')
  const { core } = scenario
  await scenario.publish('two')
  const [first = ''] = await scenario.passWave(2)
  await core.liveness('left', first)
  await absent(core, first)
  await core.quiet()
  t.is(core.group('web').nodes, 5)
  t.deepEqual(scenario.offered().filter(node => node !== first).length, 1)
  await core.stop()
})
