import test from 'ava'
import { policyRunAddress } from '../../../actors/vocabulary/addresses.ts'
import type { Kernel } from '../kernel/kernel.ts'
import { ADMIN } from './engine.test.kit.ts'
import { foldedAs, foldNext } from './folded-as.test.kit.ts'
import { PolicyStory } from './policies.test.kit.ts'

const MINUTE = 60_000
const HOUR = 60 * MINUTE

/** The first of six nodes is offered the second revision. */
async function firstWave(): Promise<PolicyStory> {
  const story = await PolicyStory.begin(
    '{ uses: gradual, with: { waves: [1, "100%"], bake: 2m, progressTimeout: 10m } }',
  )
  await story.publish('two')
  return story
}

test('a freeze takes no time from the rollouts that it holds up', async t => {
  const story = await firstWave()
  const { engine } = story
  await story.wait(9 * MINUTE)
  await engine.submit(ADMIN, 'freeze', {})
  await story.wait(5 * HOUR)
  await engine.submit(ADMIN, 'thaw', {})
  await story.wait(MINUTE / 2)
  t.is(engine.group('web').candidate?.revision, 2, 'half a minute of its ten is left')
  await story.wait(MINUTE)
  const run = engine.leader.view.get(policyRunAddress('web', 2))
  t.is(run?.snapshot.value, 'paused', 'then its time is up, and nobody refused')
  await engine.stop()
})

test('what begins to wait in a freeze has all of its time after it', async t => {
  const story = await firstWave()
  const { engine } = story
  const [first = ''] = story.offered()
  await engine.submit(ADMIN, 'freeze', {})
  await story.wait(3 * HOUR)
  await engine.applied('web', 2, first)
  await story.wait(HOUR)
  await engine.submit(ADMIN, 'thaw', {})
  await story.wait(MINUTE)
  t.deepEqual(story.offered(), [first], 'it bakes for two minutes, none of them frozen')
  await story.wait(MINUTE + 1)
  t.is(story.offered().length, 6)
  await engine.stop()
})

test('canaries are watched in a freeze, too: what fails goes back', async t => {
  const story = await PolicyStory.begin('{ uses: canary, with: { cohort: 2, bake: 5m, checkEvery: 1m } }')
  const { engine } = story
  await story.publish('two')
  await story.passWave(2)
  await engine.submit(ADMIN, 'freeze', {})
  await story.wait(10 * MINUTE)
  t.is(story.offered().length, 2, 'all is well, and their time stands still')
  engine.verdict = 'failed'
  await story.wait(MINUTE)
  t.like(engine.group('web').committed, { revision: 3, restores: 1 })
  await engine.stop()
})

test('a freeze of an older central takes its time until the upgrade, and none after it', async t => {
  const story = await firstWave()
  await story.engine.submit(ADMIN, 'freeze', {})
  await story.engine.stop()
  const kernel = await foldedAs(4, story.engine)
  const before = dueMs(kernel)
  foldNext(kernel, 5, 'claim', 8 * MINUTE)
  foldNext(kernel, 5, 'claim', HOUR)
  foldNext(kernel, 5, 'thaw', HOUR)
  t.is(dueMs(kernel) - before, 2 * HOUR)
})

/** When the policy of the second revision loses its patience. */
function dueMs({ state }: Kernel): number {
  const deadlines = Object.values(state.get(policyRunAddress('web', 2))?.deadlines ?? {})
  return Math.min(...deadlines.map(deadline => deadline.dueMs))
}
