import test from 'ava'
import type { DesiredState } from '../../actors/domain/desired-state.ts'
import { APPLY_TIMEOUT_MS, candidate, generation, GroupDriver, process } from './group-driver.test.kit.ts'

const [one, two, three] = [generation(1), generation(2), generation(3)]
const shop = (instance: number) => process('shop', String(instance))
const UNDO = { committed: two, immediate: [2] }
const URGENT = { committed: one, candidate: candidate(two, true), immediate: [2] }

/** A node whose healthy process has yet to acknowledge revision 2. */
function pending(wanted: Partial<DesiredState>): GroupDriver {
  const driver = new GroupDriver()
  driver.desire({ committed: one })
  driver.register(shop(1))
  driver.acknowledge(shop(1))
  driver.pass(60_000)
  driver.desire(wanted)
  return driver
}

for (const [name, wanted] of Object.entries({ 'an undo': UNDO, 'an urgent change': URGENT }))
  test(`${name} outlasts a restart without central, and is applied only once acknowledged`, t => {
    const driver = pending(wanted)
    driver.crash()
    t.like(driver.served, { revision: 2, activation: 2, mark: { kind: 'immediate' } })
    driver.pass(600_000)
    t.like(driver.report, { fallback: null, progress: { phase: 'activated' } })
    driver.register(shop(2))
    driver.acknowledge(shop(2))
    t.like(driver.report.progress, { revision: 2, phase: 'applied' })
  })

test('a later change stays after a restart only if the fallback would lose the mitigation', t => {
  for (const isAcknowledged of [false, true]) {
    const driver = pending(UNDO)
    if (isAcknowledged) driver.acknowledge(shop(1))
    driver.desire({ ...UNDO, candidate: candidate(three, true) })
    driver.crash()
    t.is(driver.served?.revision, isAcknowledged ? 2 : 3)
  }
})

test('an instance that never returns after the restart holds its sibling only for the apply timeout', t => {
  const driver = pending(UNDO)
  driver.register(shop(2))
  const wanted = {
    ...UNDO,
    candidate: { ...candidate(three, true), bake: { bakeMs: 600_000, maxRestarts: 1 } },
  }
  driver.desire(wanted)
  driver.crash()
  driver.send({ type: 'LINK_UP' })
  driver.desire(wanted)
  driver.register(shop(1))
  driver.acknowledge(shop(1), { restartRequired: ['url'], restart: true })
  const hasTurn = (): boolean => driver.receivedBy(shop(1)).includes('restart')
  driver.pass(APPLY_TIMEOUT_MS - 1)
  t.false(hasTurn())
  driver.pass(30_000)
  t.true(hasTurn())
})

test('a restart falls back from a mitigation that a process rejected', t => {
  const driver = pending(URGENT)
  driver.acknowledge(shop(1), { outcome: 'rejected' })
  driver.crash()
  t.like(driver.report, { active: 1, progress: { phase: 'rejected' } })
})

test('a process that keeps crashing on the mitigation after the restart causes a fallback', t => {
  const driver = pending(UNDO)
  driver.crash()
  for (const instance of [2, 3, 4]) {
    t.is(driver.served?.revision, 2)
    driver.register(shop(instance))
    driver.send({ type: 'DISCONNECTED', registration: shop(instance) })
  }
  t.deepEqual(driver.report.fallback, { from: 2, reason: 'crash-loop' })
})

test('the third crash of the host causes a fallback, and central can deliver the mitigation again', t => {
  const driver = pending(UNDO)
  for (let round = 0; round < 2; round++) {
    for (const instance of [2, 3, 4]) {
      t.is(driver.served?.revision, 2)
      driver.register(shop(instance))
      driver.crash()
    }
    t.like(driver.report, { active: 1, fallback: { from: 2, reason: 'restart-before-applied' } })
    driver.send({ type: 'LINK_UP' })
    driver.desire(UNDO)
  }
})

test('clean restarts of the agent never end a mitigation', t => {
  const driver = pending(UNDO)
  for (let restarts = 0; restarts < 5; restarts++) {
    driver.send({ type: 'STOPPING' })
    driver.crash()
  }
  t.is(driver.served?.revision, 2)
})

test('crashes of the host count against the bake of a mitigation', t => {
  const bake = { bakeMs: 600_000, maxRestarts: 1 }
  const driver = pending({ ...URGENT, candidate: { ...URGENT.candidate, bake } })
  for (const instance of [2, 3]) {
    t.is(driver.served?.revision, 2)
    driver.crash()
    driver.register(shop(instance))
  }
  t.like(driver.report, { active: 1, progress: { phase: 'rejected' } })
})

test('the lease of a mitigation that cuts the node off expires after the restart', t => {
  const driver = pending({ ...URGENT, candidate: { ...URGENT.candidate, leaseMs: 60_000 } })
  driver.crash()
  t.is(driver.served?.revision, 2)
  driver.pass(60_000)
  t.deepEqual(driver.report.fallback, { from: 2, reason: 'cut-off' })
})
