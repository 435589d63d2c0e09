import test from 'ava'
import * as fc from 'fast-check'
import { compareWithControl, PAIRS_MAX, PAIRS_MIN } from './compare-with-control.ts'
import { type Stretch, STRETCH_MS } from './measured-store.ts'

/** One measurement in each stretch. */
function series(values: readonly number[]): Stretch[] {
  return values.map((sum, index) => ({ atMs: index * STRETCH_MS, count: 1, sum }))
}

/** Noise between -1 and 1 that is the same at every run. */
function noise(seed: number): () => number {
  let state = seed
  return () => {
    state = (state * 48_271) % 2_147_483_647
    return (state / 2_147_483_647) * 2 - 1
  }
}

test('what is clearly worse is worse, what is alike is not, and what cannot be told is unclear', t => {
  const next = noise(7)
  const around = (mean: number, spread: number) =>
    series(Array.from({ length: 40 }, () => mean + next() * spread))
  const control = around(100, 5)
  t.is(compareWithControl({ candidate: around(130, 5), control }, 0.1).outcome, 'worse')
  t.is(compareWithControl({ candidate: around(100, 5), control }, 0.1).outcome, 'no-worse')
  t.is(compareWithControl({ candidate: around(80, 5), control }, 0.1).outcome, 'no-worse')
  t.is(compareWithControl({ candidate: around(110, 60), control }, 0.1).outcome, 'unclear')
})

test('load that rises and falls for everybody hides nothing', t => {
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

test('few stretches say nothing, however far apart the sides are', t => {
  const sides = (length: number) => ({
    candidate: series(Array.from({ length }, () => 1_000)),
    control: series(Array.from({ length }, () => 1)),
  })
  t.like(compareWithControl(sides(PAIRS_MIN - 1), 0), { outcome: 'too-few', pairs: PAIRS_MIN - 1 })
  t.like(compareWithControl(sides(PAIRS_MIN), 0), { outcome: 'worse', candidate: 1_000, control: 1 })
  t.is(compareWithControl({ candidate: [], control: [] }, 0).outcome, 'too-few')
})

test('a candidate that is as bad as its control is rarely called worse', t => {
  let worse = 0
  for (let seed = 1; seed <= 500; seed++) {
    const next = noise(seed * 7_919)
    const side = Array.from({ length: 2 }, () => series(Array.from({ length: 90 }, () => 100 + next() * 40)))
    // Looked at each minute for a quarter of an hour, and over at the first `worse`.
    const looks = Array.from({ length: 15 }, (_, look) => side.map(all => all.slice(0, (look + 1) * 6)))
    const isWorse = ([candidate = [], control = []]: Stretch[][]) =>
      compareWithControl({ candidate, control }, 0).outcome === 'worse'
    if (looks.some(isWorse)) worse++
  }
  // About one in twenty where nothing is allowed; with any share allowed it is far less.
  t.true(worse < 40, `${worse} of 500`)
})

test('a worse candidate never looks better, and there are never more pairs than are understood', t => {
  const values = fc.array(fc.double({ min: 0, max: 1_000, noNaN: true }), { minLength: 0, maxLength: 90 })
  fc.assert(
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
