import test from 'ava'
import { PINNED_PROCESSES_MAX } from '../store/group-record.ts'
import { RECONNECT_MS } from './ack-round.ts'
import { APPLY_TIMEOUT_MS, GroupDriver, candidate, generation, process } from './group-driver.test.kit.ts'

const [one, two, three] = [generation(1), generation(2), generation(3)]
const [billing, again] = [process('billing', '1'), process('billing', '2')]

/** Activates revision 2 while `billing` is connected, then restarts the agent and resends the desired state. */
function restarted(wanted = two, pinned = [billing]): GroupDriver {
  const driver = new GroupDriver()
  driver.desire({ committed: one })
  driver.register(...pinned)
  driver.desire({ committed: one, candidate: candidate(two, true) })
  driver.crash()
  driver.send({ type: 'LINK_UP' })
  driver.desire({ committed: one, candidate: candidate(wanted, true) })
  return driver
}

test('a process pinned before an agent restart must reconnect and acknowledge before applied', t => {
  const driver = restarted()
  t.deepEqual(driver.report.progress, { revision: 2, phase: 'activated' })
  driver.register(again)
  t.is(driver.report.progress?.phase, 'activated')
  driver.pass(RECONNECT_MS)
  t.is(driver.report.progress?.phase, 'activated')
  driver.acknowledge(again)
  t.deepEqual(driver.report.progress, { revision: 2, phase: 'applied' })
})

test('a process that does not reconnect after an agent restart is reported gone, not as rejecting', t => {
  const driver = restarted()
  driver.pass(APPLY_TIMEOUT_MS - 1)
  t.is(driver.report.progress?.phase, 'activated')
  driver.pass(1)
  t.deepEqual(driver.report.progress, { revision: 2, phase: 'applied' })
  t.like(driver.report.programs, [{ process: 'billing', state: 'gone' }])
})

test('the node stops waiting for a process that reconnected before the activation or sent bye', t => {
  const driver = new GroupDriver()
  driver.desire({ committed: one })
  driver.register(billing, process('web'))
  driver.desire({ committed: one, candidate: candidate(two, true) })
  driver.crash()
  driver.register(again, process('web'))
  driver.send({ type: 'BYE', registration: process('web') }, { type: 'LINK_UP' })
  driver.desire({ committed: one, candidate: candidate(two, true) })
  t.is(driver.report.progress?.phase, 'activated')
  driver.acknowledge(again)
  driver.pass(RECONNECT_MS)
  t.is(driver.report.progress?.phase, 'applied')
})

test('a pinned acknowledgement survives repeated restarts and is cleared once resolved', t => {
  const driver = restarted()
  driver.crash()
  driver.crash()
  driver.send({ type: 'LINK_UP' })
  driver.desire({ committed: one, candidate: candidate(two, true) })
  t.is(driver.report.progress?.phase, 'activated')
  driver.pass(APPLY_TIMEOUT_MS)
  t.is(driver.report.progress?.phase, 'applied')
  t.is(driver.disk.pinned, null)
})

test('an acknowledgement pinned for one revision is not required for another', t => {
  const driver = restarted(three)
  driver.pass(RECONNECT_MS)
  t.deepEqual(driver.report.progress, { revision: 3, phase: 'applied' })
})

test('a record pins at most PINNED_PROCESSES_MAX processes', t => {
  const many = Array.from({ length: PINNED_PROCESSES_MAX + 1 }, (_, index) => process(`p${index}`))
  const driver = restarted(two, many)
  t.is(driver.disk.pinned?.owed.length, PINNED_PROCESSES_MAX)
})

test('a pinned process that restarts before the activation is awaited once, not until the deadline', t => {
  const driver = new GroupDriver()
  const wanted = { committed: one, candidate: { ...candidate(two, true), applyTimeoutMs: 810_000 } }
  driver.desire({ committed: one })
  driver.register(billing)
  driver.desire(wanted)
  driver.crash()
  driver.register(again)
  driver.send({ type: 'DISCONNECTED', registration: again }, { type: 'LINK_UP' })
  driver.desire(wanted)
  driver.pass(RECONNECT_MS)
  const third = process('billing', '3')
  driver.register(third)
  driver.pass(90_000)
  t.is(driver.report.progress?.phase, 'activated')
  driver.acknowledge(third)
  t.deepEqual(driver.report.progress, { revision: 2, phase: 'applied' })
})
