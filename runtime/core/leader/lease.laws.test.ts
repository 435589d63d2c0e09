import test from 'ava'
import fc from 'fast-check'
import type { Clock } from '../../lib/ports/clock.ts'
import { SeededRandom } from '../../lib/ports/seeded-random.ts'
import { VirtualClock } from '../../lib/ports/virtual-clock.ts'
import { LEASE_MS, SILENT_LEASES, Silence } from './lease.ts'

const RUNS = process.env['KONOR_TEST'] === 'full' ? 20_000 : 1_000

/** A leader is heard after some time, or the program stands still for longer than anybody tolerates. */
const step = fc.record({
  do: fc.constantFrom('hear', 'hear', 'pass', 'stand'),
  leases: fc.double({ min: 0, max: 3, noNaN: true }),
})

/** The clock of a program that stands still until then: what is due meanwhile fires when it goes on. */
class HaltingClock extends VirtualClock {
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

test('a follower claims when nobody has led for long, and not before, however long it stood still itself', t => {
  let claims = 0
  fc.assert(
    fc.property(fc.integer(), fc.array(step, { maxLength: 30 }), (seed, steps) => {
      const clock = new HaltingClock()
      let silentSinceMs = 0
      let isOver = false
      const onSilent = (): void => {
        const leases = (clock.monotonicMs() - silentSinceMs) / LEASE_MS
        if (leases < SILENT_LEASES) throw new Error(`it claims after ${leases} leases`)
        isOver = true
        claims++
      }
      const silence = new Silence({ clock, random: new SeededRandom(seed), leaseMs: LEASE_MS, onSilent })
      for (const { do: what, leases } of steps) {
        if (isOver) return
        if (what === 'stand') {
          const stillMs = (1.1 + leases) * LEASE_MS
          clock.stillUntilMs = clock.monotonicMs() + stillMs
          // What was due is late by then, and it has to listen anew.
          silentSinceMs = clock.stillUntilMs
          clock.advanceBy(stillMs)
          continue
        }
        clock.advanceBy(leases * LEASE_MS)
        if (isOver || what === 'pass') continue
        silence.heard()
        silentSinceMs = clock.monotonicMs()
      }
      clock.advanceBy((SILENT_LEASES + 1) * LEASE_MS)
      if (!isOver) throw new Error('nobody leads, and it does not claim')
    }),
    { numRuns: RUNS, seed: 1 },
  )
  t.is(claims, RUNS)
})
