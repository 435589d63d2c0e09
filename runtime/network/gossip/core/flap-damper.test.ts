import test from 'ava'
import { FlapDamper } from './flap-damper.ts'

test('announces the first recovery immediately, and delays it after a second death in quick succession', t => {
  const damper = new FlapDamper(1_000)
  t.true(damper.recordDeath('m', 0))
  t.true(damper.recordReturn('m', 100))
  t.true(damper.recordDeath('m', 200))
  t.false(damper.recordReturn('m', 300))
  t.deepEqual([damper.due(1_299), damper.due(1_300)], [[], ['m']])
  // This recovery is never announced, so neither is the next death.
  t.true(damper.recordDeath('m', 1_400))
  t.false(damper.recordReturn('m', 1_500))
  t.false(damper.recordDeath('m', 1_600))
})
