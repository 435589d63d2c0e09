import test from 'ava'
import { checkSeeds } from './check-histories.test.kit.ts'
import { drawGitHistory } from './draw-git-history.test.kit.ts'

for (let first = 1; first <= 1_000; first += 100)
  test.serial(`the histories of seeds ${first} to ${first + 99} keep every property`, async t => {
    t.deepEqual(await checkSeeds(first, first + 99), {})
  })

for (let first = 1; first <= 500; first += 100)
  test.serial(`the Git histories of seeds ${first} to ${first + 99} keep every property`, async t => {
    t.deepEqual(await checkSeeds(first, first + 99, drawGitHistory), {})
  })
