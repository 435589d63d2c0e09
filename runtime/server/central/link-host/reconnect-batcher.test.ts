import test, { type ExecutionContext } from 'ava'
import * as fc from 'fast-check'
import { subscriptionAddress } from '../../../../actors/domain/addresses.ts'
import { contextOf, isInState } from '../../../core/kernel/actor-record.ts'
import { LEASE_MS } from '../../../core/leader/lease.ts'
import { silentLogger } from '../../../lib/ports/logger.ts'
import { AbsenceWatch } from './absence-watch.ts'
import { reportInput } from './inputs.ts'
import type { Input } from '../../../core/kernel/input.ts'
import { declare } from '../../../core/leader/core.test.kit.ts'
import { VirtualClock } from '../../../lib/ports/virtual-clock.ts'
import { RECONNECT_BURST_MAX, RECONNECT_RECORD_INTERVAL_MS } from './link-host-options.ts'
import { reportOf, settle, TestHost } from './link-host.test.kit.ts'
import { ReconnectBatcher } from './reconnect-batcher.ts'

test('every input is submitted once, in the order of its link, within one interval', async t => {
  const arrivals = fc.array(fc.tuple(fc.nat(39), fc.nat(120)), { maxLength: 300, size: 'max' })
  await fc.assert(
    fc.property(arrivals, sent => {
      const clock = new VirtualClock()
      const submitted: (readonly number[])[] = []
      const submitFact = ({ body }: Input) => {
        const [link = 0, index = 0, atMs = 0] = body as readonly number[]
        t.true(clock.monotonicMs() - atMs <= RECONNECT_RECORD_INTERVAL_MS)
        submitted.push([link, index])
        return Promise.resolve({ body: null, timeline: 1, seq: 1 })
      }
      const batcher = new ReconnectBatcher({ submitFact }, clock)
      const links = new Map<number, object>()
      for (const [index, [id, gapMs]] of sent.entries()) {
        clock.advanceBy(gapMs)
        const input: Input = {
          route: 'any',
          by: 'node/a',
          scopes: [],
          body: [id, index, clock.monotonicMs()],
        }
        const link = links.get(id) ?? {}
        void (links.has(id) ? batcher.report(link, input) : batcher.hello(link, input, true))
        links.set(id, link)
      }
      clock.advanceBy(RECONNECT_RECORD_INTERVAL_MS)
      const byLink = (all: readonly (readonly number[])[]) => all.toSorted(([a = 0], [b = 0]) => a - b)
      t.deepEqual(byLink(submitted), byLink(sent.map(([id], index) => [id, index])))
    }),
    { seed: 1, numRuns: 50 },
  )
})

test('agents that reconnect together share records, and a single agent does not wait', async t => {
  const world = await TestHost.start()
  t.teardown(() => world.stop())
  const { leader } = world.core
  await world.core.apply(declare('one'))
  const names = Array.from({ length: 60 }, (_, index) => `n${index}`)
  for (const name of names) await world.join(name, 'web')
  const beforeSeq = leader.position.seq
  const agents = []
  for (const name of names) {
    const agent = await world.dial(name)
    agents.push(agent)
    agent.hello(undefined, { version: '1.1.0' })
    await settle()
  }
  const welcomed = agents.filter(agent => agent.all('welcome').length > 0)
  t.deepEqual(welcomed, agents.slice(0, RECONNECT_BURST_MAX))
  await world.pass(RECONNECT_RECORD_INTERVAL_MS)
  for (const agent of agents) {
    await agent.next('welcome')
    agent.sendReport([reportOf('web', null)])
    await settle()
    t.deepEqual(agent.all('recorded'), [], 'a waiting report is not acknowledged')
  }
  await world.pass(RECONNECT_RECORD_INTERVAL_MS)
  for (const agent of agents) await agent.next('recorded')
  t.is(leader.position.seq - beforeSeq, RECONNECT_BURST_MAX + 2)
})

const APPLIED = { revision: 1, phase: 'applied' } as const

async function withReport(t: ExecutionContext) {
  const world = await TestHost.start()
  t.teardown(() => world.stop())
  await world.core.apply(declare('one'))
  const first = await world.join('n1', 'web')
  await first.report('web', APPLIED, 1)
  await world.pass(1_000)
  const subscription = () => contextOf(world.core.record(subscriptionAddress('web', 'n1')))
  return { world, first, subscription, leader: world.core.leader }
}

test('a reconnect that changes nothing needs no record, and any change does', async t => {
  const { world, leader, subscription } = await withReport(t)
  const reconnect = async (seq: number, report: object, hello = {}): Promise<number> => {
    const beforeSeq = leader.position.seq
    const agent = await world.dial('n1')
    agent.hello(undefined, hello)
    await agent.next('welcome')
    agent.sendReport([{ ...reportOf('web', APPLIED, 1), ...report }], seq)
    t.is((await agent.next('recorded')).seq, seq)
    return leader.position.seq - beforeSeq
  }
  t.is(await reconnect(10, {}), 0)
  t.is(await reconnect(20, { processes: 3 }), 1)
  t.is(subscription().processes, 3)
  t.is(await reconnect(30, { processes: 3 }, { labels: { tier: 'b' } }), 1)
})

test('agents that reconnect together unchanged are welcomed together, without a record', async t => {
  const world = await TestHost.start()
  t.teardown(() => world.stop())
  await world.core.apply(declare('one'))
  const names = Array.from({ length: 2 * RECONNECT_BURST_MAX }, (_, index) => `n${index}`)
  for (const name of names) await world.join(name, 'web')
  const beforeSeq = world.core.leader.position.seq
  const agents = []
  for (const name of names) {
    const agent = await world.dial(name)
    agents.push(agent)
    agent.hello()
    await settle()
  }
  t.is(agents.filter(agent => agent.all('welcome').length > 0).length, RECONNECT_BURST_MAX)
  await world.pass(RECONNECT_RECORD_INTERVAL_MS)
  for (const agent of agents) await agent.next('welcome')
  t.is(world.core.leader.position.seq, beforeSeq)
})

test('a node that the journal has as offline is recorded when it returns', async t => {
  const { world, subscription } = await withReport(t)
  await world.core.liveness('offline', 'n1')
  t.true(subscription().offline)
  await (await world.dial('n1')).welcomed()
  t.false(subscription().offline)
})

test("a report that repeats the state does not overtake the same node's earlier report", async t => {
  const { leader, subscription } = await withReport(t)
  const batcher = new ReconnectBatcher(leader, new VirtualClock())
  const report = (seq: number, processes: number) =>
    reportInput({ t: 'report', seq, groups: [{ ...reportOf('web', APPLIED, 1), processes }] }, 'n1')
  const [older, newer] = [{}, {}]
  await batcher.hello(newer, report(10, 1), true)
  await Promise.all([batcher.report(older, report(11, 5)), batcher.report(newer, report(12, 1))])
  t.is(subscription().processes, 1)
})

test('a leader without a recent append proves with a record that it still leads', async t => {
  const { world, leader } = await withReport(t)
  await world.pass(LEASE_MS)
  const beforeSeq = leader.position.seq
  await (await world.dial('n1')).welcomed()
  t.is(leader.position.seq, beforeSeq + 1)
})

test('a connected node is not marked absent for a leave that was recorded after its return', async t => {
  const { world } = await withReport(t)
  await world.core.liveness('left', 'n1')
  const watch = new AbsenceWatch({
    leader: world.core.leader,
    clock: world.core.clock,
    logger: silentLogger,
    linkOf: () => ({}),
  })
  watch.onLiveness('n1', 'left')
  watch.check(true)
  await settle()
  t.true(isInState(world.core.record(subscriptionAddress('web', 'n1')), 'following'))
})
