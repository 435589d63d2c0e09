import test from 'ava'
import { wakeAtMs } from './group-core.ts'
import { APPLY_TIMEOUT_MS, candidate, generation, GroupDriver, process } from './group-driver.test.kit.ts'
import { digestOfActivation } from './group-views.ts'

const codesOf = ({ reports }: GroupDriver): string | undefined =>
  reports
    .at(-1)
    ?.outcomes?.map(one => `${one.process} ${one.code}`)
    .join(', ')

for (const phase of ['prepare', 'applied'] as const) {
  const named = (name: string) => process(name, '1', phase === 'prepare')

  /** `a` rejects the candidate before `b` and `c` answer. */
  function rejected(isDiskSlow = false) {
    const driver = new GroupDriver()
    driver.desire({ committed: generation(1) })
    driver.register(...['a', 'b', 'c'].map(named))
    for (const name of 'abc') driver.acknowledge(named(name))
    driver.desire({ committed: generation(1), candidate: candidate(generation(2), true) })
    const { activation } = driver.state.record
    const answer = (name: string, outcome: 'ok' | 'rejected'): void =>
      driver.acknowledge(named(name), { phase, activation, outcome })
    driver.holding = isDiskSlow
    answer('a', 'rejected')
    return { driver, answer, activation }
  }

  test(`${phase}: answers after the first rejection are reported, and survive a restart`, t => {
    const { driver, answer, activation } = rejected()
    t.is(codesOf(driver), 'a rejected, b pending, c pending')
    t.is(digestOfActivation(driver.state, activation), generation(2).digest)
    answer('b', 'rejected')
    t.is(codesOf(driver), 'a rejected, b rejected, c pending')
    driver.crash()
    t.deepEqual(
      driver.report.outcomes?.map(({ code }) => code),
      ['rejected', 'rejected'],
    )
  })

  test(`${phase}: answers during the write of a rejection are reported`, t => {
    const { driver, answer } = rejected(true)
    answer('b', 'rejected')
    answer('c', 'ok')
    while (driver.held.length > 0) driver.release()
    t.is(codesOf(driver), 'a rejected, b rejected, c accepted')
    t.is(driver.state.failedRound, null)
  })

  for (const [type, outcome] of [
    ['BYE', ''],
    ['DISCONNECTED', ', c disconnected'],
  ] as const)
    test(`${phase}: no process is pending after ${type} and the deadline`, t => {
      const { driver } = rejected()
      driver.send({ type, registration: named('c') })
      const endMs = driver.nowMs + 2 * APPLY_TIMEOUT_MS
      const dueMs = (): number => wakeAtMs(driver.state) ?? Infinity
      while (dueMs() < endMs) driver.pass(Math.max(1, dueMs() - driver.nowMs))
      t.is(codesOf(driver), `a rejected, b unacknowledged${outcome}`)
    })
}
