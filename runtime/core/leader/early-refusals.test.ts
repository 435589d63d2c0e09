import test from 'ava'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { AppendRequest } from '../../journal/journal.ts'
import { MemoryJournal } from '../../journal/memory-journal.ts'
import { declare, TestEngine } from './engine.test.kit.ts'
import { prepareEntries } from './prepare-apply.ts'

/** Refuses appends while it is full. */
class FullJournal extends MemoryJournal {
  isFull = false

  override async append(request: AppendRequest) {
    if (this.isFull) throw new KonorError('KONOR_JOURNAL_FULL', 'no room')
    return super.append(request)
  }
}

/** Found by `konor simulate --seed 456`: two admins were refused for a write that never happened. */
test('nobody is refused for what another wrote before that is durable', async t => {
  const journal = new FullJournal()
  const engine = await TestEngine.start(journal)
  await engine.apply(declare('one'))
  const edit = (value: string): Promise<unknown> => {
    const change = { path: '/a', set: { greeting: value }, remove: [], ifMatch: { version: 1 } }
    const request = engine.request('entries')
    return engine.leader.submit(preparation => prepareEntries(preparation, request, change))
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
  await engine.stop()
})
