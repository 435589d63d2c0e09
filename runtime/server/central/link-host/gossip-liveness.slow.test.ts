import test from 'ava'
import { declare, TestCore } from '../../../core/leader/core.test.kit.ts'
import type { MemberOfNode } from '../membership/link-membership.ts'
import { settle, type TestAgent, TestHost } from './link-host.test.kit.ts'

const BOUND_MS = 18_000

/** A fake gossip layer that the test controls. */
class FakeGossip {
  keyStage = 7
  readonly returning = new Set<string>()
  #watch: (node: string, sighting: MemberOfNode | undefined) => void = () => {}
  #moved: () => void = () => {}

  invitation() {
    return {
      preset: 'lan' as const,
      keys: [new Uint8Array(32).fill(this.keyStage)],
      seeds: ['127.0.0.1:1'],
    }
  }

  envelopesFor() {
    return {}
  }

  packEnvelopes(): void {}

  bundleKey(group: string): Uint8Array {
    return new Uint8Array(32).fill(group.length)
  }

  watch(listener: (node: string, sighting: MemberOfNode | undefined) => void) {
    this.#watch = listener
    return () => {}
  }

  isReturning(node: string): boolean {
    return this.returning.has(node)
  }

  onKeysChanged(listener: () => void) {
    this.#moved = listener
    return () => {}
  }

  report(node: string, status: MemberOfNode['status'] | undefined, epoch = 1): void {
    this.#watch(node, status === undefined ? undefined : { status, epoch })
  }

  moveOn(): void {
    this.keyStage++
    this.#moved()
  }
}

async function settled(...names: readonly string[]) {
  const gossip = new FakeGossip()
  const received: object[] = []
  const sink = { received: (one: object) => void received.push(one), probed: () => {} }
  const world = await TestHost.start({ membership: gossip, sink })
  await world.core.apply(declare('one'))
  const agents: TestAgent[] = []
  for (const name of names) agents.push(await world.join(name, 'web'))
  const talking = new Set(agents)
  const pass = async (ms: number): Promise<void> => {
    for (let passedMs = 0; passedMs < ms; passedMs += 500) {
      for (const agent of talking) agent.send({ t: 'ping', n: 1 })
      await settle()
      await world.pass(Math.min(500, ms - passedMs))
    }
  }
  await pass(BOUND_MS + 1_000)
  return { world, gossip, pass, talking, agents, received }
}

test('a node that gossip reports alive is alive without a link', async t => {
  const { world, gossip, pass, talking, agents } = await settled('a')
  gossip.report('a', 'alive')
  talking.clear()
  agents[0]?.link?.close()
  await pass(60_000)
  t.is(world.liveness('a'), 'alive')
  gossip.report('a', 'suspect')
  await pass(1_000)
  t.is(world.liveness('a'), 'suspect')
  gossip.report('a', 'dead')
  await pass(1_000)
  t.is(world.liveness('a'), 'offline')
  gossip.report('a', 'alive', 2)
  await pass(1_000)
  t.is(world.liveness('a'), 'alive')
  await world.stop()
})

test('a link that responds to probes overrides gossip until it falls silent', async t => {
  const { world, gossip, pass, talking, agents } = await settled('a')
  const [a] = agents
  const pings = a?.all('ping').length ?? 0
  gossip.report('a', 'alive')
  gossip.report('a', 'suspect')
  await settle()
  t.true((a?.all('ping').length ?? 0) > pings, 'asked at once')
  await pass(3_000)
  t.is(world.liveness('a'), 'alive')
  gossip.report('a', 'dead')
  await pass(5_000)
  t.is(world.liveness('a'), 'alive')
  t.is(world.host.stats.disputed, 1)
  talking.clear()
  await pass(8_000)
  t.is(world.liveness('a'), 'offline')
  t.is(world.host.stats.disputed, 0)
  await world.stop()
})

test('a disputed node that loses its link is suspect first, and offline only if it stays disconnected', async t => {
  const { world, gossip, pass, talking, agents } = await settled('a')
  gossip.report('a', 'alive')
  gossip.report('a', 'dead')
  await pass(5_000)
  t.is(world.liveness('a'), 'alive')
  talking.clear()
  agents[0]?.link?.close()
  await pass(4_000)
  t.is(world.liveness('a'), 'suspect')
  await pass(4_000)
  t.is(world.liveness('a'), 'offline')
  await world.stop()
})

test('a node that is returning to gossip is neither disputed nor offline', async t => {
  const { world, gossip, pass, talking, agents } = await settled('a', 'b')
  for (const name of ['a', 'b']) gossip.report(name, 'alive')
  talking.clear()
  agents[1]?.link?.close()
  for (const name of ['a', 'b']) gossip.report(name, 'dead')
  await pass(1_500)
  if (agents[0] !== undefined) talking.add(agents[0])
  for (const name of ['a', 'b']) gossip.returning.add(name)
  await pass(3_000)
  t.deepEqual([world.liveness('a'), world.liveness('b')], ['alive', 'offline'])
  t.is(world.host.stats.disputed, 0)
  talking.clear()
  agents[0]?.link?.close()
  await pass(60_000)
  t.deepEqual([world.liveness('a'), world.liveness('b')], ['suspect', 'offline'])
  gossip.returning.clear()
  await pass(1_500)
  t.is(world.liveness('a'), 'offline', 'its second failure is not recorded again')
  await world.stop()
})

test("an unresponsive linked agent follows gossip's verdict long before its link times out", async t => {
  const { world, gossip, pass, talking } = await settled('a')
  gossip.report('a', 'alive')
  talking.clear()
  gossip.report('a', 'suspect')
  await pass(2_500)
  t.is(world.liveness('a'), 'suspect')
  gossip.report('a', 'dead')
  await pass(1_500)
  t.is(world.liveness('a'), 'offline')
  await world.stop()
})

test('a node that leaves through gossip or the link stays left until a later incarnation', async t => {
  const { world, gossip, pass, agents, talking } = await settled('a', 'b')
  talking.clear()
  gossip.report('a', 'alive')
  gossip.report('b', 'alive')
  agents[0]?.send({ t: 'leave' })
  agents[1]?.link?.close()
  gossip.report('b', 'left')
  await pass(1_500)
  t.deepEqual([world.liveness('a'), world.liveness('b')], ['left', 'left'])
  gossip.report('a', 'dead')
  await pass(1_500)
  t.is(world.liveness('a'), 'left')
  gossip.report('a', 'alive', 2)
  gossip.report('b', 'alive', 2)
  await pass(1_500)
  t.deepEqual([world.liveness('a'), world.liveness('b')], ['alive', 'alive'])
  await world.stop()
})

test("a new host ignores gossip's failure reports before its bound, but accepts leaves and returns", async t => {
  const core = await TestCore.start()
  await core.apply(declare('one'))
  const first = await TestHost.start({ core })
  for (const name of ['a', 'b']) await first.join(name, 'web')
  for (const { link } of first.agents) link?.close()
  await first.host.stop()
  const gossip = new FakeGossip()
  const world = await TestHost.start({ core, membership: gossip })
  gossip.report('a', 'dead')
  gossip.report('b', 'alive')
  await world.pass(BOUND_MS - 1_000)
  t.deepEqual([world.liveness('a'), world.liveness('b')], ['alive', 'alive'])
  await world.pass(3_000)
  t.deepEqual([world.liveness('a'), world.liveness('b')], ['offline', 'alive'])
  await world.stop()
})

test('an offline node stays offline when gossip suspects or forgets it', async t => {
  const { world, gossip, pass, talking, agents } = await settled('a')
  talking.clear()
  agents[0]?.link?.close()
  gossip.report('a', 'dead')
  await pass(1_500)
  t.is(world.liveness('a'), 'offline')
  const { seq } = world.core.leader.position
  gossip.report('a', 'suspect', 1)
  await pass(2_000)
  gossip.report('a', undefined)
  await pass(30_000)
  t.is(world.liveness('a'), 'offline')
  t.is(world.core.leader.position.seq, seq)
  await world.stop()
})

test('the welcome carries gossip keys, a key change is sent, and the agent reports its key stage', async t => {
  const { world, gossip, agents, received } = await settled('a')
  const [a] = agents
  t.like(a?.all('welcome')[0], {
    gossip: { preset: 'lan', seeds: ['127.0.0.1:1'], keys: [new Uint8Array(32).fill(7)] },
    bundleKeys: [{ group: 'web', key: new Uint8Array(32).fill(3) }],
  })
  gossip.moveOn()
  await settle()
  t.deepEqual(a?.all('gossip').at(-1)?.gossip.keys, [new Uint8Array(32).fill(8)])
  t.true((world.host.keyStages().get('a') ?? 0) < 8)
  a?.send({ t: 'pong', n: a.all('ping').at(-1)?.n ?? 0 })
  a?.send({ t: 'ping', n: 2, heartbeat: new Uint8Array([1, 2]) })
  await settle()
  t.is(world.host.keyStages().get('a'), 8)
  t.deepEqual(received.at(-1), { node: 'a', via: 'link', heartbeat: new Uint8Array([1, 2]) })
  await world.stop()
})

test('in a large fleet, only a node that gossip has as alive may rest, and its failure is detected as soon', async t => {
  const { world, gossip, pass, talking, agents } = await settled('dies', 'answers', 'unwatched')
  t.teardown(() => world.stop())
  const [dies, answers, unwatched] = agents as [TestAgent, TestAgent, TestAgent]
  const restOf = (agent: TestAgent) => agent.all('pong').at(-1)?.restMs
  for (const node of ['dies', 'answers']) gossip.report(node, 'alive')
  await pass(500)
  t.is(restOf(dies), undefined, 'a small fleet does not rest')
  for (let index = 3; index < 400; index++) talking.add(await world.join(`n${index}`, 'web'))
  await pass(500)
  t.deepEqual(agents.map(restOf), [6_000, 6_000, undefined])
  for (const agent of agents) talking.delete(agent)
  const probes = dies.all('ping').length
  await pass(7_500)
  t.is(dies.all('ping').length, probes)
  t.is(world.liveness(unwatched.name), 'suspect')

  for (const node of ['dies', 'answers']) gossip.report(node, 'suspect')
  await pass(500)
  t.is(world.liveness('answers'), 'alive', 'the rest does not count as silence')
  talking.add(answers)
  await pass(1_000)
  t.deepEqual([world.liveness('dies'), world.liveness('answers')], ['suspect', 'alive'])
  t.is(restOf(answers), undefined)
  gossip.report('dies', 'dead')
  await pass(1_000)
  t.is(world.liveness('dies'), 'offline')
})
