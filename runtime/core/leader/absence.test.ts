import test from 'ava'
import type { GroupContext } from '../../../actors/group/context.ts'
import { groupAddress, subscriptionAddress } from '../../../actors/vocabulary/addresses.ts'
import { contextOf } from '../kernel/actor-record.ts'
import { declare, SYSTEM, TestEngine } from './engine.test.kit.ts'
import { PolicyStory } from './policies.test.kit.ts'

const ALL = ['n1', 'n2', 'n3', 'n4', 'n5', 'n6', 'n7'] as const
const [, , ...GONE] = ALL

/** A group of seven nodes that all applied its first revision; five of them are gone. */
async function deserted(policy: string): Promise<TestEngine> {
  const engine = await TestEngine.start()
  await engine.apply(declare('one', policy))
  await engine.join('web', ...ALL)
  await engine.applied('web', 1, ...ALL)
  await engine.liveness('left', ...GONE)
  return engine
}

function absent(engine: TestEngine, ...nodes: readonly string[]): Promise<unknown> {
  return engine.submit(SYSTEM, 'absence', { absent: nodes.map(node => ({ group: 'web', node })) })
}

function countsOf(engine: TestEngine): Pick<GroupContext, 'nodes' | 'offline'> {
  const { nodes, offline } = contextOf(engine.record(groupAddress('web')))
  return { nodes, offline }
}

for (const policy of ['eventual', 'strong'])
  test(`${policy}: what is left of a group commits without those that are gone, also a rollout under way`, async t => {
    const engine = await deserted(policy)
    const job = await engine.apply(declare('two', policy))
    if (policy === 'strong') await engine.staged('web', 2, 'n1', 'n2')
    else await engine.applied('web', 2, 'n1', 'n2')
    t.is(engine.group('web').committed?.revision, 1)
    await absent(engine, ...GONE)
    t.deepEqual(countsOf(engine), { nodes: 2, offline: 0 })
    t.is(engine.group('web').committed?.revision, 2)
    await engine.applied('web', 2, 'n1', 'n2')
    t.is(engine.job(job).state, 'succeeded')
    await engine.stop()
  })

test('a node that returns is counted again, once, and follows what is committed', async t => {
  const engine = await deserted('eventual')
  await absent(engine, ...GONE)
  await absent(engine, ...GONE)
  await engine.liveness('alive', 'n3')
  t.deepEqual(countsOf(engine), { nodes: 3, offline: 0 })
  t.deepEqual(engine.stateOf(subscriptionAddress('web', 'n3')), { following: 'waiting' })
  await engine.applied('web', 1, 'n3')
  t.deepEqual(engine.stateOf(subscriptionAddress('web', 'n3')), { following: 'applied' })
  await engine.submit({ principal: 'key/admin', scopes: ['admin'] }, 'remove-node', { node: 'n4' })
  t.deepEqual(countsOf(engine), { nodes: 3, offline: 0 })
  await engine.stop()
})

test('a node that came back before the record is not absent', async t => {
  const engine = await deserted('eventual')
  await engine.liveness('alive', 'n3')
  await absent(engine, 'n3', 'n4', 'nobody')
  t.deepEqual(countsOf(engine), { nodes: 6, offline: 3 })
  await engine.stop()
})

test('a node that was offered a candidate does not leave by dying of it, until that is decided', async t => {
  const engine = await TestEngine.start()
  await engine.apply(declare('one'))
  await engine.join('web', 'n1', 'n2', 'n3')
  await engine.applied('web', 1, 'n1', 'n2', 'n3')
  const job = await engine.apply(declare('deadly'))
  for (const node of ['n2', 'n3']) await engine.report(node, 'web', { revision: 2, phase: 'staging' }, 1)
  await engine.liveness('offline', 'n2', 'n3')
  await absent(engine, 'n2', 'n3')
  await engine.applied('web', 2, 'n1')
  t.deepEqual(countsOf(engine), { nodes: 3, offline: 2 })
  t.is(engine.group('web').committed?.revision, 1)
  await engine.submit({ principal: 'key/admin', scopes: ['admin'] }, 'control', {
    group: 'web',
    action: 'abort',
  })
  await absent(engine, 'n2', 'n3')
  t.deepEqual(countsOf(engine), { nodes: 1, offline: 0 })
  await engine.applied('web', 3, 'n1')
  t.is(engine.job(job).state, 'failed')
  await engine.stop()
})

test('one that said farewell with a candidate has not died of it, and another takes its turn', async t => {
  const story = await PolicyStory.begin('{ uses: gradual, with: { waves: [1, 100%], bake: 1m } }')
  const { engine } = story
  await story.publish('two')
  const [first = ''] = await story.passWave(2)
  await engine.liveness('left', first)
  await absent(engine, first)
  await engine.quiet()
  t.is(engine.group('web').nodes, 5)
  t.deepEqual(story.offered().filter(node => node !== first).length, 1)
  await engine.stop()
})
