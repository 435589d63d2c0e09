import test from 'ava'
import { candidate, generation, GroupDriver, process } from './group-driver.test.kit.ts'

/** Runs one process on revision 1. */
function running(maxRestarts = 9) {
  const driver = new GroupDriver()
  let [instance, committed] = [0, generation(1)]
  const shop = () => process('shop', String(instance))
  const start = (): void => {
    instance++
    driver.register(shop())
    driver.acknowledge(shop())
  }
  driver.desire({ committed })
  start()
  return {
    start,
    offer(revision: number): void {
      const bake = { bakeMs: 600_000, maxRestarts }
      driver.desire({ committed, candidate: { ...candidate(generation(revision), true), bake } })
      driver.acknowledge(shop())
    },
    commit(revision: number, isRollback = false): void {
      committed = generation(revision)
      driver.desire({ committed, ...(isRollback && { immediate: [revision] }) })
      driver.acknowledge(shop())
    },
    crash(times: number, restartsLast = true): void {
      for (let left = times; left > 0; left--) {
        driver.pass(40_000)
        driver.send({ type: 'DISCONNECTED', registration: shop() })
        if (left > 1 || restartsLast) start()
      }
    },
    status() {
      const { exits, looping = false } = driver.report.programs?.at(0) ?? {}
      return { active: driver.report.active, exits, looping }
    },
  }
}

test('a rollback ends the loop of its candidate, and keeps the total of crashes', t => {
  const { offer, commit, crash, status } = running()
  offer(2)
  crash(3)
  t.deepEqual(status(), { active: 2, exits: 3, looping: true })
  commit(3, true)
  t.deepEqual(status(), { active: 3, exits: 3, looping: false })
  crash(2)
  t.false(status().looping)
  crash(1)
  t.true(status().looping)
})

test('candidates from which the node fell back form no loop together', t => {
  const { offer, commit, crash, status } = running(1)
  for (const revision of [2, 4]) {
    offer(revision)
    crash(2)
    t.like(status(), { active: revision - 1, looping: false })
    commit(revision + 1, true)
  }
  t.deepEqual(status(), { active: 5, exits: 4, looping: false })
})

test('a crash that is counted only after the rollback belongs to the candidate', t => {
  const { offer, commit, crash, start, status } = running()
  crash(2)
  offer(2)
  crash(1, false)
  commit(3, true)
  start()
  t.deepEqual(status(), { active: 3, exits: 3, looping: false })
  crash(1)
  t.true(status().looping)
})

test('a loop that began before the candidate outlasts its rollback', t => {
  const { offer, commit, crash, status } = running()
  crash(3)
  offer(2)
  crash(1)
  commit(3, true)
  t.deepEqual(status(), { active: 3, exits: 4, looping: true })
})

test('the crashes on a candidate stay if it commits, even if the node missed that', t => {
  for (const next of [2, 3]) {
    const { offer, commit, crash, status } = running()
    offer(2)
    crash(3)
    commit(next)
    offer(4)
    commit(5, true)
    t.like(status(), { active: 5, looping: true })
  }
})
