import test from 'ava'
import { updateKindOf } from './group-views.ts'
import { GroupDriver, candidate, generation, process } from './group-driver.test.kit.ts'

const [one, two, three] = [generation(1), generation(2), generation(3)]

/** Creates a node that runs revision 1. The test must then release each disk and link operation. */
function running(prepare: boolean) {
  const driver = new GroupDriver()
  const billing = process('billing', '1', prepare)
  driver.desire({ committed: one })
  driver.register(billing)
  driver.inlinesBundles = true
  driver.holding = true
  return { driver, billing }
}

test('one write persists and activates an inlined bundle, and only the outcome is reported at once', t => {
  const { driver, billing } = running(false)
  driver.desire({ committed: one, candidate: candidate(two, true) })
  driver.release()
  t.like(driver.held, [{ do: 'persist', cause: 'activate' }])
  t.is(driver.report.progress?.phase, 'staging')
  driver.release()
  t.deepEqual(driver.receivedBy(billing), ['change 2'])
  t.is(updateKindOf(driver.state), 'passing')
  driver.acknowledge(billing)
  driver.release()
  t.is(driver.report.progress?.phase, 'applied')
  t.is(updateKindOf(driver.state), 'turn')
})

test('an inlined bundle that is not activated yet is staged by a separate write', t => {
  const { driver } = running(false)
  driver.desire({ committed: one, candidate: candidate(two, false) })
  driver.release()
  t.is(driver.report.progress?.phase, 'staging')
  driver.release()
  t.is(driver.report.progress?.phase, 'staged')
  t.true(driver.stored.has(two.digest))
  t.is(updateKindOf(driver.state), 'turn')
  t.deepEqual(driver.held, [])
})

test('a candidate that replaces another during a number reservation is not prepared without its bundle', t => {
  const { driver, billing } = running(true)
  driver.desire({ committed: one, candidate: candidate(two, false) })
  driver.release()
  driver.desire({ committed: one, candidate: candidate(three, false) })
  driver.release()
  t.deepEqual(driver.receivedBy(billing), [])
  while (driver.held.length > 0) driver.release()
  t.deepEqual(driver.receivedBy(billing), ['prepare 3'])
})
