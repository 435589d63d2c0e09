import test from 'ava'
import { manifests } from '../../../../simulations/kit/central.test.kit.ts'
import { TestCore } from '../../../core/leader/core.test.kit.ts'
import { silentLogger } from '../../../lib/ports/logger.ts'
import { overdueRotations } from './overdue-rotations.ts'

test('a scan of the ConfigSets waits for a mitigation, and then reaches all of them', async t => {
  const core = await TestCore.start()
  await core.apply(
    manifests(
      'Schema /schemas/app { schema: { properties: { token: { x-confman-rotation-days: 90 } } } }',
      'Namespace /app { schema: /schemas/app, approvals: 0 }',
      'ConfigSet /app/a { entries: { n: 1 } }',
      'ConfigSet /app/b { entries: { n: 1 } }',
    ),
  )
  const paths: string[] = []
  const read = async ({ path }: { path: string }) => {
    paths.push(path)
    if (paths.length === 1) core.leader.pacer.stopFor(Promise.resolve())
    return []
  }
  overdueRotations(read, core.clock, core.leader.pacer.pause, silentLogger).evaluate(core.leader.view)
  await core.quiet()
  t.deepEqual(paths, ['/app/a'])
  core.clock.advanceBy(100)
  await core.quiet()
  t.deepEqual(paths, ['/app/a', '/app/b'])
  await core.stop()
})
