import test from 'ava'
import { declare, TestEngine } from './engine.test.kit.ts'

const MINUTE_MS = 60_000

/** Three nodes whose programs run the first revision. */
async function settled(): Promise<TestEngine> {
  const engine = await TestEngine.start()
  await engine.apply(declare('one'))
  await engine.join('web', 'n1', 'n2', 'n3')
  await engine.applied('web', 1, 'n1', 'n2', 'n3')
  return engine
}

test('a rollout that nobody refused waits for a person when its time is up', async t => {
  const engine = await settled()
  const job = await engine.apply(declare('two'))
  await engine.applied('web', 2, 'n1')
  engine.clock.advanceBy(11 * MINUTE_MS)
  await engine.quiet()
  t.is(engine.group('web').committed?.revision, 1)
  t.is(engine.job(job).state, 'rolling.paused')
})

test('one that a node refused and that misses its quorum goes back when its time is up', async t => {
  const engine = await settled()
  const first = engine.group('web').committed
  const job = await engine.apply(declare('two'))
  await engine.applied('web', 2, 'n1')
  await engine.rejected('web', 2, 'n2')
  engine.clock.advanceBy(11 * MINUTE_MS)
  await engine.quiet()
  t.like(engine.group('web').committed, { revision: 3, digest: first?.digest })
  await engine.applied('web', 3, 'n1', 'n2', 'n3')
  await engine.quiet()
  t.is(engine.job(job).state, 'failed')
  t.regex(engine.job(job).reason ?? '', /progress-timeout/)
})
