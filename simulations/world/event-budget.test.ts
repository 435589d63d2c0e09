import test from 'ava'
import { EventBudget, LivelockError } from './event-budget.ts'
import { World } from './world.ts'

const PER_SECOND = 1_000

test('a program that wakes itself continuously fails the run as a livelock', async t => {
  for (const everyMs of [0, 0.05]) {
    const world = new World('restless', { eventsPerSecondMax: PER_SECOND })
    const again = (): void => void world.after(everyMs, again)
    again()
    const thrown = await t.throwsAsync(world.run(60_000), { instanceOf: LivelockError })
    t.regex(thrown.message, /possible livelock/)
    t.true(world.nowMs < 1_000)
  }
})

test('a sustained rate at the per-second limit is not a livelock', t => {
  const budget = new EventBudget(PER_SECOND)
  t.notThrows(() => {
    for (let event = 0; event < 20 * PER_SECOND; event++) budget.take((event * 1_000) / PER_SECOND)
  })
})
