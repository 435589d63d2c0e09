import test from 'ava'
import { declare, TestCore } from '../core.test.kit.ts'

const MINUTE_MS = 60_000

/** Starts three nodes whose processes run the first revision. */
async function settled(): Promise<TestCore> {
  const core = await TestCore.start()
  await core.apply(declare('one'))
  await core.join('web', 'n1', 'n2', 'n3')
  await core.applied('web', 1, 'n1', 'n2', 'n3')
  return core
}

test('a rollout without rejections pauses when it times out', async t => {
  const core = await settled()
  const job = await core.apply(declare('two'))
  await core.applied('web', 2, 'n1')
  core.clock.advanceBy(11 * MINUTE_MS)
  await core.quiet()
  t.is(core.group('web').committed?.revision, 1)
  t.is(core.job(job).state, 'rolling.paused')
})

test('a rollout with a rejection and no quorum rolls back when it times out', async t => {
  const core = await settled()
  const first = core.group('web').committed
  const job = await core.apply(declare('two'))
  await core.applied('web', 2, 'n1')
  await core.rejected('web', 2, 'n2')
  core.clock.advanceBy(11 * MINUTE_MS)
  await core.quiet()
  t.like(core.group('web').committed, { revision: 3, digest: first?.digest })
  await core.applied('web', 3, 'n1', 'n2', 'n3')
  await core.quiet()
  t.is(core.job(job).state, 'failed')
  t.regex(core.job(job).reason ?? '', /progress-timeout/)
})
