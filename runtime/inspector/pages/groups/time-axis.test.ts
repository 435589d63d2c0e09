import test from 'ava'
import * as fc from 'fast-check'
import { timeAxis } from './time-axis.ts'

test('positions are monotonic in time and stay within the axis', async t => {
  const moment = fc.integer({ min: 0, max: 1e9 })
  await t.notThrowsAsync(
    fc.assert(
      fc.property(fc.array(moment, { minLength: 1 }), moment, moment, (pinned, one, other) => {
        const axis = timeAxis(pinned)
        const [early, late] = [axis.place(Math.min(one, other)), axis.place(Math.max(one, other))]
        return early >= 0 && early <= late && late <= 1
      }),
    ),
  )
})

test('half a second is still visible next to twelve hours', t => {
  t.true(timeAxis([0, 500, 12 * 3_600_000]).place(500) > 0.05)
})
