import test from 'ava'
import { FlapDamper } from './flap-damper.ts'

test('the first return is told at once, and that from a second death soon after when it has lasted', t => {
  const damper = new FlapDamper(1_000)
  t.true(damper.died('m', 0))
  t.true(damper.returned('m', 100))
  t.true(damper.died('m', 200))
  t.false(damper.returned('m', 300))
  t.deepEqual([damper.due(1_299), damper.due(1_300)], [[], ['m']])
  // Nobody heard of this return, so nobody hears of its end.
  t.true(damper.died('m', 1_400))
  t.false(damper.returned('m', 1_500))
  t.false(damper.died('m', 1_600))
})
