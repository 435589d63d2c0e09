import test from 'ava'
import { encodeState } from '../kernel/state-codec.ts'
import { REGISTRY } from '../../modules.ts'
import { setLevel, SHARED, startFleet } from './growth.test.kit.ts'
import { openKernel } from './open-kernel.ts'
import { prepareEntries, prepareEntriesSliced } from './prepare/prepare-apply.ts'
import { GROUPS_PER_SLICE } from '../planner/planning.ts'

test('a wide change is folded in slices that readers cannot see, and replays to the same state', async t => {
  const core = await startFleet(150)
  const before = encodeState(core.kernel.state)
  const seen: Uint8Array[] = []
  core.betweenSlices = () => void seen.push(encodeState(core.kernel.state))
  await setLevel(core, SHARED, 'second')
  t.true(seen.length > 0)
  t.true(seen.every(state => Buffer.compare(state, before) === 0))
  const { kernel } = await openKernel(REGISTRY, core.journal)
  t.is(Buffer.compare(encodeState(kernel.state), encodeState(core.kernel.state)), 0)
})

test('a leader that is deposed between two slices appends nothing', async t => {
  const core = await startFleet(150)
  const head = await core.journal.head()
  core.betweenSlices = () => {
    core.betweenSlices = () => {}
    // The test leader rethrows the cause.
    t.throws(() => core.leader.depose(new Error('another leader')))
  }
  await t.throwsAsync(setLevel(core, SHARED, 'second'), { code: 'KONOR_ENGINE_NO_LEADER' })
  t.deepEqual(await core.journal.head(), head)
})

test('planning pauses, and a write that arrives meanwhile does not affect the plan', async t => {
  const core = await startFleet(GROUPS_PER_SLICE)
  const request = core.request('config.set')
  const change = { path: SHARED, set: { level: 'second' }, remove: [] }
  let later: Promise<string> | undefined
  core.betweenSlices = () => void (later ??= setLevel(core, SHARED, 'third'))
  const { seq } = await core.leader.submit(function* (preparation) {
    const atOnce = prepareEntries(preparation, request, change)
    const prepared = yield* prepareEntriesSliced(preparation, request, change)
    t.not(later, undefined)
    t.is(JSON.stringify(prepared.input), JSON.stringify(atOnce.input))
    return prepared
  })
  await later
  t.true(core.leader.position.seq > seq)
})

test('a wide change succeeds if its leader is deposed between the commit and the reply', async t => {
  const core = await startFleet(500)
  const { seq } = core.leader.position
  t.plan(2)
  core.betweenSlices = () => {
    if (core.leader.position.seq === seq) return
    core.betweenSlices = () => {}
    t.throws(() => core.leader.depose(new Error('another leader')))
  }
  await t.notThrowsAsync(setLevel(core, SHARED, 'second'))
})
