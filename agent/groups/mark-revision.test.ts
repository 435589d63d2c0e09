import test from 'ava'
import { candidate, generation, GroupDriver } from './group-driver.test.kit.ts'

const [one, two] = [generation(1), generation(2)]

function baking(bakeMs: number): GroupDriver {
  const driver = new GroupDriver()
  driver.desire({ committed: one })
  driver.desire({ committed: one, candidate: { ...candidate(two, true), bake: { bakeMs, maxRestarts: 1 } } })
  return driver
}

test('a trial outlasts a restart of the agent, and ends with the commit', t => {
  const driver = baking(60_000)
  driver.crash()
  t.like(driver.served, { revision: 2, mark: { kind: 'trial' } })
  driver.desire({ committed: two })
  t.like(driver.served, { revision: 2, mark: undefined })
})

test('a candidate without a bake is no trial, and a fallback from it is immediate', t => {
  const driver = baking(0)
  t.like(driver.served, { revision: 2, mark: undefined })
  driver.desire({ committed: one })
  t.like(driver.served, { revision: 1, mark: { kind: 'immediate' } })
})
