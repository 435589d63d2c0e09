import test from 'ava'
import { KonorError } from '../../../../../actors/domain/errors/konor-error.ts'
import type { AppendRequest } from '../../../../journal/journal.ts'
import { MemoryJournal } from '../../../../journal/memory-journal.ts'
import { declare, TestCore } from '../../core.test.kit.ts'
import { prepareEntries } from '../prepare-apply.ts'

/** Rejects appends while `isFull` is set. */
class FullJournal extends MemoryJournal {
  isFull = false

  override async append(request: AppendRequest) {
    if (this.isFull) throw new KonorError('KONOR_JOURNAL_FULL', 'no room')
    return super.append(request)
  }
}

/**
 * Regression test for `konor simulate --seed 456`: two admins were rejected because of a write that was never stored.
 */
test('a request is not rejected because of another write that is not durable yet', async t => {
  const journal = new FullJournal()
  const core = await TestCore.start(journal)
  await core.apply(declare('one'))
  const edit = (value: string): Promise<unknown> => {
    const change = { path: '/a', set: { greeting: value }, remove: [], ifMatch: { version: 1 } }
    const request = core.request('entries')
    return core.leader.submit(preparation => prepareEntries(preparation, request, change))
  }
  const codesOf = async (): Promise<unknown[]> => {
    const results = await Promise.allSettled([edit('x'), edit('y')])
    return results.map(result =>
      result.status === 'fulfilled' ? 'done' : (result.reason as KonorError).code,
    )
  }
  journal.isFull = true
  t.deepEqual(await codesOf(), ['KONOR_JOURNAL_FULL', 'KONOR_JOURNAL_FULL'])
  journal.isFull = false
  t.deepEqual(await codesOf(), ['done', 'KONOR_ENGINE_VERSION_MOVED'])
  await core.stop()
})
