import test from 'ava'
import { ADMIN, declare, TestCore } from '../../../core/leader/core.test.kit.ts'
import { contextOf, isDone } from '../../../core/kernel/actor-record.ts'
import { FORGOTTEN_AFTER_MS } from './absence-watch.ts'
import { settle, type TestAgent, TestHost } from './link-host.test.kit.ts'

/** The failure detection bound with the default settings. */
const BOUND_MS = 18_000
const LONG_ABSENCE_MANIFEST = declare('one').replace('policy: eventual', 'policy: eventual, absentAfter: 5m')

/** Advances time while one agent sends pings. */
async function pass(world: TestHost, ms: number): Promise<void> {
  for (let passedMs = 0; passedMs < ms; passedMs += 1_000) {
    world.agents.find(agent => agent.isOpen)?.send({ t: 'ping', n: 1 })
    await settle()
    await world.pass(1_000)
  }
}

function counted({ core }: TestHost): readonly [nodes: number, offline: number] {
  const { nodes, offline } = core.group('web')
  return [nodes, offline]
}

test('a group stops counting nodes that left gracefully or stayed offline past its limit', async t => {
  const world = await TestHost.start()
  await world.core.apply(LONG_ABSENCE_MANIFEST)
  await world.join('a', 'web')
  const left = await world.join('b', 'web')
  const lost = await world.join('c', 'web')
  left.send({ t: 'leave' })
  await pass(world, 3_000)
  t.deepEqual(counted(world), [2, 0])
  lost.link?.close()
  await pass(world, BOUND_MS + 2_000)
  t.deepEqual([world.liveness('b'), world.liveness('c')], ['left', 'offline'])
  t.deepEqual(counted(world), [2, 1])
  await pass(world, 280_000)
  t.deepEqual(counted(world), [2, 1])
  await pass(world, 30_000)
  t.deepEqual(counted(world), [1, 0])
  await world.join('c')
  t.deepEqual(counted(world), [2, 0])
  await world.stop()
})

test('a new link host marks no node absent before one detection bound', async t => {
  const core = await TestCore.start()
  await core.apply(declare('one'))
  const first = await TestHost.start({ core })
  await first.join('a', 'web')
  await first.join('b', 'web')
  await first.host.stop()
  await core.liveness('left', 'b')
  const world = await TestHost.start({ core })
  const a = await world.dial('a')
  await a.welcomed()
  await pass(world, BOUND_MS - 1_000)
  t.deepEqual(counted(world), [2, 1])
  await pass(world, 3_000)
  t.deepEqual(counted(world), [1, 0])
  await world.stop()
})

async function joinWith(world: TestHost, token: string, name: string, key = name): Promise<TestAgent> {
  const agent = await world.dial(name, key)
  agent.redeem(token)
  await agent.next('redeemed')
  await agent.welcomed()
  return agent
}

function nodesOf({ core }: TestHost): readonly string[] {
  const living = core.leader.view.list('node').filter(record => !isDone(record))
  return living.map(record => contextOf(record).name).sort()
}

test('an ephemeral node that leaves is removed, and frees its name and token use', async t => {
  const world = await TestHost.start()
  await world.core.apply(LONG_ABSENCE_MANIFEST)
  await world.join('a', 'web')
  const token = await world.token('web', 1, { ephemeral: true })
  for (const key of ['first', 'second', 'third']) {
    const pod = await joinWith(world, token, 'pod', key)
    t.deepEqual(counted(world), [2, 0])
    pod.send({ t: 'leave' })
    await pass(world, 3_000)
    t.deepEqual([nodesOf(world), counted(world)], [['a'], [1, 0]])
  }
  await joinWith(world, token, 'pod')
  await world.core.submit(ADMIN, 'remove-node', { node: 'pod' })
  await joinWith(world, token, 'other')
  t.deepEqual(nodesOf(world), ['a', 'other'])
  await world.stop()
})

test('a killed ephemeral node is removed after a delay, unless a rollout may have killed it', async t => {
  const world = await TestHost.start()
  await world.core.apply(LONG_ABSENCE_MANIFEST)
  await world.join('a', 'web')
  const token = await world.token('web', 2, { ephemeral: true })
  const pods = [await joinWith(world, token, 'idle'), await joinWith(world, token, 'busy')]
  await world.core.apply(declare('two', 'strong'))
  await world.core.report(
    'busy',
    'web',
    { revision: world.core.group('web').lastRevision, phase: 'staged' },
    null,
  )
  for (const { link } of pods) link?.close()
  await pass(world, BOUND_MS + 2_000)
  t.deepEqual(nodesOf(world), ['a', 'busy', 'idle'])
  await pass(world, FORGOTTEN_AFTER_MS)
  t.deepEqual(nodesOf(world), ['a', 'busy'])
  await world.core.submit(ADMIN, 'control', { group: 'web', action: 'abort' })
  await pass(world, 20_000)
  t.deepEqual(nodesOf(world), ['a'])
  await world.stop()
})
