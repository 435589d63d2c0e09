import test, { type ExecutionContext } from 'ava'
import { groupAddress, nodeAddress } from '../../../../actors/domain/addresses.ts'
import { declare, TestCore } from '../../../core/leader/core.test.kit.ts'
import type { ActorFilter } from '../../../core/contract/reads.ts'
import type { EventView, PageRequest } from '../../../core/contract/views.ts'
import { throwsCode } from '../../../journal/throws-code.test.kit.ts'
import { actorDetailView } from '../../../core/replay/actor-view.ts'
import { createActorReads, listActors } from './actor-reads.ts'
import { PastStates, ReplayPool, REPLAYS_MAX, SLICE_MS } from './past-states.ts'
import { REGISTRY } from '../../../modules.ts'

async function rolled(t: ExecutionContext) {
  const core = await TestCore.start()
  t.teardown(() => core.stop())
  await core.apply(declare('a'))
  await core.join('web', 'n1', 'n2')
  await core.applied('web', 1, 'n1', 'n2')
  await core.quiet()
  const { seq } = core.leader.position
  await core.apply(declare('b'))
  await core.applied('web', 2, 'n1', 'n2')
  await core.quiet()
  const { leader, journal, clock } = core
  const reads = {
    ...createActorReads(leader, journal, new PastStates(REGISTRY, journal, clock), async ({ timeMs }) => ({
      timeMs,
      wallMs: timeMs,
    })),
    actors: (page: PageRequest, filter: ActorFilter) => listActors(leader, page, filter),
  }
  return { core, seq, reads }
}

test('pagination lists every actor once and in order, and filters by kind and state', async t => {
  const { core, reads } = await rolled(t)
  const all = [...core.kernel.state.actors()].map(({ address }) => address)
  const addresses: string[] = []
  let cursor: string | null | undefined
  do {
    const page = reads.actors(cursor === undefined ? { limit: 3 } : { limit: 3, cursor: cursor ?? '' }, {})
    addresses.push(...page.items.map(({ address }) => address))
    cursor = page.next
  } while (cursor !== null)
  t.deepEqual(addresses, all.toSorted())
  const nodes = reads.actors({ limit: 10 }, { kind: 'node' }).items
  t.deepEqual(
    nodes.map(({ address, state }) => [address, state]),
    ['n1', 'n2'].map(name => [nodeAddress(name), 'lifecycle.operating + liveness.alive']),
  )
  t.deepEqual(reads.actors({ limit: 10 }, { kind: 'group', state: 'degraded' }).items, [])
})

test('an actor is returned with its statechart, both current and at a past record', async t => {
  const { reads, seq, core } = await rolled(t)
  const address = groupAddress('web')
  const now = await reads.actor(address)
  t.like(now, { address, machine: 'group@1', state: 'steady', index: `1-${core.leader.position.seq}` })
  t.like(now.context, { committed: { revision: 2 } })
  t.like(now.chart, { initial: 'steady' })
  const then = await reads.actor(address, seq)
  t.is(then.index, `1-${seq}`)
  t.like(then.context, { committed: { revision: 1 }, candidate: null })
  t.deepEqual(await reads.actor(address, core.leader.position.seq), now)
  await throwsCode(t, 'KONOR_ENGINE_NOT_FOUND', reads.actor('group/none'))
  await throwsCode(t, 'KONOR_ENGINE_NOT_FOUND', reads.actor(address, 1))
  await throwsCode(t, 'KONOR_REPLAY_BEYOND_HEAD', reads.actor(address, core.leader.position.seq + 1))
})

test("the state replayed at a record equals the live kernel's state at that record", async t => {
  const { core, reads, seq } = await rolled(t)
  for (const record of core.kernel.state.actors()) {
    if (record.changedSeq > seq) continue
    const { index, chart, ...then } = await reads.actor(record.address, seq)
    t.is(index, `1-${seq}`)
    t.truthy(chart)
    t.deepEqual(then, actorDetailView(record))
  }
})

test("an actor's history has only its own events, newest first and without gaps", async t => {
  const { reads } = await rolled(t)
  const events: EventView[] = []
  let cursor: string | null | undefined
  do {
    const page = await reads.actorEvents(
      groupAddress('web'),
      cursor === undefined ? { limit: 2 } : { limit: 2, cursor: cursor ?? '' },
    )
    events.push(...page.items)
    cursor = page.next
  } while (cursor !== null)
  t.true(events.every(({ address }) => address === 'group/web'))
  t.is(events.filter(({ type }) => type === 'group.committed').length, 2)
  t.is(events.at(-1)?.type, 'group.declared')
})

test('replays have limited concurrency, pause between slices, and stop when aborted', async t => {
  const { core, seq } = await rolled(t)
  let nowMs = 0
  let rests = 0
  // Each read advances this clock by one millisecond, so a slice ends every few records.
  const clock = {
    monotonicMs: () => nowMs++,
    wallMs: () => 0,
    startTimer(delayMs: number, fire: () => void) {
      t.is(delayMs, SLICE_MS)
      rests++
      queueMicrotask(fire)
      return () => undefined
    },
  }
  const pool = new ReplayPool(REGISTRY, core.journal, clock)
  const running = Array.from({ length: REPLAYS_MAX }, () => pool.stateAt(seq))
  await throwsCode(t, 'KONOR_REPLAY_BUSY', pool.stateAt(seq))
  for (const replay of await Promise.all(running)) t.is(replay.position.seq, seq)
  t.true(rests > 1)
  await throwsCode(t, 'KONOR_REPLAY_STOPPED', pool.stateAt(seq, { signal: AbortSignal.abort() }))
  t.is((await pool.stateAt(1)).position.seq, 1)
})
