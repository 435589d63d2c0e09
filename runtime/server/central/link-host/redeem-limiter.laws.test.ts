import test from 'ava'
import * as fc from 'fast-check'
import { isKonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { VirtualClock } from '../../../lib/ports/virtual-clock.ts'
import {
  REDEEM_FAILURE_REFILL_MS,
  REDEEM_FAILURES_PER_ADDRESS_MAX,
  REDEEMS_AT_ONCE_PER_ADDRESS_MAX,
} from './link-host-options.ts'
import { RedeemLimiter } from './redeem-limiter.ts'

const RUNS = process.env['KONOR_TEST'] === 'full' ? 3_000 : 150
/** One append completes all redemptions that wait for it. */
const APPEND_MS = 500

/** A burst of redemptions from one address. One in `wrongIn` fails. */
const burst = fc.record({
  address: fc.constantFrom('honest', 'guesser', 'both'),
  count: fc.integer({ min: 1, max: 60 }),
  wrongIn: fc.integer({ min: 1, max: 20 }),
  passMs: fc.integer({ min: 0, max: 10_000 }),
})

test('guessing is bounded, honest clients are never rejected, and no client starves', async t => {
  let refused = 0
  await fc.assert(
    fc.property(fc.array(burst, { maxLength: 25 }), async bursts => {
      const clock = new VirtualClock()
      const limiter = new RedeemLimiter(clock)
      const together = new Map<string, number>()
      const guesses = new Map<string, number>()
      let waiting = 0
      const redeem = async (address: string, isWrong: boolean): Promise<void> => {
        const count = (together.get(address) ?? 0) + 1
        together.set(address, count)
        t.true(count <= REDEEMS_AT_ONCE_PER_ADDRESS_MAX, `${count} tries of ${address} at once`)
        await new Promise<void>(resolve => void clock.startTimer(APPEND_MS, resolve))
        together.set(address, (together.get(address) ?? 0) - 1)
        if (!isWrong) return
        // The token is valid, but the journal is full.
        if (address === 'honest') throw new Error('it could not be written')
        guesses.set(address, (guesses.get(address) ?? 0) + 1)
        throw new RangeError('no such token')
      }
      const pass = async (ms: number): Promise<void> => {
        for (let passedMs = 0; passedMs < ms; passedMs += APPEND_MS) {
          clock.advanceBy(APPEND_MS)
          await new Promise(resolve => setImmediate(resolve))
        }
      }
      for (const { address, count, wrongIn, passMs } of bursts) {
        for (let index = 0; index < count; index++) {
          waiting++
          const isWrong = index % wrongIn === 0
          limiter
            .run(
              address,
              () => redeem(address, isWrong),
              thrown => thrown instanceof RangeError,
            )
            .catch((error: unknown) => {
              if (!isKonorError(error, 'KONOR_LINK_ATTEMPTS')) return
              refused++
              t.not(address, 'honest', 'it is rejected although it never guessed')
            })
            .finally(() => waiting--)
        }
        await pass(passMs)
      }
      await pass(60_000)
      t.is(waiting, 0, 'a caller waits forever')
      // Concurrent attempts are admitted before the first of them is known to fail.
      const most =
        REDEEM_FAILURES_PER_ADDRESS_MAX +
        REDEEMS_AT_ONCE_PER_ADDRESS_MAX +
        clock.monotonicMs() / REDEEM_FAILURE_REFILL_MS
      for (const [address, count] of guesses) t.true(count <= most, `${address} guesses ${count} times`)
    }),
    { numRuns: RUNS, seed: 1, endOnFailure: true },
  )
  t.true(refused > 0, 'no caller was rejected, so the property was not exercised')
})
