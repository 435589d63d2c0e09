import test from 'ava'
import type { DesiredState } from '../../actors/domain/desired-state.ts'
import { isBaking } from './bake.ts'
import { wakeAtMs } from './group-core.ts'
import { APPLY_TIMEOUT_MS, candidate, generation, GroupDriver, process } from './group-driver.test.kit.ts'
import type { Registration } from './group-service.ts'

const BAKE_MS = 2_000
const RESTART = { restartRequired: ['url'], restart: true } as const
const [old, sibling, fresh] = [process('shop'), process('shop', 'sibling'), process('shop', 'fresh')]

function inTrial(instances: readonly Registration[], fields: Partial<DesiredState> = {}) {
  const driver = new GroupDriver()
  driver.desire({ committed: generation(1), ...fields })
  driver.register(...instances)
  for (const one of instances) driver.acknowledge(one)
  const trial = { ...candidate(generation(2), true), bake: { bakeMs: BAKE_MS, maxRestarts: 0 } }
  driver.desire({ committed: generation(1), candidate: trial, ...fields })
  const hasTurn = (one: Registration) => driver.receivedBy(one).includes('restart')
  const leave = (registration: Registration) => {
    driver.send({ type: 'BYE', registration })
    driver.pass(30 * APPLY_TIMEOUT_MS)
  }
  const status = () => `${driver.report.progress?.phase} ${isBaking(driver.state.bake) ? 'baking' : 'idle'}`
  return { driver, hasTurn, leave, status }
}

for (const processes of [[], ['shop'], ['other']])
  test(`only the replacement applies and bakes a trial, in a group that lists [${processes.join()}]`, t => {
    const { driver, hasTurn, leave, status } = inTrial([old], { processes })
    driver.acknowledge(old, RESTART)
    t.true(hasTurn(old))
    driver.pass(2 * BAKE_MS)
    t.is(status(), 'activated baking')
    leave(old)
    const listed = driver.report.programs?.find(one => one.process === 'shop')
    t.like(listed, { baking: true, young: undefined, stopped: undefined, crashes: undefined })
    t.is(status(), 'activated baking')
    driver.register(fresh)
    driver.pass(APPLY_TIMEOUT_MS - 1)
    driver.acknowledge(fresh)
    driver.pass(BAKE_MS - 1)
    t.is(status(), 'applied baking')
    driver.pass(1)
    t.is(status(), 'applied idle')
  })

test('the instances of one node restart one after the other', t => {
  const { driver, hasTurn, leave, status } = inTrial([old, sibling])
  for (const one of [old, sibling]) driver.acknowledge(one, RESTART)
  leave(old)
  t.true((wakeAtMs(driver.state) ?? Infinity) > driver.nowMs)
  driver.register(fresh)
  t.deepEqual([hasTurn(old), hasTurn(sibling)], [true, false])
  driver.acknowledge(fresh)
  t.true(hasTurn(sibling))
  leave(sibling)
  t.is(status(), 'activated baking')
  driver.register(process('shop', 'last'))
  driver.acknowledge(process('shop', 'last'))
  t.is(status(), 'applied baking')
})

for (const fault of ['rejects', 'hangs'])
  test(`a replacement that ${fault} fails the node, and its sibling stays up`, t => {
    const { driver, hasTurn, leave, status } = inTrial([old, sibling])
    for (const one of [old, sibling]) driver.acknowledge(one, RESTART)
    leave(old)
    driver.register(fresh)
    if (fault === 'hangs') driver.pass(APPLY_TIMEOUT_MS)
    else driver.acknowledge(fresh, { outcome: 'rejected' })
    t.deepEqual([status(), hasTurn(sibling)], ['rejected idle', false])
  })

test('an unhealthy process restarts for its fix, and that is no crash', t => {
  const { driver, leave, status } = inTrial([old])
  const unhealthy = { state: 'running', said: undefined, unhealthy: 'no database' } as const
  driver.send({ type: 'STATUS', registration: old, status: unhealthy })
  driver.acknowledge(old, RESTART)
  leave(old)
  driver.register(fresh)
  driver.acknowledge(fresh)
  t.is(status(), 'applied baking')
})

test('a process that connects late holds the bake until it returns', t => {
  const { driver, hasTurn, leave, status } = inTrial([])
  driver.register(old)
  driver.acknowledge(old, RESTART)
  leave(old)
  t.deepEqual([status(), hasTurn(old)], ['applied baking', true])
})

test('a rollback does not wait for the replacement, and grants no turn', t => {
  const { driver, hasTurn, leave } = inTrial([old, sibling])
  for (const one of [old, sibling]) driver.acknowledge(one, RESTART)
  leave(old)
  driver.desire({ committed: generation(3) })
  driver.acknowledge(sibling, RESTART)
  t.deepEqual([driver.report.progress, hasTurn(sibling)], [{ revision: 3, phase: 'applied' }, false])
})

test('a replacement that stops before it has started gives no sibling a turn', t => {
  const { driver, hasTurn, leave, status } = inTrial([old, sibling])
  for (const one of [old, sibling]) driver.acknowledge(one, RESTART)
  leave(old)
  driver.register(fresh)
  leave(fresh)
  t.deepEqual([status(), hasTurn(sibling)], ['rejected idle', false])
})

for (const isRunning of [true, false])
  test(`an instance that a deploy started first is the replacement if it still runs: ${isRunning}`, t => {
    const { driver, leave, status } = inTrial([old])
    driver.register(fresh)
    driver.acknowledge(old, RESTART)
    driver.acknowledge(fresh)
    if (!isRunning) driver.send({ type: 'BYE', registration: fresh })
    leave(old)
    t.is(status(), isRunning ? 'applied baking' : 'activated baking')
    driver.pass(BAKE_MS)
    t.is(status(), isRunning ? 'applied idle' : 'activated baking')
  })

test('a sibling that ran before the trial is no replacement', t => {
  const { driver, leave, status } = inTrial([old, sibling])
  driver.acknowledge(sibling)
  driver.acknowledge(old, RESTART)
  leave(old)
  t.is(status(), 'activated baking')
})

for (const returns of [true, false])
  test(`after an agent restart, a turn waits for a missing sibling that returns: ${returns}`, t => {
    const { driver, hasTurn, leave, status } = inTrial([old, sibling])
    for (const one of [old, sibling]) driver.acknowledge(one, RESTART)
    leave(old)
    const desired = { ...driver.state.desire }
    driver.crash()
    driver.send({ type: 'LINK_UP' })
    driver.desire(desired)
    driver.send({ type: 'REGISTERED', registration: sibling, heldActivation: 2 })
    driver.acknowledge(sibling, RESTART)
    driver.pass(APPLY_TIMEOUT_MS - 1)
    t.false(hasTurn(sibling))
    if (returns) {
      driver.register(fresh)
      driver.acknowledge(fresh)
    } else driver.pass(1)
    t.deepEqual([status(), hasTurn(sibling)], ['activated baking', true])
  })

test('an agent restart does not turn the requested exit into a crash', t => {
  const { driver, leave, status } = inTrial([old])
  driver.acknowledge(old, RESTART)
  leave(old)
  const desired = { ...driver.state.desire }
  driver.crash()
  driver.send({ type: 'LINK_UP' })
  driver.desire(desired)
  driver.pass(APPLY_TIMEOUT_MS - 1)
  driver.register(fresh)
  driver.acknowledge(fresh)
  t.is(status(), 'applied baking')
})
