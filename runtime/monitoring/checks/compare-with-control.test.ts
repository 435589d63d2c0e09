import test from 'ava'
import * as fc from 'fast-check'
import { compareWithControl, PAIRS_MAX, PAIRS_MIN } from './compare-with-control.ts'
import { type Bucket, BUCKET_MS } from './measurement-store.ts'

/** Creates one sample per bucket. */
function series(values: readonly number[]): Bucket[] {
  return values.map((sum, index) => ({ atMs: index * BUCKET_MS, count: 1, sum }))
}

/** Returns deterministic noise between -1 and 1. */
function noise(seed: number): () => number {
  let state = seed
  return () => {
    state = (state * 48_271) % 2_147_483_647
    return (state / 2_147_483_647) * 2 - 1
  }
}

test('classifies a candidate as worse, no worse or unclear', t => {
  const next = noise(7)
  const around = (mean: number, spread: number) =>
    series(Array.from({ length: 40 }, () => mean + next() * spread))
  const control = around(100, 5)
  t.is(compareWithControl({ candidate: around(130, 5), control }, 0.1).outcome, 'worse')
  t.is(compareWithControl({ candidate: around(100, 5), control }, 0.1).outcome, 'no-worse')
  t.is(compareWithControl({ candidate: around(80, 5), control }, 0.1).outcome, 'no-worse')
  t.is(compareWithControl({ candidate: around(110, 60), control }, 0.1).outcome, 'unclear')
})

test('load changes that affect both sides do not hide a regression', t => {
  const next = noise(11)
  const load = Array.from({ length: 40 }, (_, index) => 100 + 80 * Math.sin(index / 5))
  const control = series(load.map(value => value + next()))
  t.is(
    compareWithControl({ candidate: series(load.map(value => value * 1.2)), control }, 0.1).outcome,
    'worse',
  )
  t.is(
    compareWithControl({ candidate: series(load.map(value => value + next())), control }, 0.1).outcome,
    'no-worse',
  )
})

test('too few buckets yield no result, however large the difference', t => {
  const sides = (length: number) => ({
    candidate: series(Array.from({ length }, () => 1_000)),
    control: series(Array.from({ length }, () => 1)),
  })
  t.like(compareWithControl(sides(PAIRS_MIN - 1), 0), { outcome: 'too-few', pairs: PAIRS_MIN - 1 })
  t.like(compareWithControl(sides(PAIRS_MIN), 0), { outcome: 'worse', candidate: 1_000, control: 1 })
  t.is(compareWithControl({ candidate: [], control: [] }, 0).outcome, 'too-few')
})

test('a candidate equal to its control is rarely reported as worse', t => {
  let worse = 0
  for (let seed = 1; seed <= 500; seed++) {
    const next = noise(seed * 7_919)
    const side = Array.from({ length: 2 }, () => series(Array.from({ length: 90 }, () => 100 + next() * 40)))
    // Test every minute for 15 minutes, and stop at the first `worse`.
    const interimTests = Array.from({ length: 15 }, (_, minute) =>
      side.map(all => all.slice(0, (minute + 1) * 6)),
    )
    const isWorse = ([candidate = [], control = []]: Bucket[][]) =>
      compareWithControl({ candidate, control }, 0).outcome === 'worse'
    if (interimTests.some(isWorse)) worse++
  }
  // The false positive rate is about 5% with no allowed share, and much lower with one.
  t.true(worse < 40, `${worse} of 500`)
})

test('raising a worse candidate keeps it worse, and the pair count never exceeds the limit', async t => {
  const values = fc.array(fc.double({ min: 0, max: 1_000, noNaN: true }), { minLength: 0, maxLength: 90 })
  await fc.assert(
    fc.property(values, values, fc.double({ min: 0, max: 1, noNaN: true }), (ours, theirs, allowed) => {
      const control = series(theirs)
      const found = compareWithControl({ candidate: series(ours), control }, allowed)
      const raised = series(ours.map(value => value + 500))
      t.true(found.pairs <= PAIRS_MAX)
      if (found.outcome === 'worse')
        t.is(compareWithControl({ candidate: raised, control }, allowed).outcome, 'worse')
    }),
    { numRuns: 300 },
  )
})
