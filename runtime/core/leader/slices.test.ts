import test from 'ava'
import { encodeState } from '../kernel/state-codec.ts'
import { REGISTRY } from '../../modules.ts'
import { setLevel, SHARED, startFleet } from './growth.test.kit.ts'
import { openKernel } from './open-kernel.ts'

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
