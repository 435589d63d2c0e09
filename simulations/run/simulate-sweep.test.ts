import test from 'ava'
import { Sweep } from '../commands/simulate/run-simulate.ts'
import { summaryOf } from './run-summary.ts'
import { simulate } from './simulate.ts'
import { optionsOfSeed } from './simulation-options.ts'

const isFull = process.env['KONOR_TEST'] === 'full'
/** Every day two dozen; defects that were found are pinned by regression tests. */
const SEEDS = isFull ? 1_000 : 24
/** A part of the sweep is one test: on a slow machine something is heard of it now and then. */
const SEEDS_EACH = isFull ? 20 : 12

const sweep = new Sweep()

for (let first = 1; first <= SEEDS; first += SEEDS_EACH) {
  test.serial(`seeds from ${first}: every promise is kept under faults`, async t => {
    const broken: string[] = []
    for (let seed = first; seed < first + SEEDS_EACH; seed++) {
      const result = await simulate(optionsOfSeed(seed))
      sweep.add(summaryOf(result))
      for (const { promise, what } of result.violations)
        broken.push(`seed ${seed}: promise ${promise}: ${what}`)
      if (result.commits === 0) broken.push(`seed ${seed}: nothing was committed, so nothing was shown`)
    }
    t.deepEqual(broken, [])
  })
}

// Only many seeds give each kind of fault and of deed its turn.
if (isFull)
  test.serial('a fault that never struck, or a deed that was refused each time, has shown nothing', t => {
    t.deepEqual(sweep.holes(), [])
  })
