import test from 'ava'
import * as fc from 'fast-check'
import type { Input } from '../../../core/kernel/input.ts'
import { declare } from '../../../core/leader/core.test.kit.ts'
import { VirtualClock } from '../../../lib/ports/virtual-clock.ts'
import { RECONNECT_BURST_MAX, RECONNECT_RECORD_INTERVAL_MS } from './link-host-options.ts'
import { reportOf, settle, TestHost } from './link-host.test.kit.ts'
import { ReconnectBatcher } from './reconnect-batcher.ts'

test('every input is submitted once, in the order of its link, within one interval', t => {
  const arrivals = fc.array(fc.tuple(fc.nat(39), fc.nat(120)), { maxLength: 300, size: 'max' })
  fc.assert(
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
    agent.hello()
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
