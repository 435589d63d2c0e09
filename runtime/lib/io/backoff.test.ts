import test from 'ava'
import * as fc from 'fast-check'
import { backoffMs } from './backoff.ts'

const BACKOFF = { minMs: 100, maxMs: 5_000 }

test('the maximum delay doubles with each failure, up to the cap', t => {
  const longest = [1, 2, 3, 6, 7, 5_000].map(failures => backoffMs(BACKOFF, failures, 1))
  t.deepEqual(longest, [100, 200, 400, 3_200, 5_000, 5_000])
})

test('the delay scales linearly with the fraction, from a tenth of the maximum to the maximum', async t => {
  const failures = fc.integer({ min: 1, max: 100 })
  const fraction = fc.double({ min: 0, max: 1, maxExcluded: true, noNaN: true })
  const law = fc.property(failures, fraction, (count, drawn) => {
    const longestMs = backoffMs(BACKOFF, count, 1)
    const share = backoffMs(BACKOFF, count, drawn) / longestMs
    return Math.abs(share - (0.1 + 0.9 * drawn)) < 1e-9
  })
  await t.notThrowsAsync(fc.assert(law))
})
