import test from 'ava'
import { checkSeeds } from './check-histories.test.kit.ts'

for (let first = 1; first <= 1_000; first += 100)
  test.serial(`the histories of seeds ${first} to ${first + 99} keep every property`, async t => {
    t.deepEqual(await checkSeeds(first, first + 99), {})
  })
