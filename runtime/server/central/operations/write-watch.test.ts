import test from 'ava'
import { KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import { TestEngine } from '../../../core/leader/engine.test.kit.ts'
import { createMetrics } from '../../api/metrics/create-metrics.ts'
import { VirtualClock } from '../../../lib/ports/virtual-clock.ts'
import { WriteWatch } from './write-watch.ts'

test('while writes fail one is tried that the journal takes, and nobody is said to be denied', async t => {
  const engine = await TestEngine.start()
  const outcomes: unknown[] = []
  engine.leader.onFolded(({ outputs }) => outcomes.push(...outputs.map(({ data }) => data['outcome'])))
  const watch = new WriteWatch(engine.clock, createMetrics('test'))
  watch.follow(engine.leader)
  const { seq } = engine.leader.position
  watch.refused(new KonorError('KONOR_JOURNAL_IO', 'no room'))
  engine.clock.advanceBy(5_000)
  await engine.quiet()
  t.is(engine.leader.position.seq, seq + 1)
  t.deepEqual(outcomes, [])
  watch.stop()
  await engine.stop()
})

test('metrics say when nothing can be written', async t => {
  const metrics = createMetrics('test')
  let isLost = false
  const watch = new WriteWatch(new VirtualClock(), metrics, () => isLost)
  const said = async () => /^konor_journal_writable (\d)$/m.exec(await metrics.text())?.[1]
  t.is(await said(), '1')
  watch.refused(new KonorError('KONOR_JOURNAL_FULL', 'no room'))
  t.is(await said(), '0')
  watch.appended({ durationMs: 1, bytes: 1, inputs: [1] })
  t.is(await said(), '1')
  isLost = true
  t.is(await said(), '0')
  watch.stop()
})
