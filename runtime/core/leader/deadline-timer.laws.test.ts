import test from 'ava'
import * as fc from 'fast-check'
import type { Address } from '../../../actors/domain/address.ts'
import type { ActorRecord } from '../kernel/actor-record.ts'
import { VirtualClock } from '../../lib/ports/virtual-clock.ts'
import { DEADLINE_RETRY_MS, DeadlineTimer, JournalClock } from './deadline-timer.ts'

const RUNS = process.env['KONOR_TEST'] === 'full' ? 20_000 : 1_000
const HOLD_MS = 1_000

/** An actor sets, moves or cancels (`inMs` is undefined) its deadline, and writes may fail for a while. */
const step = fc.record({
  actor: fc.nat(5),
  inMs: fc.option(fc.integer({ min: 0, max: 5_000 }), { nil: undefined }),
  isFull: fc.integer({ min: 0, max: 5 }).map(draw => draw === 0),
  passMs: fc.integer({ min: 0, max: 2_000 }),
})

test('every deadline fires when due and never early, despite moves, cancellations and failed writes', async t => {
  let fired = 0
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), steps => {
      const clock = new VirtualClock()
      const time = new JournalClock(clock, 0)
      const dueMs = new Map<Address, number>()
      let isFull = false
      const timer: DeadlineTimer = new DeadlineTimer({
        clock,
        time,
        holdMs: HOLD_MS,
        limit: 3,
        onDue: due => {
          t.true(clock.monotonicMs() >= HOLD_MS, 'the deadline fires before any response')
          for (const one of due) {
            const wantedMs = dueMs.get(one.address)
            // The fold ignores deadlines that were moved or canceled meanwhile.
            if (wantedMs === undefined || wantedMs > time.nowMs()) continue
            if (isFull) timer.retryLater(one)
            else if (dueMs.delete(one.address)) fired++
          }
        },
      })
      for (const { actor, inMs, isFull: fills, passMs } of steps) {
        const address = `job/${actor}` as Address
        isFull = fills
        if (inMs === undefined) dueMs.delete(address)
        else {
          dueMs.set(address, time.nowMs() + inMs)
          timer.track({
            address,
            deadlines: { after: { dueMs: time.nowMs() + inMs } },
          } as unknown as ActorRecord)
          timer.arm()
        }
        clock.advanceBy(passMs)
        const late = [...dueMs.values()].filter(one => one < time.nowMs())
        if (!isFull && passMs > HOLD_MS + DEADLINE_RETRY_MS) t.deepEqual(late, [])
      }
      isFull = false
      clock.advanceBy(10_000)
      t.is(dueMs.size, 0, 'a deadline has passed but did not fire')
    }),
    { numRuns: RUNS, seed: 1 },
  )
  t.true(fired > RUNS)
})
