import test from 'ava'
import { wakeAtMs } from './group-core.ts'
import { GroupDriver, generation } from './group-driver.test.kit.ts'

const [one, two, three] = [generation(1), generation(2), generation(3)]

/** Regression test for `konor simulate --seed 18`: a blocked disk and a bundle that cannot be fetched. */
test('a fetch that is due during a blocked write sets no timer, and starts after the write', t => {
  const driver = new GroupDriver()
  driver.desire({ committed: one })
  driver.missing.add(two.digest)
  driver.desire({ committed: two })
  t.not(wakeAtMs(driver.state), undefined)
  driver.holding = true
  // Leaving the group needs its own record, and the disk blocks that write.
  driver.desire({ committed: two, removed: true })
  driver.pass(60_000)
  const wakeAt = wakeAtMs(driver.state)
  t.true(wakeAt === undefined || wakeAt > driver.nowMs)
  driver.holding = false
  driver.missing.clear()
  driver.release()
  driver.desire({ committed: two, removed: false })
  t.like(driver.served, { revision: 2, stale: false })
})

test('the next wake time is always in the future', t => {
  const driver = new GroupDriver()
  driver.desire({ committed: one })
  driver.missing.add(two.digest).add(three.digest)
  driver.desire({ committed: two })
  driver.holding = true
  for (const committed of [three, two, three]) {
    driver.desire({ committed })
    driver.pass(1_000)
    const wakeAt = wakeAtMs(driver.state)
    t.true(wakeAt === undefined || wakeAt > driver.nowMs)
    driver.release()
  }
})
