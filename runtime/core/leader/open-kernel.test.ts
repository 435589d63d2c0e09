import test from 'ava'
import type { Journal } from '../../journal/journal.ts'
import { declare, TestCore } from './core.test.kit.ts'
import { openKernel } from './open-kernel.ts'
import { REGISTRY } from '../../modules.ts'

test('a journal that returns fewer records than its head reports is rejected as corrupt', async t => {
  const core = await TestCore.start()
  await core.apply(declare('one'))
  const { journal } = core
  const { seq } = await journal.head()
  t.is((await openKernel(REGISTRY, journal)).kernel.position.seq, seq)
  const cutShort: Journal = {
    ...journal,
    head: () => journal.head(),
    getCheckpoint: atSeq => journal.getCheckpoint(atSeq),
    read: fromSeq => journal.read(fromSeq, seq - 1),
  }
  await t.throwsAsync(openKernel(REGISTRY, cutShort), {
    code: 'KONOR_JOURNAL_CORRUPT',
    message: /no record after/,
  })
  await core.stop()
})
