import test from 'ava'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { TestCore } from '../../../core/leader/core.test.kit.ts'
import { createMetrics } from '../../api/metrics/create-metrics.ts'
import { VirtualClock } from '../../../lib/ports/virtual-clock.ts'
import { silentLogger } from '../../../lib/ports/logger.ts'
import { WriteWatch } from './write-watch.ts'

test('while writes fail, a valid probe write is attempted and no denial is audited', async t => {
  const core = await TestCore.start()
  const outcomes: unknown[] = []
  core.leader.onFolded(({ outputs }) => outcomes.push(...outputs.map(({ data }) => data['outcome'])))
  const watch = new WriteWatch({ clock: core.clock, logger: silentLogger }, createMetrics('test'))
  watch.follow(core.leader)
  const { seq } = core.leader.position
  watch.refused(new KonorError('KONOR_JOURNAL_IO', 'no room'))
  core.clock.advanceBy(5_000)
  await core.quiet()
  t.is(core.leader.position.seq, seq + 1)
  t.deepEqual(outcomes, [])
  watch.stop()
  await core.stop()
})

test('metrics report when the journal is not writable', async t => {
  const metrics = createMetrics('test')
  let isLost = false
  const watch = new WriteWatch({ clock: new VirtualClock(), logger: silentLogger }, metrics, () => isLost)
  const writable = async () => /^konor_journal_writable (\d)$/m.exec(await metrics.text())?.[1]
  t.is(await writable(), '1')
  watch.refused(new KonorError('KONOR_JOURNAL_FULL', 'no room'))
  t.is(await writable(), '0')
  watch.appended({ durationMs: 1, bytes: 1, inputs: [1] })
  t.is(await writable(), '1')
  isLost = true
  t.is(await writable(), '0')
  watch.stop()
})
