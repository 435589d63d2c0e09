import test from 'ava'
import { declare, TestEngine } from '../../../core/leader/engine.test.kit.ts'
import { readsOf } from '../writes/writes.test.kit.ts'
import { createReads } from './create-reads.ts'
import { versionOutcomes } from './path-changes.ts'

test('the outcomes of a version name only the groups that layer its path', async t => {
  const engine = await TestEngine.start()
  const job = await engine.apply(`${declare('one')}---${declare('one', 'eventual', '/b', 'api')}`)
  await engine.quiet()
  const { groups } = createReads(readsOf(engine)).job(job)
  t.is(groups.length, 2)
  t.deepEqual(
    versionOutcomes(engine.leader.view, '/a', 1, groups).map(({ group }) => group),
    ['web'],
  )
  await engine.stop()
})
