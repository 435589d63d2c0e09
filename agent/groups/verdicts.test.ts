import test from 'ava'
import { RECONNECT_MS, RESTART_MS } from './round.ts'
import { BOOT_LOOP_DEATHS } from './boot-loop-guard.ts'
import { OBTAIN_TRIES_MAX } from './reconcile.ts'
import { APPLY_TIMEOUT_MS, GroupDriver, candidate, generation, process } from './group-driver.test.kit.ts'

const [one, two] = [generation(1), generation(2)]
const billing = process('billing')

/** A node that serves revision 1, applied, with one process. */
function steady(): GroupDriver {
  const driver = new GroupDriver()
  driver.desire({ committed: one })
  driver.register(billing)
  return driver
}

test('what was rejected under a number is no verdict on what a restored timeline gives that number', t => {
  const driver = steady()
  driver.desire({ committed: two })
  driver.acknowledge(billing, { outcome: 'rejected', reason: 'no' })
  t.is(driver.report.progress?.phase, 'rejected')
  const other = generation(2, 'else')
  driver.desire({ timeline: 2, committed: other })
  t.is(driver.served?.digest, other.digest)
  driver.acknowledge(billing)
  t.is(driver.report.progress?.phase, 'applied')
})

test('when the last that owes an answer says goodbye, the rest have applied', t => {
  const driver = steady()
  driver.register(process('web'))
  driver.desire({ committed: two })
  driver.acknowledge(billing)
  t.is(driver.report.progress?.phase, 'activated')
  driver.send({ type: 'BYE', registration: process('web') })
  t.is(driver.report.progress?.phase, 'applied')
})

test('instances whose connections break have not died when they are back', t => {
  const driver = steady()
  const instances = Array.from({ length: BOOT_LOOP_DEATHS }, (_, at) => process('web', `${at}`))
  driver.register(...instances)
  driver.desire({ committed: two })
  for (const registration of instances) {
    driver.send({ type: 'DISCONNECTED', registration })
    driver.register(registration)
  }
  for (const registration of [billing, ...instances]) driver.acknowledge(registration)
  t.deepEqual(driver.report.progress, { revision: 2, phase: 'applied' })
})

test('a retry fetches again what could not be had', t => {
  const driver = steady()
  driver.missing.add(two.digest)
  driver.desire({ committed: two })
  for (let tries = 0; tries < OBTAIN_TRIES_MAX; tries++) driver.pass(60_000)
  t.is(driver.report.progress?.phase, 'rejected')
  driver.missing.clear()
  driver.desire({ committed: two, retry: 1 })
  driver.acknowledge(billing)
  t.deepEqual(driver.report.progress, { revision: 2, phase: 'applied' })
})

test('a program that crashed is waited for: what it says when it is back decides', t => {
  const driver = steady()
  driver.send({ type: 'DISCONNECTED', registration: billing })
  driver.desire({ committed: two })
  t.like(driver.served, { revision: 2 })
  t.deepEqual(driver.report.progress, { revision: 2, phase: 'activated' })
  const again = process('billing', '2')
  driver.register(process('web'), again)
  driver.acknowledge(process('web'))
  t.is(driver.report.progress?.phase, 'activated')
  driver.acknowledge(again, { outcome: 'rejected', reason: 'no' })
  t.deepEqual(driver.report.progress, { revision: 2, phase: 'rejected', reason: 'billing: no' })
})

test('a program that crashed and stays away is waited for no longer than it takes to start it again', t => {
  const driver = steady()
  driver.send({ type: 'DISCONNECTED', registration: billing })
  driver.pass(1_000)
  driver.desire({ committed: two })
  driver.pass(RESTART_MS - 1_001)
  t.is(driver.report.progress?.phase, 'activated')
  driver.pass(1)
  t.is(driver.report.progress?.phase, 'applied')
  driver.desire({ committed: generation(3) })
  t.deepEqual(driver.report.progress, { revision: 3, phase: 'applied' })
})

test('a program that crashed before a change is not blamed for its silence when the time to apply is shorter', t => {
  const driver = steady()
  driver.send({ type: 'DISCONNECTED', registration: billing })
  driver.desire({ committed: one, candidate: candidate(two, true) })
  driver.pass(APPLY_TIMEOUT_MS)
  t.deepEqual(driver.report.progress, { revision: 2, phase: 'applied' })
})

test('a program that is back, or said bye, holds up no change', t => {
  const driver = steady()
  driver.send({ type: 'DISCONNECTED', registration: billing })
  driver.register(process('billing', '2'))
  driver.send({ type: 'BYE', registration: process('billing', '2') })
  driver.desire({ committed: two })
  t.deepEqual(driver.report.progress, { revision: 2, phase: 'applied' })
})

test('right after its start an agent calls nothing applied: its processes are on their way back', t => {
  const driver = steady()
  driver.crash()
  driver.send({ type: 'LINK_UP' })
  driver.desire({ committed: two })
  t.like(driver.served, { revision: 2 })
  driver.pass(RECONNECT_MS - 1)
  t.is(driver.report.progress?.phase, 'activated')
  driver.register(billing)
  driver.pass(1)
  t.is(driver.report.progress?.phase, 'activated')
  driver.acknowledge(billing, { outcome: 'rejected', reason: 'no' })
  t.is(driver.report.progress?.phase, 'rejected')
})

test('a node that leaves a group while a program refuses its values writes once', t => {
  const driver = new GroupDriver()
  driver.desire({ committed: generation(1) })
  driver.register(process('a'))
  driver.acknowledge(process('a'), { outcome: 'rejected', reason: 'no' })
  driver.holding = true
  driver.send({ type: 'REMOVED' })
  driver.release()
  t.deepEqual(driver.held, [])
})
