import test from 'ava'
import { ADMIN, declare, TestEngine } from '../../../core/leader/engine.test.kit.ts'
import { contextOf, isDone } from '../../../core/kernel/actor-record.ts'
import { FORGOTTEN_AFTER_MS } from './absence-watch.ts'
import { rest, type TestAgent, TestHost } from './link-host.test.kit.ts'

/** The bound of detection with the defaults. */
const BOUND_MS = 18_000
const PATIENT = declare('one').replace('policy: eventual', 'policy: eventual, absentAfter: 5m')

/** Time passes, in which one agent talks. */
async function pass(world: TestHost, ms: number): Promise<void> {
  for (let passedMs = 0; passedMs < ms; passedMs += 1_000) {
    world.agents.find(agent => agent.isOpen)?.say({ t: 'ping', n: 1 })
    await rest()
    await world.pass(1_000)
  }
}

function counted({ engine }: TestHost): readonly [nodes: number, offline: number] {
  const { nodes, offline } = engine.group('web')
  return [nodes, offline]
}

test('a group does without nodes that said farewell, and without those that are offline for longer than it waits', async t => {
  const world = await TestHost.start()
  await world.engine.apply(PATIENT)
  await world.join('a', 'web')
  const left = await world.join('b', 'web')
  const lost = await world.join('c', 'web')
  left.say({ t: 'leave' })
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

test('a new host calls nobody absent before one detection bound', async t => {
  const engine = await TestEngine.start()
  await engine.apply(declare('one'))
  const first = await TestHost.start({ engine })
  await first.join('a', 'web')
  await first.join('b', 'web')
  await first.host.stop()
  await engine.liveness('left', 'b')
  const world = await TestHost.start({ engine })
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

function nodesOf({ engine }: TestHost): readonly string[] {
  const living = engine.leader.view.list('node').filter(record => !isDone(record))
  return living.map(record => contextOf(record).name).sort()
}

test('an ephemeral node that says farewell is forgotten, and frees its name and its use of the token', async t => {
  const world = await TestHost.start()
  await world.engine.apply(PATIENT)
  await world.join('a', 'web')
  const token = await world.token('web', 1, { ephemeral: true })
  for (const key of ['first', 'second', 'third']) {
    const pod = await joinWith(world, token, 'pod', key)
    t.deepEqual(counted(world), [2, 0])
    pod.say({ t: 'leave' })
    await pass(world, 3_000)
    t.deepEqual([nodesOf(world), counted(world)], [['a'], [1, 0]])
  }
  await joinWith(world, token, 'pod')
  await world.engine.submit(ADMIN, 'remove-node', { node: 'pod' })
  await joinWith(world, token, 'other')
  t.deepEqual(nodesOf(world), ['a', 'other'])
  await world.stop()
})

test('a killed ephemeral node is forgotten after a while, but not while a change may have killed it', async t => {
  const world = await TestHost.start()
  await world.engine.apply(PATIENT)
  await world.join('a', 'web')
  const token = await world.token('web', 2, { ephemeral: true })
  const pods = [await joinWith(world, token, 'idle'), await joinWith(world, token, 'busy')]
  await world.engine.apply(declare('two', 'strong'))
  await world.engine.report(
    'busy',
    'web',
    { revision: world.engine.group('web').lastRevision, phase: 'staged' },
    null,
  )
  for (const { link } of pods) link?.close()
  await pass(world, BOUND_MS + 2_000)
  t.deepEqual(nodesOf(world), ['a', 'busy', 'idle'])
  await pass(world, FORGOTTEN_AFTER_MS)
  t.deepEqual(nodesOf(world), ['a', 'busy'])
  await world.engine.submit(ADMIN, 'control', { group: 'web', action: 'abort' })
  await pass(world, 20_000)
  t.deepEqual(nodesOf(world), ['a'])
  await world.stop()
})
