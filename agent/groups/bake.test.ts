import test from 'ava'
import { outstandingOf } from '../../actors/domain/counts.ts'
import { ONE_OFF_MS, UNHEALTHY_MIN_MS } from './bake.ts'
import { wakeAtMs } from './group-core.ts'
import type { Registration } from './group-service.ts'
import { GONE_AFTER_MS } from './process-table.ts'
import { RECONNECT_MS, RESTART_MS } from './ack-round.ts'
import { APPLY_TIMEOUT_MS, candidate, generation, GroupDriver, process } from './group-driver.test.kit.ts'

const BAKE_MS = 600_000
const [one, two] = [generation(1), generation(2)]
const shop = (instance: number) => process('shop', String(instance))
const wanted = (bakeMs = BAKE_MS, maxRestarts = 1) => ({
  committed: one,
  candidate: { ...candidate(two, true), bake: { bakeMs, maxRestarts } },
})

/** Creates a node whose processes have just applied revision 2 as a candidate. */
function baking(running: readonly Registration[] = [shop(1)], maxRestarts = 1): GroupDriver {
  const driver = new GroupDriver()
  driver.desire({ committed: one })
  for (const registration of running) start(driver, registration)
  driver.desire(wanted(BAKE_MS, maxRestarts))
  for (const registration of running) driver.acknowledge(registration)
  return driver
}

function start(driver: GroupDriver, registration: Registration): void {
  driver.register(registration)
  driver.acknowledge(registration)
}

const crash = (driver: GroupDriver, registration: Registration) =>
  driver.send({ type: 'DISCONNECTED', registration })
const stop = (driver: GroupDriver, registration: Registration) => driver.send({ type: 'BYE', registration })

/** Checks the last report that the core sent, so a missing report also fails the test. */
function isBaked(driver: GroupDriver): boolean {
  const report = driver.reports.at(-1)
  return report?.progress?.phase === 'applied' && outstandingOf(report) === undefined
}

test('a node reports its bake as complete when the process has been up for all of it', t => {
  const driver = baking()
  t.is(wakeAtMs(driver.state), driver.nowMs + BAKE_MS)
  driver.pass(BAKE_MS - 1)
  t.false(isBaked(driver))
  const { immediateReports } = driver
  driver.pass(1)
  t.true(isBaked(driver))
  t.is(driver.immediateReports, immediateReports + 1, 'the report is sent at once')
})

test('a clean restart resets the bake when the process reconnects, and never fails the node', t => {
  const driver = baking()
  for (let instance = 1; instance <= 4; instance++) {
    driver.pass(BAKE_MS - 1)
    stop(driver, shop(instance))
    driver.pass(BAKE_MS)
    t.like(driver.report.programs, [{ process: 'shop', state: 'gone', baking: true }])
    start(driver, shop(instance + 1))
  }
  driver.pass(BAKE_MS - 1)
  t.like(driver.report.programs, [{ state: 'running', baking: true, restarts: 4 }])
  driver.pass(1)
  t.true(isBaked(driver))
})

test('a restart after a complete bake starts the bake again', t => {
  const driver = baking()
  driver.pass(BAKE_MS)
  crash(driver, shop(1))
  t.false(isBaked(driver))
})

for (const maxRestarts of [0, 1, 3])
  test(`crash number ${maxRestarts + 1} fails the node with maxRestarts ${maxRestarts}, hours apart`, t => {
    const driver = baking([shop(1)], maxRestarts)
    for (let instance = 1; instance <= maxRestarts + 1; instance++) {
      t.is(driver.report.progress?.phase, 'applied')
      driver.pass(7_200_000)
      crash(driver, shop(instance))
      driver.pass(GONE_AFTER_MS)
      start(driver, shop(instance + 1))
    }
    t.like(driver.report, { active: 1, progress: { revision: 2, phase: 'rejected' }, fallback: { from: 2 } })
    t.regex(driver.report.progress?.reason ?? '', /^crash-loop: shop crashed .* during the bake/)
  })

test('a process that restarts and never acknowledges fails the node', t => {
  const driver = baking()
  stop(driver, shop(1))
  driver.register(shop(2))
  driver.pass(APPLY_TIMEOUT_MS)
  t.like(driver.report, { active: 1, progress: { phase: 'rejected' } })
  t.regex(driver.report.progress?.reason ?? '', /shop started and did not acknowledge/)
})

test('a pool may replace its workers while a sibling is running', t => {
  const driver = baking([shop(1), shop(2)], 0)
  for (let instance = 1; instance <= 6; instance++) {
    driver.pass(BAKE_MS / 6)
    ;(instance % 2 === 0 ? stop : crash)(driver, shop(instance))
    start(driver, shop(instance + 2))
  }
  t.true(isBaked(driver))
})

for (const [name, end] of Object.entries({ stops: stop, crashes: crash }))
  test(`a replacement that never acknowledges fails the node after its predecessor ${name}`, t => {
    const driver = baking()
    driver.pass(BAKE_MS - 1)
    driver.register(shop(2))
    end(driver, shop(1))
    driver.pass(1)
    t.false(isBaked(driver))
    driver.pass(APPLY_TIMEOUT_MS)
    t.regex(driver.report.progress?.reason ?? '', /shop started and did not acknowledge/)
  })

test('a replacement that acknowledges after its predecessor has left keeps the uptime', t => {
  const driver = baking([shop(1)], 0)
  driver.pass(BAKE_MS - 1)
  driver.register(shop(2))
  crash(driver, shop(1))
  driver.pass(1)
  driver.acknowledge(shop(2))
  t.true(isBaked(driver))
})

test('a reconnect of the same instance does not count as a restart', t => {
  const driver = baking([shop(1)], 0)
  driver.pass(BAKE_MS - 100)
  crash(driver, shop(1))
  driver.pass(100)
  driver.register(shop(1))
  t.true(isBaked(driver))
})

test('one-off commands do not reset the bake, however long or frequent they are', t => {
  const driver = baking()
  for (const [index, runMs] of [10, 10, 10, 10 * ONE_OFF_MS].entries()) {
    const job = process('backup', String(index))
    start(driver, job)
    driver.pass(runMs)
    stop(driver, job)
  }
  driver.pass(BAKE_MS - 10 * ONE_OFF_MS - 30)
  t.true(isBaked(driver))
  t.like(driver.report.programs, { length: 1 })
})

test('an unacknowledged new process blocks the bake until it exits, and does not fail the node', t => {
  const driver = baking()
  driver.register(process('mail'))
  driver.pass(BAKE_MS)
  t.false(isBaked(driver))
  stop(driver, process('mail'))
  t.true(isBaked(driver))
})

test('a process that starts during the bake and is restarted by a supervisor counts as a service', t => {
  const driver = baking([])
  start(driver, shop(1))
  driver.pass(BAKE_MS / 2)
  stop(driver, shop(1))
  driver.pass(RESTART_MS - 1)
  t.false(isBaked(driver))
  start(driver, shop(2))
  stop(driver, shop(2))
  driver.pass(2 * BAKE_MS)
  t.like(driver.report.programs, [{ state: 'gone', baking: true, restarts: 1 }])
})

test('an agent restart keeps the uptime of a process that kept running', t => {
  const driver = baking()
  const heldActivation = driver.served?.activation
  driver.pass(BAKE_MS - 1_000)
  driver.crash()
  driver.pass(1_000)
  t.false(isBaked(driver), 'the process has not reconnected yet')
  driver.send({ type: 'REGISTERED', registration: shop(1), heldActivation })
  t.true(isBaked(driver))
})

test('a clean reboot retains crash counts and adds none', t => {
  const driver = baking()
  crash(driver, shop(1))
  start(driver, shop(2))
  driver.send({ type: 'STOPPING' })
  driver.crash()
  driver.pass(RECONNECT_MS)
  start(driver, shop(3))
  t.like(driver.report, { progress: { phase: 'applied' }, programs: [{ baking: true, restarts: 2 }] })
  crash(driver, shop(3))
  start(driver, shop(4))
  t.is(driver.report.progress?.phase, 'rejected')
})

/** Reboots the host without a shutdown. Central then offers the candidate again. */
function powerCut(driver: GroupDriver, { isTorn = false } = {}): void {
  driver.crash(isTorn)
  driver.send({ type: 'LINK_UP' })
  driver.desire(wanted())
}

for (const isTorn of [false, true])
  test(`one power cut restarts the bake, and the second fails the node (torn write: ${isTorn})`, t => {
    const driver = baking()
    driver.pass(BAKE_MS - 1)
    driver.crash(isTorn)
    driver.pass(2 * BAKE_MS)
    t.like(driver.report.programs, [{ baking: true }], 'the process has not started yet')
    start(driver, shop(2))
    driver.pass(BAKE_MS - 1)
    t.like(driver.report, { active: 2, programs: [{ baking: true, crashes: 1 }] })
    driver.pass(1)
    t.true(isBaked(driver))
    powerCut(driver, { isTorn })
    driver.register(shop(3))
    t.like(driver.report, { active: 1, progress: { phase: 'rejected' } })
  })

for (const prepare of [false, true])
  for (const first of ['central', 'the process'])
    test(`a host that dies at loading fails, if ${first} connects first (prepare: ${prepare})`, t => {
      const driver = new GroupDriver()
      const instance = (n: number) => process('shop', String(n), prepare)
      driver.desire({ committed: one })
      start(driver, instance(1))
      driver.desire(wanted())
      for (const n of [2, 3]) {
        t.not(driver.report.progress?.phase, 'rejected')
        driver.crash()
        if (first === 'central') driver.desire(wanted())
        driver.register(instance(n))
        driver.desire(wanted())
      }
      t.is(driver.served?.revision, 1)
      t.regex(driver.report.progress?.reason ?? '', /^crash-loop: shop crashed 2 times/)
      driver.desire({ ...wanted(), retry: 1 })
      t.not(driver.report.progress?.phase, 'rejected', 'a retry resets the count')
    })

test('power cuts count without central, although no process had run when the agent restarted', t => {
  const driver = baking([])
  for (const n of [1, 2, 3]) {
    t.is(driver.served?.revision, 2)
    driver.crash()
    driver.register(shop(n))
  }
  t.is(driver.served?.revision, 1)
})

test('a second activation after a reboot waits for the services of the first', t => {
  const driver = new GroupDriver()
  driver.desire({ committed: one })
  start(driver, shop(1))
  driver.desire(wanted())
  stop(driver, shop(1))
  powerCut(driver, { isTorn: true })
  driver.pass(2 * BAKE_MS)
  t.like(driver.report, { active: 2, programs: [{ state: 'gone', baking: true, crashes: undefined }] })
})

test('a process that dies just before its agent has crashed once', t => {
  const driver = baking()
  crash(driver, shop(1))
  powerCut(driver)
  powerCut(driver)
  start(driver, shop(2))
  t.like(driver.report.programs, [{ crashes: 1 }])
})

test('a process that survives its killed agent has not crashed, however late it reconnects', t => {
  const driver = baking([shop(1)], 0)
  const heldActivation = driver.served?.activation
  driver.crash()
  driver.crash()
  driver.pass(10 * RECONNECT_MS)
  driver.send({ type: 'REGISTERED', registration: shop(1), heldActivation })
  t.like(driver.report, { active: 2, programs: [{ crashes: undefined }] })
})

test('a surviving worker disproves the crash that its new sibling suggested', t => {
  const driver = baking([shop(1), shop(2)])
  const heldActivation = driver.served?.activation
  driver.crash()
  start(driver, shop(3))
  t.like(driver.report.programs, [{ crashes: 1 }])
  driver.send({ type: 'REGISTERED', registration: shop(1), heldActivation })
  t.like(driver.report.programs, [{ crashes: undefined }])
})

test('the next policy of a rollout may require a longer bake', t => {
  const driver = baking()
  driver.pass(BAKE_MS)
  driver.desire(wanted(2 * BAKE_MS))
  t.false(isBaked(driver))
  driver.pass(BAKE_MS)
  t.true(isBaked(driver))
})

test('after the commit, neither a stopped process nor infrequent crashes fail the node', t => {
  const driver = baking([shop(1), process('mail')])
  stop(driver, process('mail'))
  driver.desire({ committed: two })
  for (let instance = 1; instance <= 3; instance++) {
    driver.pass(60_000)
    crash(driver, shop(instance))
    start(driver, shop(instance + 1))
  }
  t.true(isBaked(driver))
  t.like(driver.report.programs, { length: 1 })
})

test('crashes are counted on a committed revision, but not a reconnect, a clean stop or a replaced worker', t => {
  const driver = new GroupDriver()
  const exits = () => driver.reports.at(-1)?.programs?.map(program => program.exits)
  driver.desire({ committed: one })
  start(driver, shop(1))
  crash(driver, shop(1))
  start(driver, shop(1))
  start(driver, shop(2))
  crash(driver, shop(1))
  stop(driver, shop(2))
  start(driver, shop(3))
  driver.pass(BAKE_MS)
  t.deepEqual(exits(), [undefined])
  crash(driver, shop(3))
  start(driver, shop(4))
  t.deepEqual(exits(), [1])
  crash(driver, shop(4))
  driver.pass(GONE_AFTER_MS)
  t.deepEqual(exits(), [2])
  start(driver, shop(5))
  t.deepEqual(exits(), [2])
})

const health = (driver: GroupDriver, registration: Registration, unhealthy?: string) =>
  driver.send({ type: 'STATUS', registration, status: { state: 'running', said: undefined, unhealthy } })

test('unhealthy time is no uptime, also after a complete bake', t => {
  const driver = baking([shop(1), shop(2)])
  driver.pass(BAKE_MS - 1)
  for (const leftMs of [1, 0]) {
    health(driver, shop(2), 'no database')
    driver.pass(APPLY_TIMEOUT_MS - 1)
    t.like(driver.reports.at(-1)?.programs, [{ state: 'running', unhealthy: true, said: 'no database' }])
    t.false(isBaked(driver))
    health(driver, shop(2))
    t.is(isBaked(driver), leftMs === 0)
    driver.pass(leftMs)
    t.true(isBaked(driver))
  }
})

for (const [bakeMs, limitMs] of [
  [BAKE_MS, APPLY_TIMEOUT_MS],
  [1_000, UNHEALTHY_MIN_MS],
] as const)
  test(`a process that stays unhealthy for ${limitMs} ms of a bake of ${bakeMs} ms fails the node`, t => {
    const driver = baking()
    driver.desire(wanted(bakeMs))
    health(driver, shop(1), 'no database')
    driver.pass(limitMs - 1)
    health(driver, shop(1), 'still no database')
    t.is(driver.report.progress?.phase, 'applied')
    driver.pass(1)
    t.like(driver.report, { active: 1, progress: { phase: 'rejected' }, fallback: { reason: 'unhealthy' } })
    t.regex(driver.report.progress?.reason ?? '', /shop did not recover during the bake: still no database/)
  })

test('a graceful stop of an unhealthy process counts as a crash', t => {
  const driver = baking()
  for (const instance of [1, 2]) {
    driver.pass(BAKE_MS / 2)
    health(driver, shop(instance), 'no database')
    stop(driver, shop(instance))
    driver.pass(GONE_AFTER_MS)
    if (instance === 1) start(driver, shop(2))
  }
  t.regex(driver.report.progress?.reason ?? '', /shop crashed 2 times during the bake: no database/)
  t.like(driver.report.programs, [{ exits: 2 }])
})

for (const [ending, reason] of [
  ['recovers', undefined],
  ['stays unhealthy', 'shop did not become healthy in time: no database'],
  ['is stopped', 'shop: no database'],
] as const)
  test(`the acknowledgement of an unhealthy process is held back, and it ${ending}`, t => {
    const driver = new GroupDriver()
    driver.desire({ committed: one })
    start(driver, shop(1))
    driver.desire({ committed: one, candidate: candidate(two, true) })
    health(driver, shop(1), 'no database')
    driver.acknowledge(shop(1))
    if (ending === 'is stopped') stop(driver, shop(1))
    driver.pass(APPLY_TIMEOUT_MS - 1)
    t.is(driver.report.progress?.phase, 'activated')
    if (ending === 'recovers') health(driver, shop(1))
    driver.pass(1)
    t.like(driver.report.progress, { phase: reason === undefined ? 'applied' : 'rejected', reason })
  })

for (const phase of ['before', 'after'])
  test(`a process that is blocked ${phase} its acknowledgement has no deadline, and then gets a new one`, t => {
    const driver = new GroupDriver()
    driver.desire({ committed: one })
    start(driver, shop(1))
    driver.desire(wanted())
    if (phase === 'after') driver.acknowledge(shop(1))
    const status = { state: 'running', said: undefined, unhealthy: 'no API', blocked: true } as const
    driver.send({ type: 'STATUS', registration: shop(1), status })
    driver.pass(2 * BAKE_MS)
    t.false(isBaked(driver))
    health(driver, shop(1), 'no database')
    driver.pass(APPLY_TIMEOUT_MS - 1)
    t.not(driver.report.progress?.phase, 'rejected')
    driver.pass(1)
    t.is(driver.report.progress?.phase, 'rejected')
  })

test('a service that stopped cleanly holds the bake only while it is listed', t => {
  const driver = baking()
  driver.desire({ ...wanted(), processes: ['shop'] })
  driver.register(process('store'))
  driver.acknowledge(process('store'))
  stop(driver, process('shop'))
  driver.pass(BAKE_MS)
  t.false(isBaked(driver))
  driver.desire({ ...wanted(), processes: ['store'] })
  t.true(isBaked(driver))
  t.deepEqual(driver.report.ended, ['shop'])
})

test('an unlisted process that starts during the bake holds it only until it acknowledges', t => {
  const driver = baking()
  driver.desire({ ...wanted(), processes: ['shop'] })
  driver.register(process('mailer'))
  driver.pass(BAKE_MS)
  t.false(isBaked(driver))
  driver.acknowledge(process('mailer'))
  t.true(isBaked(driver))
})
