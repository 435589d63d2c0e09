import test from 'ava'
import { candidate, generation, GroupDriver, process } from './group-driver.test.kit.ts'

/** A new container on revision 1. It may get revision 2, which allows one restart. */
function container() {
  const driver = new GroupDriver()
  const committed = generation(1)
  driver.desire({ committed })
  const offer = (crashes: number): void => {
    const bake = { bakeMs: 600_000, maxRestarts: 1 }
    const inherited = crashes > 0 && { inherited: { process: 'shop', crashes, said: 'out of memory' } }
    driver.desire({ committed, candidate: { ...candidate(generation(2), true), bake, ...inherited } })
  }
  const start = (instance: string): void => {
    driver.register(process('shop', instance))
    driver.acknowledge(process('shop', instance))
  }
  return { driver, offer, start }
}

test('a node that inherits too many crashes rejects the candidate with their output, and never runs it', t => {
  const { driver, offer } = container()
  offer(2)
  t.like(driver.report, { active: 1, progress: { revision: 2, phase: 'rejected' } })
  t.regex(JSON.stringify(driver.report), /shop crashed 2 times .*across containers: out of memory/)
  t.false(driver.reports.some(({ active }) => active === 2))
})

test('an inherited crash counts once, and adds to the crashes of the node', t => {
  const { driver, offer, start } = container()
  offer(1)
  start('1')
  offer(1)
  t.like(driver.report, { active: 2, programs: [{ crashes: 1 }] })
  driver.send({ type: 'DISCONNECTED', registration: process('shop', '1') })
  start('2')
  t.like(driver.report, { active: 1, progress: { revision: 2, phase: 'rejected' } })
})

test('crashes that arrive during the bake fail it', t => {
  const { driver, offer, start } = container()
  offer(0)
  start('1')
  t.is(driver.report.active, 2)
  offer(2)
  t.like(driver.report, { active: 1, progress: { revision: 2, phase: 'rejected' } })
})
