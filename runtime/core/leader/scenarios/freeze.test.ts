import test from 'ava'
import { policyRunAddress } from '../../../../actors/domain/addresses.ts'
import type { Kernel } from '../../kernel/kernel.ts'
import { ADMIN } from '../core.test.kit.ts'
import { foldedAs, foldNext } from '../folded-as.test.kit.ts'
import { PolicyScenario } from './policies.test.kit.ts'

const MINUTE = 60_000
const HOUR = 60 * MINUTE

/** Offers the second revision to the first of six nodes. */
async function firstWave(): Promise<PolicyScenario> {
  const scenario = await PolicyScenario.start(
    '{ uses: gradual, with: { waves: [1, "100%"], bake: 2m, progressTimeout: 10m } }',
  )
  await scenario.publish('two')
  return scenario
}

test("a freeze does not count against a rollout's timeout", async t => {
  const scenario = await firstWave()
  const { core } = scenario
  await scenario.wait(9 * MINUTE)
  await core.submit(ADMIN, 'freeze', {})
  await scenario.wait(5 * HOUR)
  await core.submit(ADMIN, 'thaw', {})
  await scenario.wait(MINUTE / 2)
  t.is(core.group('web').candidate?.revision, 2, 'half a minute of its ten is left')
  await scenario.wait(MINUTE)
  const run = core.leader.view.get(policyRunAddress('web', 2))
  t.is(run?.snapshot.value, 'paused', 'then it times out without a rejection')
  await core.stop()
})

test('a timer that starts during a freeze runs in full after the thaw', async t => {
  const scenario = await firstWave()
  const { core } = scenario
  const [first = ''] = scenario.offered()
  await core.submit(ADMIN, 'freeze', {})
  await scenario.wait(3 * HOUR)
  await core.applied('web', 2, first)
  await scenario.wait(HOUR)
  await core.submit(ADMIN, 'thaw', {})
  await scenario.wait(MINUTE)
  t.deepEqual(scenario.offered(), [first], 'it bakes for two minutes, none of them frozen')
  await scenario.wait(MINUTE + 1)
  t.is(scenario.offered().length, 6)
  await core.stop()
})

test('canary checks continue during a freeze, and a failure rolls back', async t => {
  const scenario = await PolicyScenario.start(
    '{ uses: canary, with: { cohort: 2, bake: 5m, checks: [{ metric: errorRate, max: 1 }] } }',
  )
  const { core } = scenario
  await scenario.publish('two')
  await scenario.passWave(2)
  await core.submit(ADMIN, 'freeze', {})
  await scenario.wait(10 * MINUTE)
  t.is(scenario.offered().length, 2, 'they are healthy, and their timers are paused')
  core.verdict = 'failed'
  await scenario.wait(MINUTE)
  t.like(core.group('web').committed, { revision: 3, restores: 1 })
  await core.stop()
})

test('a freeze from an older fold version stops deadlines only from the upgrade on', async t => {
  const scenario = await firstWave()
  await scenario.core.submit(ADMIN, 'freeze', {})
  await scenario.core.stop()
  const kernel = await foldedAs(4, scenario.core)
  const before = dueMs(kernel)
  foldNext(kernel, 5, 'claim', 8 * MINUTE)
  foldNext(kernel, 5, 'claim', HOUR)
  foldNext(kernel, 5, 'thaw', HOUR)
  t.is(dueMs(kernel) - before, 2 * HOUR)
})

/** Returns the earliest deadline of the second revision's policy. */
function dueMs({ state }: Kernel): number {
  const deadlines = Object.values(state.get(policyRunAddress('web', 2))?.deadlines ?? {})
  return Math.min(...deadlines.map(deadline => deadline.dueMs))
}
