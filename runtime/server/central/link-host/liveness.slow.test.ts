import test from 'ava'
import { declare, TestCore } from '../../../core/leader/core.test.kit.ts'
import type { Input } from '../../../core/kernel/input.ts'
import { settle, type TestAgent, TestHost } from './link-host.test.kit.ts'

/** Default detection bound: heartbeat interval, suspect timeout and offline timeout. */
const BOUND_MS = 18_000

/** Starts a host and runs it past its grace period. Agents send heartbeats while they are in `talking`. */
async function settled(...names: readonly string[]) {
  const inputs: Input[] = []
  /** Simulates a slow append. */
  const turn = { comes: Promise.resolve() }
  const world: TestHost = await TestHost.start({
    submitFact(input, rebuild) {
      if (input.route !== 'liveness') return world.core.leader.submitFact(input, rebuild)
      inputs.push(input)
      return turn.comes.then(() => world.core.leader.submitFact(input, rebuild))
    },
  })
  await world.core.apply(declare('one'))
  const talking = new Set<TestAgent>()
  for (const name of names) talking.add(await world.join(name, 'web'))
  const pass = async (ms: number): Promise<void> => {
    for (let passedMs = 0; passedMs < ms; passedMs += 1_000) {
      for (const agent of talking) agent.send({ t: 'ping', n: 1 })
      await settle()
      await world.pass(Math.min(1_000, ms - passedMs))
    }
  }
  await pass(BOUND_MS + 1_000)
  return { world, talking, pass, inputs, turn, agents: [...talking] }
}

test('agents that send heartbeats stay alive and cause no records', async t => {
  const { world, pass, inputs } = await settled('a', 'b')
  const { seq } = world.core.leader.position
  await pass(60_000)
  t.is(inputs.length, 0)
  t.is(world.core.leader.position.seq, seq)
  await world.stop()
})

test('a node that loses its link is suspect at once, offline after ten seconds, and alive after hello', async t => {
  const { world, pass, agents, talking } = await settled('a', 'b')
  const [a] = agents
  if (a !== undefined) talking.delete(a)
  a?.link?.close()
  await pass(1_000)
  t.is(world.liveness('a'), 'suspect')
  await pass(8_000)
  t.is(world.liveness('a'), 'suspect')
  await pass(3_000)
  t.is(world.liveness('a'), 'offline')
  t.is(world.core.group('web').offline, 1)
  talking.add(await world.join('a'))
  t.is(world.liveness('a'), 'alive')
  await pass(30_000)
  t.is(world.liveness('a'), 'alive')
  t.is(world.core.group('web').offline, 0)
  t.is(world.liveness('b'), 'alive')
  await world.stop()
})

test('a node that reconnects before its suspicion is recorded stays alive', async t => {
  const { world, pass, agents, talking, inputs, turn } = await settled('a', 'b')
  const [a] = agents
  if (a !== undefined) talking.delete(a)
  let release = (): void => {}
  turn.comes = new Promise<void>(resolve => (release = resolve))
  a?.link?.close()
  await pass(1_000)
  t.like(inputs.at(-1)?.body, { changes: [{ node: 'a', to: 'suspect' }] })
  talking.add(await world.join('a'))
  const { seq } = world.core.leader.position
  release()
  await settle()
  t.is(world.core.leader.position.seq, seq + 1)
  t.is(world.liveness('a'), 'alive')
  await world.stop()
})

test('a silent link is probed, becomes suspect, recovers on a message, and closes if it stays silent', async t => {
  const { world, pass, agents, talking } = await settled('a', 'b')
  const [a] = agents
  if (a === undefined) throw new Error('no agent')
  talking.delete(a)
  await pass(4_000)
  t.true(a.all('ping').length > 0)
  t.is(world.liveness('a'), 'alive')
  await pass(4_000)
  t.is(world.liveness('a'), 'suspect')
  t.true(world.host.connected('a'))
  a.send({ t: 'pong', n: 0 })
  await pass(2_000)
  t.is(world.liveness('a'), 'alive')
  await pass(20_000)
  t.is(world.liveness('a'), 'offline')
  await a.closed
  t.false(world.host.connected('a'))
  await world.stop()
})

test('a graceful leave marks the node as left without suspicion', async t => {
  const { world, pass, agents, talking, inputs } = await settled('a')
  talking.clear()
  agents[0]?.send({ t: 'leave' })
  await pass(1_000)
  t.is(world.liveness('a'), 'left')
  await pass(30_000)
  t.is(world.liveness('a'), 'left')
  t.is(inputs.length, 1)
  await world.stop()
})

test('a new host waits one detection bound before it marks missing nodes offline', async t => {
  const core = await TestCore.start()
  await core.apply(declare('one'))
  const first = await TestHost.start({ core })
  for (const name of ['a', 'b', 'c']) await first.join(name, 'web')
  for (const { link } of first.agents) link?.close()
  await first.host.stop()
  const world = await TestHost.start({ core })
  const [a, b] = [await world.dial('a'), await world.dial('b')]
  await a.welcomed()
  await b.welcomed()
  b.link?.close()
  const { seq } = core.leader.position
  const talk = async (ms: number): Promise<void> => {
    for (let passedMs = 0; passedMs < ms; passedMs += 1_000) {
      a.send({ t: 'ping', n: 1 })
      await world.pass(1_000)
    }
  }
  await talk(BOUND_MS - 1_000)
  t.is(core.leader.position.seq, seq)
  await talk(3_000)
  t.deepEqual(
    [world.liveness('a'), world.liveness('b'), world.liveness('c')],
    ['alive', 'offline', 'offline'],
  )
  await world.stop()
})

test('a stall of central marks no node as failed', async t => {
  const { world, agents, pass } = await settled('a', 'b')
  // The event loop stalls for a minute. Timers fire late, before buffered messages are read.
  const { clock } = world.core
  const late = clock.monotonicMs.bind(clock)
  const stall = { ms: 0 }
  clock.monotonicMs = () => late() + stall.ms
  stall.ms = 60_000
  await world.pass(1_000)
  t.deepEqual([world.liveness('a'), world.liveness('b')], ['alive', 'alive'])
  await pass(10_000)
  t.deepEqual([world.liveness('a'), world.liveness('b')], ['alive', 'alive'])
  t.true(agents.every(agent => agent.isOpen))
  await world.stop()
})

test('a mass failure is batched into few records within the fold limit, at most one per second', async t => {
  const names = Array.from({ length: 300 }, (_, index) => `n${index}`)
  const { world, pass, talking, agents, inputs } = await settled(...names)
  talking.clear()
  const { seq } = world.core.leader.position
  for (const agent of agents) agent.link?.close()
  await pass(20_000)
  t.true(names.every(name => world.liveness(name) === 'offline'))
  t.is(world.core.group('web').offline, 300)
  t.true(inputs.length > 2, 'offline for 300 does not fit one input')
  t.true(world.core.leader.position.seq - seq <= 6, `${world.core.leader.position.seq - seq} records`)
  await world.stop()
})
