import test, { type ExecutionContext } from 'ava'
import { nodeAddress } from '../../../../actors/domain/addresses.ts'
import { ADMIN, declare, TestCore } from '../../../core/leader/core.test.kit.ts'
import { ALERTS } from '../../../monitoring/health/alert-kinds.ts'
import { linkFaults } from '../../../monitoring/health/link-faults.ts'
import type { LinkMembership } from '../membership/link-membership.ts'
import { createGroupReads } from '../reads/group-reads.ts'
import { nodeStatuses } from '../reads/node-statuses.ts'
import { nodeView } from '../reads/node-view.ts'
import { LINK_LOST_AFTER_MS, LINK_PROVEN_AFTER_MS } from './link-fault-watch.ts'
import { settle, type TestAgent, TestHost } from './link-host.test.kit.ts'

const GRACE_MS = 18_000
const STEP_MS = 500

/** Starts a link host whose gossip reports the nodes `a` and `b` as alive. */
async function lead(core: TestCore) {
  let report: Parameters<LinkMembership['watch']>[0] = () => {}
  const membership: LinkMembership = {
    keyStage: 0,
    invitation: () => ({ preset: 'lan', keys: [new Uint8Array(32)], seeds: [] }),
    envelopesFor: () => ({}),
    packEnvelopes() {},
    bundleKey: () => new Uint8Array(32),
    isReturning: () => false,
    onKeysChanged: () => () => {},
    watch(listener) {
      report = listener
      return () => {}
    },
  }
  const world = await TestHost.start({ core, membership })
  /** Agents that still send, but receive nothing. */
  const stalled = new Set<TestAgent>()
  const answered = new Map<TestAgent, number>()
  const reads = createGroupReads(core.leader, () => ({ timeMs: 0, wallMs: 0 }))
  return {
    world,
    stalled,
    gossip: (node: string, status: 'alive' | 'dead') => report(node, { status, epoch: 1 }),
    async pass(ms: number) {
      for (let passedMs = 0; passedMs < ms; passedMs += STEP_MS) {
        for (const agent of world.agents.filter(({ isOpen }) => isOpen)) {
          agent.send({ t: 'ping', n: 1 })
          const pings = agent.all('ping').length
          if (!stalled.has(agent) && pings !== answered.get(agent)) agent.send({ t: 'pong', n: 0 })
          answered.set(agent, pings)
        }
        await settle()
        await world.pass(STEP_MS)
      }
    },
    async reconnect(node: string) {
      const agent = await world.dial(node)
      await agent.welcomed()
      return agent
    },
    faultOf(node: string) {
      const record = core.leader.view.get(nodeAddress(node))
      return record && nodeView(core.leader.view, record, nodeStatuses(core.leader.view)).linkFault
    },
    stale: () =>
      reads
        .groupNodes('web', { limit: 10 })
        .items.filter(one => one.stale)
        .map(one => one.node),
    waitsFor: () => reads.group('web').rollout?.waitsFor ?? '',
    alerts: () =>
      linkFaults(core.clock).flatMap(one =>
        (one.evaluate(core.leader.view) ?? []).map(({ summary }) => `${one.kind}: ${summary}`),
      ),
  }
}

async function linked(t: ExecutionContext) {
  const core = await TestCore.start()
  const leading = await lead(core)
  const { world, gossip, pass } = leading
  t.teardown(() => world.stop())
  await core.apply(declare('one'))
  const [a] = [await world.join('a', 'web'), await world.join('b', 'web')]
  await core.applied('web', 1, 'a', 'b')
  for (const node of ['a', 'b']) gossip(node, 'alive')
  await pass(GRACE_MS)
  return { ...leading, core, a }
}

test('a live node without a link is stale, is named by its rollout and raises an alert', async t => {
  const { core, a, pass, stale, waitsFor, alerts, faultOf, reconnect } = await linked(t)
  a.link?.close()
  await core.apply(declare('two'))
  await core.applied('web', 2, 'b')
  await pass(LINK_LOST_AFTER_MS - 1_000)
  t.deepEqual(stale(), [], 'the node may still reconnect')
  await pass(2_000)
  t.deepEqual([stale(), faultOf('a'), alerts()], [['a'], 'lost', []])
  t.regex(waitsFor(), /on 1 of 2 required nodes: node a has no link to central \(.*konor node drain a\)$/)
  await pass(ALERTS['unlinked-nodes'].afterMs)
  t.regex(alerts().join(), /^unlinked-nodes: 1 node .*: a$/)
  await reconnect('a')
  await pass(1_000)
  t.deepEqual([stale(), faultOf('a'), alerts()], [[], undefined, []])
})

test('draining a node without a link releases its rollout', async t => {
  const { core, a, pass } = await linked(t)
  a.link?.close()
  await core.apply(declare('two'))
  await core.applied('web', 2, 'b')
  await pass(LINK_LOST_AFTER_MS + 1_000)
  t.is(core.group('web').committed?.revision, 1)
  await core.submit(ADMIN, 'drain-node', { node: 'a' })
  t.is(core.group('web').committed?.revision, 2)
})

test('a node that goes offline loses its link fault, and has time to reconnect when it returns', async t => {
  const { a, pass, gossip, faultOf } = await linked(t)
  a.link?.close()
  await pass(LINK_LOST_AFTER_MS + 1_000)
  gossip('a', 'dead')
  await pass(3_000)
  t.is(faultOf('a'), undefined)
  gossip('a', 'alive')
  await pass(LINK_LOST_AFTER_MS - 1_000)
  t.is(faultOf('a'), undefined)
  await pass(3_000)
  t.is(faultOf('a'), 'lost')
})

test('links that keep stalling name a likely MTU black hole until one works', async t => {
  const { a, pass, stalled, reconnect, faultOf, stale, alerts } = await linked(t)
  let agent = a
  const faults = []
  for (let links = 0; links < 11; links++) {
    agent.link?.close()
    agent = await reconnect('a')
    stalled.add(agent)
    await pass(8_000)
    faults.push(faultOf('a'))
  }
  t.deepEqual(faults, [undefined, undefined, ...Array.from({ length: 9 }, () => 'stalling')])
  t.deepEqual(stale(), ['a'])
  t.regex(alerts().join(), /^stalling-links: 1 node .*MTU.*: a$/)
  await reconnect('a')
  await pass(LINK_PROVEN_AFTER_MS + 2_000)
  t.deepEqual([stale(), alerts()], [[], []])
})

test('short links that deliver, as through a proxy that cuts them, are no fault', async t => {
  const { a, pass, reconnect, faultOf } = await linked(t)
  let agent = a
  for (let links = 0; links < 4; links++) {
    agent.link?.close()
    agent = await reconnect('a')
    await pass(8_000)
    t.is(faultOf('a'), undefined)
  }
})

test('a new leader keeps a recorded link fault, and records none before its grace period ends', async t => {
  const { core, world, a, pass } = await linked(t)
  a.link?.close()
  await pass(LINK_LOST_AFTER_MS + 1_000)
  await world.host.stop()
  const next = await lead(core)
  t.teardown(() => next.world.host.stop())
  for (const node of ['a', 'b']) next.gossip(node, 'alive')
  for (let passedMs = 1_000; passedMs < GRACE_MS; passedMs += 1_000) {
    await next.pass(1_000)
    t.deepEqual(next.stale(), ['a'])
  }
  await next.pass(2_000)
  t.deepEqual(next.stale(), ['a', 'b'])
})
