import test from 'ava'
import { GroupDriver, generation } from './group-driver.test.kit.ts'

test('a failed fetch changes nothing if another fetch already delivered the bundle', t => {
  const driver = new GroupDriver()
  const one = generation(1)
  driver.desire({ committed: one })
  const { served } = driver
  // A node that left its group during a fetch and rejoined has requested the bundle twice.
  const failure = { kind: 'passing', reason: 'the disk is full' } as const
  driver.send({ type: 'OBTAIN_FAILED', digest: one.digest, failure })
  t.like(served, { revision: 1 })
  t.deepEqual(driver.served, served)
})
