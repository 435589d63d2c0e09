import test from 'ava'
import * as fc from 'fast-check'
import { ReplayWindow } from './session-table.ts'
import { REPLAY_WINDOW_PACKETS } from './wire-limits.ts'

/** The everyday suite runs a tenth of the inputs, and the full suite all of them. */
const SCALE = process.env['KONOR_TEST'] === 'full' ? 10 : 1

test('the replay window accepts the same counters as a reference set', async t => {
  await t.notThrowsAsync(
    fc.assert(
      fc.property(
        fc.nat(5_000),
        fc.array(fc.oneof(fc.integer({ min: -1_100, max: 1_100 }), fc.integer({ min: -5, max: 5 })), {
          maxLength: 200,
        }),
        (floor, leaps) => {
          const window = new ReplayWindow(floor)
          const taken = new Set<number>()
          let newest = floor
          for (const leap of leaps) {
            const counter = Math.max(0, newest + leap)
            const fresh = counter > floor && counter > newest - REPLAY_WINDOW_PACKETS && !taken.has(counter)
            if (window.admits(counter) !== fresh || window.take(counter) !== fresh) return false
            if (fresh) taken.add(counter)
            newest = Math.max(newest, fresh ? counter : newest)
            if (window.newest !== newest) return false
          }
          return true
        },
      ),
      { numRuns: 50 * SCALE },
    ),
  )
})
