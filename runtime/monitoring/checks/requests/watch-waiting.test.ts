import test, { type ExecutionContext } from 'ava'
import { policyRunAddress } from '../../../../actors/domain/addresses.ts'
import { contextOf, isInState } from '../../../core/kernel/actor-record.ts'
import { TestFleet } from '../../../core/leader/scenarios/lost-nodes.test.kit.ts'
import { PollPacer } from './poll-pacer.ts'
import { watchWaitingRollouts } from './watch-waiting.ts'

const slots = (count: number, failed = 0, refused = 0) =>
  Array.from({ length: count }, () => ({ total: 50, failed, refused }))

const IDLE = slots(36).map(one => ({ ...one, total: 0 }))

/** The first wave has passed. `serve` sets its newest slots, and lets 20 seconds pass. */
async function waiting(t: ExecutionContext, options: object = { promote: 'manual' }, custom?: object) {
  const fleet = await TestFleet.start(
    custom ?? {
      uses: 'guarded',
      with: { waves: [1, '100%'], bake: '1m', ...options },
    },
  )
  const { core } = fleet
  const count = { total: 50, failed: 0 }
  core.checkFields = {
    requests: { latest: { changed: count, unchanged: count }, finding: '', isUnjudged: false },
  }
  await fleet.load(await fleet.write())
  await fleet.bake()
  let recent = slots(36)
  const ask = async () => {
    const node = { candidateMs: 600_000, processes: [{ process: 'app', recent, baseline: slots(36) }] }
    return { answers: [[node], [node], [node]], routes: [] }
  }
  const pacer = new PollPacer(core.clock)
  const stop = watchWaitingRollouts({ ...core, requests: { ask, pacer }, logger: { warn: t.fail } } as never)
  t.teardown(() => (stop(), core.stop()))
  const serve = async (newest: typeof recent): Promise<number> => {
    const { seq } = core.leader.position
    recent = [...newest, ...slots(36 - newest.length)]
    for (let poll = 0; poll < 4; poll++) await fleet.wait(5_000)
    return core.leader.position.seq - seq
  }
  return { fleet, core, serve, pacer }
}

test('only a changed verdict is journaled, and a suspicion refuses a promotion', async t => {
  const { fleet, serve } = await waiting(t)
  t.deepEqual([await serve([]), await serve(slots(2, 10))], [0, 1])
  await t.throwsAsync(fleet.control('promote'), { message: /requests may be worse/ })
  t.is(await serve([]), 1)
  await t.notThrowsAsync(fleet.control('promote'))
})

test('a suspicion from before a pause ends when the requests recover', async t => {
  const { fleet, core, serve } = await waiting(t)
  const judgement = () => contextOf(core.record(policyRunAddress('fleet', 2))).requests?.judgement
  const latest = { changed: { total: 50, failed: 50 }, unchanged: { total: 50, failed: 0 } }
  core.verdict = 'inconclusive'
  core.checkFields = { requests: { latest, finding: '', isUnjudged: false, judgement: 'suspect' } }
  await fleet.control('promote')
  await fleet.load(...fleet.offered)
  await fleet.control('pause')
  t.is(judgement(), 'suspect')
  await serve([])
  t.is(judgement(), 'passed')
})

test('lasting failures roll a waiting rollout back, unless a user has paused it', async t => {
  for (const isPaused of [false, true]) {
    const { fleet, core, serve } = await waiting(t)
    if (isPaused) await fleet.control('pause')
    await serve(slots(6, 10))
    t.is(core.group('fleet').attempt?.outcome, isPaused ? 'pending' : 'rolled-back')
  }
})

test('a poll that waits for other groups is not repeated, and respects a later pause', async t => {
  const { fleet, serve, pacer } = await waiting(t)
  await pacer.run('others', 20_000, async () => {})
  const run = pacer.run.bind(pacer)
  let polls = 0
  pacer.run = (...args) => (polls++, run(...args))
  await serve(slots(6, 10))
  t.is(polls, 1)
  await fleet.control('pause')
  t.is((await serve(slots(6, 10))) + (await serve(slots(6, 10))), 1)
  t.is(fleet.outcome, 'pending')
})

test('a window that opens during a suspicion starts no wave', async t => {
  const freezes = [{ from: '2025-01-01T00:00', to: '2025-01-01T00:10', zone: 'UTC' }]
  const { fleet, core, serve } = await waiting(t, { freezes })
  await serve(slots(2, 10))
  core.verdict = 'inconclusive'
  await fleet.wait(600_000)
  t.true(isInState(core.record(policyRunAddress('fleet', 2)), 'confirming'))
})

test('refusals that stop nothing raise an alert', async t => {
  const { fleet, serve } = await waiting(t)
  await serve(slots(6, 0, 50))
  t.regex(fleet.alerts, /refuses requests: app refused 100% of 300 .* konor job undo/)
})

test('an ejection that follows a suspicion outlasts the counts of the agents', async t => {
  const { fleet, serve } = await waiting(t)
  await serve(slots(1, 2))
  t.is(await serve([...IDLE.slice(0, 2), ...slots(1, 50)]), 1)
  await serve(IDLE)
  await t.throwsAsync(fleet.control('promote'), { message: /requests may be worse/ })
})

/** The second wave gets no verdict until its timeout. */
async function pausedAsUnclear(t: ExecutionContext) {
  const { fleet, core, serve } = await waiting(t, { progressTimeout: '2m' })
  core.verdict = 'unknown'
  await serve(IDLE)
  await fleet.bake()
  await fleet.wait(180_000)
  const isPaused = (): boolean => isInState(core.record(policyRunAddress('fleet', 2)), 'paused')
  t.true(isPaused())
  return { fleet, core, serve, isPaused }
}

test('a wave whose requests stopped stays paused until they return, and then commits', async t => {
  const { fleet, core, serve, isPaused } = await pausedAsUnclear(t)
  await serve(IDLE)
  t.deepEqual([await serve(IDLE), isPaused()], [0, true])
  core.verdict = 'passed'
  await serve([...slots(2), ...IDLE.slice(2)])
  t.false(isPaused())
  t.is(await fleet.finish(), 'committed')
})

test('a paused wave whose requests return and fail rolls back', async t => {
  const { core, serve } = await pausedAsUnclear(t)
  await serve([...slots(6, 10), ...IDLE.slice(6)])
  t.is(core.group('fleet').attempt?.outcome, 'rolled-back')
})

test('requests that pass end no pause of a user, even one that followed their own', async t => {
  const { fleet, serve, isPaused } = await pausedAsUnclear(t)
  await fleet.control('pause')
  await serve([])
  t.deepEqual([await serve([]), isPaused()], [0, true])
})

test('a custom policy that pauses on failed requests is not rolled back', async t => {
  const pause = { type: 'pause', params: { reason: 'ask the owner' } }
  const ABORT = { target: 'undone', actions: { type: 'rollback', params: { reason: 'aborted' } } }
  const states = {
    judging: {
      entry: [{ type: 'offer', params: { to: 1 } }, 'activate', 'check-requests'],
      always: { guard: 'no-nodes', target: 'settled', actions: 'commit' },
      on: { ABORT, CHECKED: { target: 'held', actions: ['observe', pause] } },
    },
    held: { on: { ABORT } },
    settled: { type: 'final', entry: 'finish' },
    undone: { type: 'final' },
  }
  const { fleet, serve } = await waiting(t, {}, { machine: { initial: 'judging', states } })
  t.is(await serve(slots(6, 10)), 1)
  t.is(fleet.outcome, 'pending')
})
