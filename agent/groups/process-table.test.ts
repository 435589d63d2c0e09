import test from 'ava'
import { LINK_PROGRAMS_MAX, LINK_REASON_LENGTH_MAX } from '../../actors/domain/message-bounds.ts'
import { wakeAtMs } from './group-core.ts'
import { RECONNECT_MS } from './ack-round.ts'
import { BOOT_LOOP_CRASHES } from './boot-loop-guard.ts'
import { GONE_AFTER_MS, FORGET_PROCESS_AFTER_MS, STARTUP_EXITS_MAX } from './process-table.ts'
import { APPLY_TIMEOUT_MS, GroupDriver, candidate, generation, process } from './group-driver.test.kit.ts'

const [one, two, three] = [generation(1), generation(2), generation(3)]
const billing = process('billing')

/** Creates a node that serves revision 1, with one process that has acknowledged it. */
function steady(): GroupDriver {
  const driver = new GroupDriver()
  driver.desire({ committed: one })
  driver.register(billing)
  driver.acknowledge(billing)
  return driver
}

/** Formats the reported processes as `process/instance state revision`. */
function reported({ report }: GroupDriver): string[] {
  return (report.programs ?? []).map(
    ({ process: name, instance, state, revision, said: message }) =>
      `${name}/${instance} ${state} ${revision}${message === undefined ? '' : `: ${message}`}`,
  )
}

function killed(driver: GroupDriver, ...registrations: (typeof billing)[]): void {
  for (const registration of registrations) driver.send({ type: 'DISCONNECTED', registration })
}

test('a node without processes reports the revision as applied and lists no process', t => {
  const driver = new GroupDriver()
  driver.desire({ committed: one })
  t.deepEqual(driver.report.progress, { revision: 1, phase: 'applied' })
  t.deepEqual(reported(driver), [])
  driver.register(billing)
  t.deepEqual(reported(driver), ['billing/1 running null'])
  driver.acknowledge(billing)
  t.deepEqual(reported(driver), ['billing/1 running 1'])
})

test('a killed process is gone until an instance reconnects, but one that sent bye is not missing', t => {
  const driver = steady()
  killed(driver, billing)
  t.deepEqual(reported(driver), ['billing/1 running 1'], 'it may be back in a moment')
  driver.pass(GONE_AFTER_MS)
  t.deepEqual(reported(driver), ['billing/1 gone 1'])
  const again = process('billing', '2')
  driver.register(again)
  driver.acknowledge(again)
  t.deepEqual(reported(driver), ['billing/2 running 1'])
  driver.send({ type: 'BYE', registration: again })
  t.deepEqual(reported(driver), [])
})

test('a change is not rejected because a process is gone, and the report names that process', t => {
  const driver = steady()
  killed(driver, billing)
  driver.pass(60_000)
  driver.desire({ committed: one, candidate: candidate(two, true) })
  driver.pass(APPLY_TIMEOUT_MS)
  t.deepEqual(driver.report.progress, { revision: 2, phase: 'applied' })
  t.deepEqual(reported(driver), ['billing/1 gone 1'])
})

test('a change that a process missed is applied when the process acknowledges it, not when it connects', t => {
  const driver = steady()
  killed(driver, billing)
  driver.pass(60_000)
  driver.desire({ committed: one, candidate: candidate(two, true) })
  const [second, third] = [process('billing', '2'), process('billing', '3')]
  driver.register(second)
  t.is(driver.report.progress?.phase, 'activated')
  killed(driver, second)
  t.is(driver.report.progress?.phase, 'activated')
  driver.register(third)
  driver.acknowledge(third)
  t.is(driver.report.progress?.phase, 'applied')
})

test('a missing process is remembered across an agent restart and forgotten after an hour', t => {
  const driver = steady()
  driver.register(process('web'))
  driver.pass(60_000)
  driver.crash()
  driver.register(process('web'))
  t.deepEqual(reported(driver).toSorted(), ['billing/1 running 1', 'web/1 running null'])
  driver.pass(RECONNECT_MS)
  t.deepEqual(reported(driver), ['billing/1 gone 1', 'web/1 running null'])
  driver.pass(60_000)
  driver.crash()
  t.true(reported(driver).includes('billing/1 gone 1'))
  driver.pass(FORGET_PROCESS_AFTER_MS)
  t.false(reported(driver).some(line => line.startsWith('billing')))
})

test('an expected process that never connected is missing for as long as it is expected', t => {
  const driver = new GroupDriver()
  driver.desire({ committed: one, processes: ['billing', 'web'] })
  driver.register(process('web'))
  t.deepEqual(reported(driver), ['billing/ gone null', 'web/1 running null'])
  driver.pass(2 * FORGET_PROCESS_AFTER_MS)
  driver.crash()
  t.true(reported(driver).includes('billing/ gone null'))
  driver.desire({ committed: one, processes: ['web'] })
  t.false(reported(driver).some(line => line.startsWith('billing')))
})

test('a pool that terminates its own workers is not a crash loop, and the workers are not missing', t => {
  for (const isParentFirst of [true, false]) {
    const driver = steady()
    const workers = Array.from({ length: BOOT_LOOP_CRASHES + 1 }, (_, at) =>
      process('billing', `worker ${at}`),
    )
    driver.register(...workers)
    driver.desire({ committed: one, candidate: candidate(two, true) })
    if (isParentFirst) driver.acknowledge(billing)
    killed(driver, ...workers)
    if (!isParentFirst) driver.acknowledge(billing)
    driver.pass(APPLY_TIMEOUT_MS)
    t.deepEqual(driver.report.progress, { revision: 2, phase: 'applied' })
    t.deepEqual(reported(driver), ['billing/1 running 2'])
    driver.send({ type: 'BYE', registration: billing })
    t.is(driver.served?.revision, 2)
  }
})

test('three instances that crash on a change with no survivor are a crash loop', t => {
  const driver = steady()
  const copies = [process('billing', '2'), process('billing', '3')]
  driver.register(...copies)
  driver.desire({ committed: two })
  killed(driver, ...copies, billing)
  t.like(driver.report.progress, { revision: 2, phase: 'rejected' })
  t.regex(driver.report.progress?.reason ?? '', /^crash-loop: billing: /)
  t.is(driver.served?.revision, 1)
})

test('a late process that rejects the committed revision is reported until an instance accepts it', t => {
  const driver = steady()
  const shop = process('shop')
  driver.register(shop)
  driver.acknowledge(shop, { outcome: 'rejected', reason: 'pool.size must be at most 50' })
  const refused = { revision: 1, phase: 'rejected', reason: 'shop: pool.size must be at most 50' }
  t.deepEqual(driver.report.progress, refused)
  driver.send({ type: 'BYE', registration: shop })
  driver.pass(60_000)
  driver.crash()
  t.deepEqual(driver.report.progress, refused)
  t.true(reported(driver).includes('shop/1 refused null: pool.size must be at most 50'))
  const again = process('shop', '2')
  driver.register(again)
  t.deepEqual(driver.report.progress, refused)
  driver.acknowledge(again)
  t.deepEqual(driver.report.progress, { revision: 1, phase: 'applied' })
})

test('a process that repeatedly exits at startup counts as rejecting the served revision', t => {
  const driver = steady()
  driver.pass(60_000)
  for (let start = 1; start <= STARTUP_EXITS_MAX; start++) {
    t.is(driver.report.progress?.phase, 'applied')
    driver.register(process('shop', `${start}`))
    killed(driver, process('shop', `${start}`))
    driver.pass(5_000)
  }
  t.like(driver.report.progress, { phase: 'rejected' })
  t.regex(driver.report.progress?.reason ?? '', /^shop: exited at startup 3 times/)
  driver.desire({ committed: three })
  driver.acknowledge(billing)
  driver.pass(60_000)
  t.deepEqual(driver.report.progress, { revision: 3, phase: 'applied' })
  t.true(reported(driver).some(line => line.startsWith('shop/3 gone')))
})

test('a retry notifies the process that rejected the committed revision again', t => {
  const driver = steady()
  driver.acknowledge(billing, { outcome: 'rejected', reason: 'no database' })
  t.is(driver.report.progress?.phase, 'rejected')
  driver.desire({ committed: one, retry: 1 })
  t.is(driver.report.progress?.phase, 'activated')
  driver.acknowledge(billing)
  t.deepEqual(driver.report.progress, { revision: 1, phase: 'applied' })
})

test('process changes are batched as details, and only a node status change is reported at once', t => {
  const driver = steady()
  const before = driver.reports.length
  driver.immediateReports = 0
  for (let at = 0; at < 100; at++) driver.register(process('billing', `worker ${at}`))
  t.is(driver.immediateReports, 0)
  t.true(driver.reports.length > before)
  driver.desire({ committed: two })
  t.true(driver.immediateReports > 0)
})

test('a full report lists unhealthy processes first, then one instance of each process', t => {
  const driver = steady()
  const longReason = 'x'.repeat(LINK_REASON_LENGTH_MAX)
  for (let at = 0; at < LINK_PROGRAMS_MAX; at++) driver.register(process('web', `${at}`))
  driver.register(process('shop'))
  const lame = Array.from({ length: LINK_PROGRAMS_MAX / 2 }, (_, at) => process('lame', `${at}`))
  driver.register(...lame)
  for (const one of lame) driver.acknowledge(one, { outcome: 'rejected', reason: longReason })
  const { programs = [] } = driver.report
  t.is(programs.length, LINK_PROGRAMS_MAX)
  t.is(programs.filter(({ state }) => state === 'refused').length, lame.length)
  t.deepEqual(new Set(programs.map(one => one.process)), new Set(['lame', 'billing', 'web', 'shop']))
  t.true(JSON.stringify(programs).length < 32_768)
})

test('a process that crashes after its node left the group sets no timer that never clears', t => {
  const driver = new GroupDriver()
  driver.desire({ committed: generation(1) })
  driver.register(process('shop'))
  driver.send({ type: 'REMOVED' }, { type: 'DISCONNECTED', registration: process('shop') })
  driver.pass(60_000)
  t.is(wakeAtMs(driver.state), undefined)
})
