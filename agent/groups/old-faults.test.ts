import test from 'ava'
import { candidate, generation, GroupDriver, process } from './group-driver.test.kit.ts'

const committed = generation(1)

function running(): GroupDriver {
  const driver = new GroupDriver()
  driver.desire({ committed })
  driver.pass(60_000)
  return driver
}

function start(driver: GroupDriver, name: string) {
  const registration = process(name, String(driver.nowMs))
  driver.register(registration)
  driver.acknowledge(registration)
  return registration
}

function crashLoop(driver: GroupDriver, name = 'app'): void {
  for (let crashes = 0; crashes < 3; crashes++) {
    driver.send({ type: 'DISCONNECTED', registration: start(driver, name) })
    driver.pass(4_000)
  }
}

function offer(driver: GroupDriver, revision: number, excused: boolean): void {
  const bake = { bakeMs: 600_000, maxRestarts: 2 }
  const offered = { ...candidate(generation(revision), true), bake }
  driver.desire({ committed, candidate: offered, ...(excused && { excused }) })
}

test('an excused crash loop causes no fallback, even once the excuse has ended', t => {
  const driver = running()
  crashLoop(driver)
  offer(driver, 2, true)
  crashLoop(driver)
  start(driver, 'app')
  driver.pass(60_000)
  offer(driver, 2, false)
  t.is(driver.served?.revision, 2)
  crashLoop(driver, 'mailer')
  t.is(driver.served?.revision, 1)
})

for (const [title, name, excused] of [
  ['an old crash loop without an excuse', 'app', false],
  ['a new crash loop on an excused node', 'mailer', true],
] as const)
  test(`${title} causes a fallback`, t => {
    const driver = running()
    crashLoop(driver)
    offer(driver, 2, excused)
    crashLoop(driver, name)
    t.is(driver.served?.revision, 1)
  })

test('the crashes on a rejected candidate do not excuse those on its retry', t => {
  const driver = running()
  offer(driver, 2, false)
  crashLoop(driver)
  offer(driver, 3, true)
  t.is(driver.served?.revision, 3)
  crashLoop(driver)
  t.is(driver.served?.revision, 1)
})

for (const name of ['app', 'unlisted'])
  test(`a new node withdraws its rejection once the crash loop of ${name} has ended`, t => {
    const driver = new GroupDriver()
    driver.desire({ committed, processes: ['app'] })
    const others = name === 'app' ? [] : [start(driver, 'app')]
    for (let loops = 0; loops < 5; loops++) {
      crashLoop(driver, name)
      t.like(driver.report.progress, { phase: 'rejected' })
    }
    const recovered = start(driver, name)
    t.is(driver.served?.activation, 1)
    driver.pass(60_000)
    for (const one of [recovered, ...others]) driver.acknowledge(one)
    t.like(driver.report.progress, { phase: 'applied' })
  })

test('a crash loop outlasts a restart of the agent, until the process stays up', t => {
  const driver = running()
  const loopsAfterRestart = (): boolean => {
    driver.crash()
    start(driver, 'app')
    return driver.report.programs?.[0]?.looping === true
  }
  crashLoop(driver)
  t.true(loopsAfterRestart())
  driver.pass(45_000)
  t.false(loopsAfterRestart())
})

for (const when of ['before the acknowledgement', 'during the bake', 'without central'])
  test(`an excuse outlasts a restart of the agent ${when}`, t => {
    const driver = running()
    crashLoop(driver)
    if (when === 'before the acknowledgement') start(driver, 'app')
    offer(driver, 2, true)
    if (when !== 'before the acknowledgement') crashLoop(driver)
    driver.crash()
    if (when !== 'without central') {
      driver.send({ type: 'LINK_UP' })
      offer(driver, 2, true)
    }
    crashLoop(driver)
    crashLoop(driver)
    t.is(driver.served?.revision, 2)
    crashLoop(driver, 'mailer')
    start(driver, 'mailer')
    t.is(driver.served?.revision, 1)
  })

for (const [downMs, looping] of [
  [1_000, true],
  [86_400_000, undefined],
] as const)
  test(`a stored crash loop ages from its last crash (down for ${downMs} ms)`, t => {
    const driver = running()
    while (driver.nowMs < 20 * 60_000) crashLoop(driver)
    driver.nowMs += downMs
    driver.crash()
    start(driver, 'app')
    t.is(driver.report.programs?.[0]?.looping, looping)
  })
