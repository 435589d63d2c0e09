import test from 'ava'
import { checkSeeds } from './check-histories.test.kit.ts'

test('overlapping writes, undos and pauses keep every property', async t => {
  t.deepEqual(await checkSeeds(25, 55), {}, 'README.md in this folder explains how to shrink a seed')
})

test('the histories that found rare faults keep every property', async t => {
  for (const seed of [
    88, 158, 695, 763, 870, 974, 1389, 1407, 1999, 3275, 3887, 4293, 4399, 6175, 6180, 6251, 6689, 7387, 9431,
    11074, 11588, 12376, 13130, 14041, 41480, 41531, 42447, 50682, 61808, 61914, 71207, 80925,
  ])
    t.deepEqual(await checkSeeds(seed, seed), {})
})
