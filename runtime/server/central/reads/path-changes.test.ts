import test from 'ava'
import { declare, TestCore } from '../../../core/leader/core.test.kit.ts'
import { readsOf } from '../writes/writes.test.kit.ts'
import { createReads } from './create-reads.ts'
import { versionOutcomes } from './path-changes.ts'

test("a version's outcomes name only the groups that layer its path", async t => {
  const core = await TestCore.start()
  const job = await core.apply(`${declare('one')}---${declare('one', 'eventual', '/b', 'api')}`)
  await core.quiet()
  const { groups } = createReads(readsOf(core)).job(job)
  t.is(groups.length, 2)
  t.deepEqual(
    versionOutcomes(core.leader.view, '/a', 1, groups).map(({ group }) => group),
    ['web'],
  )
  await core.stop()
})
