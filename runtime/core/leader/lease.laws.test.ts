import test from 'ava'
import * as fc from 'fast-check'
import type { Clock } from '../../lib/ports/clock.ts'
import { SeededRandom } from '../../lib/ports/seeded-random.ts'
import { VirtualClock } from '../../lib/ports/virtual-clock.ts'
import { LEASE_MS, ELECTION_TIMEOUT_LEASES, ElectionTimer } from './lease.ts'

const RUNS = process.env['KONOR_TEST'] === 'full' ? 20_000 : 1_000

/** Each step receives a heartbeat, lets time pass, or stalls the process beyond the tolerated lag. */
const step = fc.record({
  do: fc.constantFrom('hear', 'hear', 'pass', 'stand'),
  leases: fc.double({ min: 0, max: 3, noNaN: true }),
})

/** The clock of a stalled process. Timers that are due during the stall fire when it ends. */
class StallingClock extends VirtualClock {
  stillUntilMs = 0

  override startTimer(delayMs: number, fire: () => void): ReturnType<Clock['startTimer']> {
    const start = super.startTimer.bind(this)
    const due = (): void => {
      const leftMs = this.stillUntilMs - this.monotonicMs()
      if (leftMs > 0) cancel = start(leftMs, due)
      else fire()
    }
    let cancel = start(delayMs, due)
    return () => cancel()
  }
}

test('a follower claims after the election timeout and never earlier, regardless of its own stalls', async t => {
  let claims = 0
  await fc.assert(
    fc.property(fc.integer(), fc.array(step, { maxLength: 30 }), (seed, steps) => {
      const clock = new StallingClock()
      let silentSinceMs = 0
      let [stalls, wokeAtMs] = [0, -Infinity]
      let isOver = false
      const onSilent = (): void => {
        const leases = (clock.monotonicMs() - silentSinceMs) / LEASE_MS
        if (leases < ELECTION_TIMEOUT_LEASES) throw new Error(`it claims after ${leases} leases`)
        if (clock.monotonicMs() - wokeAtMs < LEASE_MS - 1) throw new Error('it claims just after a stall')
        isOver = true
        claims++
      }
      const silence = new ElectionTimer({
        clock,
        random: new SeededRandom(seed),
        leaseMs: LEASE_MS,
        onSilent,
      })
      for (const { do: what, leases } of steps) {
        if (isOver) return
        if (what === 'stand') {
          const stillMs = (1.1 + leases) * LEASE_MS
          clock.stillUntilMs = clock.monotonicMs() + stillMs
          if (++stalls <= 3) wokeAtMs = clock.stillUntilMs
          clock.advanceBy(stillMs)
          continue
        }
        clock.advanceBy(leases * LEASE_MS)
        if (isOver || what === 'pass') continue
        silence.reset()
        stalls = 0
        silentSinceMs = clock.monotonicMs()
      }
      clock.advanceBy((ELECTION_TIMEOUT_LEASES + 1) * LEASE_MS)
      if (!isOver) throw new Error('there is no leader, and it does not claim the lease')
    }),
    { numRuns: RUNS, seed: 1 },
  )
  t.is(claims, RUNS)
})

test('a follower that stalls again and again still claims', async t => {
  let claims = 0
  const duration = fc.integer({ min: 100, max: 3 * LEASE_MS })
  await fc.assert(
    fc.property(fc.integer(), duration, duration, (seed, stallMs, awakeMs) => {
      const clock = new StallingClock()
      let hasClaimed = false
      const onSilent = (): void => void (hasClaimed = true)
      const timer = new ElectionTimer({ clock, random: new SeededRandom(seed), leaseMs: LEASE_MS, onSilent })
      while (clock.monotonicMs() < 45 * LEASE_MS) {
        clock.stillUntilMs = clock.monotonicMs() + stallMs
        clock.advanceBy(stallMs + awakeMs)
      }
      timer.stop()
      claims += Number(hasClaimed)
      return hasClaimed
    }),
    { numRuns: RUNS, seed: 1 },
  )
  t.is(claims, RUNS)
})
