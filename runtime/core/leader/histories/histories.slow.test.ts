import test from 'ava'
import { checkSeeds } from './check-histories.test.kit.ts'

test('overlapping writes, undos and pauses keep every property', async t => {
  t.deepEqual(await checkSeeds(20, 65), {}, 'README.md in this folder explains how to shrink a seed')
})
