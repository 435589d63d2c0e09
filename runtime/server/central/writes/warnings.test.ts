import test from 'ava'
import { TestCore } from '../../../core/leader/core.test.kit.ts'
import { remainingPlainSecrets } from './warnings.ts'

test('the search for secrets in many small ConfigSets lets other work run', async t => {
  const core = await TestCore.start()
  const sets = Array.from({ length: 20 }, (_set, at) => ({
    path: `/team/s${at}`,
    entries: Object.fromEntries(Array.from({ length: 100 }, (_key, index) => [`limit-${index}`, index])),
  }))
  let hasOtherWorkRun = false
  setImmediate(() => (hasOtherWorkRun = true))
  t.deepEqual(await remainingPlainSecrets(core.leader, sets), [])
  t.true(hasOtherWorkRun)
  await core.stop()
})
