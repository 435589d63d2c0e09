import test from 'ava'
import { RECONNECT_MS, RESTART_MS } from './ack-round.ts'
import { BOOT_LOOP_CRASHES } from './boot-loop-guard.ts'
import { OBTAIN_TRIES_MAX } from './reconcile.ts'
import { APPLY_TIMEOUT_MS, GroupDriver, candidate, generation, process } from './group-driver.test.kit.ts'

const [one, two] = [generation(1), generation(2)]
const billing = process('billing')

/** Creates a node that has applied revision 1 and has one process. */
function steady(): GroupDriver {
  const driver = new GroupDriver()
  driver.desire({ committed: one })
  driver.register(billing)
  return driver
}

test('a rejection does not apply to the same revision number in a restored timeline', t => {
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

test('a revision is applied when the last pending process sends bye', t => {
  const driver = steady()
  driver.register(process('web'))
  driver.desire({ committed: two })
  driver.acknowledge(billing)
  t.is(driver.report.progress?.phase, 'activated')
  driver.send({ type: 'BYE', registration: process('web') })
  t.is(driver.report.progress?.phase, 'applied')
})

test('instances that disconnect and reconnect do not count as crashed', t => {
  const driver = steady()
  const instances = Array.from({ length: BOOT_LOOP_CRASHES }, (_, at) => process('web', `${at}`))
  driver.register(...instances)
  driver.desire({ committed: two })
  for (const registration of instances) {
    driver.send({ type: 'DISCONNECTED', registration })
    driver.register(registration)
  }
  for (const registration of [billing, ...instances]) driver.acknowledge(registration)
  t.deepEqual(driver.report.progress, { revision: 2, phase: 'applied' })
})

test('a retry fetches a bundle again after its fetch failed', t => {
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

test('the node waits for a crashed process, whose response after the restart decides', t => {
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

test('the node waits for a crashed process no longer than a restart takes', t => {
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

test('a process that crashed before a change is not blamed when the apply timeout expires first', t => {
  const driver = steady()
  driver.send({ type: 'DISCONNECTED', registration: billing })
  driver.desire({ committed: one, candidate: candidate(two, true) })
  driver.pass(APPLY_TIMEOUT_MS)
  t.deepEqual(driver.report.progress, { revision: 2, phase: 'applied' })
})

test('a process that has reconnected or sent bye does not block a change', t => {
  const driver = steady()
  driver.send({ type: 'DISCONNECTED', registration: billing })
  driver.register(process('billing', '2'))
  driver.send({ type: 'BYE', registration: process('billing', '2') })
  driver.desire({ committed: two })
  t.deepEqual(driver.report.progress, { revision: 2, phase: 'applied' })
})

test('a freshly started agent waits for processes to reconnect before it reports applied', t => {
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

test('a node that leaves a group while a process rejects its revision writes once', t => {
  const driver = new GroupDriver()
  driver.desire({ committed: generation(1) })
  driver.register(process('a'))
  driver.acknowledge(process('a'), { outcome: 'rejected', reason: 'no' })
  driver.holding = true
  driver.send({ type: 'REMOVED' })
  driver.release()
  t.deepEqual(driver.held, [])
})
