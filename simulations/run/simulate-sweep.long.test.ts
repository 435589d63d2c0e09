import test from 'ava'
import { Sweep } from '../commands/simulate/run-simulate.ts'
import { summaryOf } from './run-summary.ts'
import { simulate } from './simulate.ts'
import { optionsOfSeed } from './simulation-options.ts'

const isFull = process.env['KONOR_TEST'] === 'full'
/** The mutation score depends on the first 100 seeds. Scenarios pin the bugs found earlier. */
const SEEDS = isFull ? 1_000 : 100
/** Each batch of seeds is one test, so that a slow machine still shows progress. */
const SEEDS_EACH = 10

const sweep = new Sweep()

for (let first = 1; first <= SEEDS; first += SEEDS_EACH) {
  test.serial(`seeds from ${first}: all guarantees hold under faults`, async t => {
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

// Covering every fault and operation kind takes many seeds.
if (isFull)
  test.serial('every fault kind was injected, and every operation kind was accepted at least once', t => {
    t.deepEqual(sweep.coverageGaps(), [])
  })
