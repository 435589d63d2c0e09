import test from 'ava'
import { newsOf } from './group-views.ts'
import { GroupDriver, candidate, generation, process } from './group-driver.test.kit.ts'

const [one, two, three] = [generation(1), generation(2), generation(3)]

/** A node that runs revision 1, and whose disk and link wait for the test from now on. */
function running(prepare: boolean) {
  const driver = new GroupDriver()
  const billing = process('billing', '1', prepare)
  driver.desire({ committed: one })
  driver.register(billing)
  driver.carries = true
  driver.holding = true
  return { driver, billing }
}

test('one record takes a carried bundle to disk and activates it, and only its end is news at once', t => {
  const { driver, billing } = running(false)
  driver.desire({ committed: one, candidate: candidate(two, true) })
  driver.release()
  t.like(driver.held, [{ do: 'persist', cause: 'activate' }])
  t.is(driver.report.progress?.phase, 'staging')
  driver.release()
  t.deepEqual(driver.heardBy(billing), ['change 2'])
  t.is(newsOf(driver.state), 'passing')
  driver.acknowledge(billing)
  driver.release()
  t.is(driver.report.progress?.phase, 'applied')
  t.is(newsOf(driver.state), 'turn')
})

test('a carried bundle that is not to be activated yet is staged by a record of its own', t => {
  const { driver } = running(false)
  driver.desire({ committed: one, candidate: candidate(two, false) })
  driver.release()
  t.is(driver.report.progress?.phase, 'staging')
  driver.release()
  t.is(driver.report.progress?.phase, 'staged')
  t.true(driver.stored.has(two.digest))
  t.is(newsOf(driver.state), 'turn')
  t.deepEqual(driver.held, [])
})

test('a candidate that replaces another while a number is reserved is not prepared without its bundle', t => {
  const { driver, billing } = running(true)
  driver.desire({ committed: one, candidate: candidate(two, false) })
  driver.release()
  driver.desire({ committed: one, candidate: candidate(three, false) })
  driver.release()
  t.deepEqual(driver.heardBy(billing), [])
  while (driver.held.length > 0) driver.release()
  t.deepEqual(driver.heardBy(billing), ['prepare 3'])
})
