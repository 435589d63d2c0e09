import test from 'ava'
import { wakeAtMs } from './group-core.ts'
import { APPLY_TIMEOUT_MS, GroupDriver, candidate, generation, process } from './group-driver.test.kit.ts'

const [one, two] = [generation(1), generation(2)]
const [billing, web] = [process('billing'), process('web')]
const no = { outcome: 'rejected', reason: 'no database' } as const
const applied = { revision: 2, phase: 'applied' }

/** Creates a node that applied revision 1 and has notified its processes of the committed revision 2. */
function changed(): GroupDriver {
  const driver = new GroupDriver()
  driver.desire({ committed: one })
  driver.register(billing, web)
  driver.desire({ committed: two })
  return driver
}

test('a process that rejects the committed revision and later accepts it clears its rejection', t => {
  const driver = changed()
  driver.acknowledge(billing, no)
  t.is(driver.report.progress?.phase, 'rejected')
  driver.acknowledge(billing)
  t.is(driver.report.progress?.phase, 'rejected', 'the other process has not acknowledged yet')
  driver.acknowledge(web)
  t.deepEqual(driver.report.progress, applied)
  t.is(driver.report.activation, 2, 'no process is asked again')
  driver.crash()
  t.deepEqual(driver.report.progress, applied)
})

test('a process that timed out may still acknowledge later', t => {
  const driver = changed()
  driver.acknowledge(web)
  driver.pass(60_000)
  t.regex(driver.report.progress?.reason ?? '', /billing did not acknowledge in time/)
  t.is(wakeAtMs(driver.state), undefined)
  driver.acknowledge(billing)
  t.deepEqual(driver.report.progress, applied)
})

test('a rejection outlasts the exit of its process, and the next instance decides', t => {
  const driver = changed()
  driver.acknowledge(web)
  driver.acknowledge(billing, no)
  driver.send({ type: 'BYE', registration: billing })
  t.is(driver.report.progress?.phase, 'rejected')
  const next = process('billing', '2')
  driver.register(next)
  driver.acknowledge(next, no)
  t.is(driver.report.progress?.phase, 'rejected')
  driver.acknowledge(next)
  t.deepEqual(driver.report.progress, applied)
})

test('an instance that connects and exits after a rejection changes nothing', t => {
  const driver = changed()
  driver.acknowledge(web)
  driver.acknowledge(billing, no)
  const other = process('billing', 'a command beside it')
  driver.register(other)
  driver.send({ type: 'BYE', registration: other })
  driver.acknowledge(billing)
  t.deepEqual(driver.report.progress, applied)
})

test('a rejected candidate stays rejected during its rollout, and is applied once committed', t => {
  const driver = new GroupDriver()
  driver.desire({ committed: one })
  driver.register(billing)
  driver.desire({ committed: one, candidate: candidate(two, true) })
  driver.pass(APPLY_TIMEOUT_MS)
  driver.acknowledge(billing)
  t.is(driver.report.progress?.phase, 'rejected')
  driver.desire({ committed: two })
  t.deepEqual(driver.report.progress, applied)
})

test('a missed deadline quotes why the process was waiting', t => {
  const driver = changed()
  driver.acknowledge(web)
  driver.send({
    type: 'STATUS',
    registration: billing,
    status: { state: 'running', said: 'waiting for Vault' },
  })
  driver.pass(60_000)
  t.is(driver.report.progress?.reason, 'billing did not acknowledge in time: waiting for Vault')
})
