import test from 'ava'
import { VirtualClock } from '../../lib/ports/virtual-clock.ts'
import { RequestCounter } from './rate-limits.ts'

test('each caller has its own window, which expires by the monotonic clock', t => {
  const clock = new VirtualClock()
  const counter = new RequestCounter(clock, 2, 60_000)
  t.deepEqual(
    ['a', 'a', 'a', 'b'].map(caller => counter.count(caller)),
    [undefined, undefined, 60, undefined],
  )
  clock.advanceBy(59_500)
  t.is(counter.count('a'), 1)
  clock.advanceBy(500)
  t.is(counter.count('a'), undefined)
})
