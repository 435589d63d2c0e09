import test from 'ava'
import { simulate } from '../../run/simulate.ts'
import { optionsOfSeed } from '../../run/simulation-options.ts'

for (const seed of [10, 20, 30, 40, 50])
  test.serial(`seed ${seed}: each rule holds at its limit, and one step beyond`, async t => {
    const { violations, evidence } = await simulate(optionsOfSeed(seed))
    t.deepEqual(violations, [])
    t.truthy(evidence?.boundaryRuns.length)
  })
