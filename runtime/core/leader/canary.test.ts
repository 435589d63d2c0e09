import test from 'ava'
import { jobAddress } from '../../../actors/vocabulary/addresses.ts'
import { jobView } from '../../server/central/reads/job-view.ts'
import { rolloutView } from '../../server/central/reads/rollout-view.ts'
import { ADMIN } from './engine.test.kit.ts'
import { NODES, PolicyStory } from './policies.test.kit.ts'

const MINUTE = 61_000
const canary = (options = '') => `{ uses: canary, with: { cohort: 30%, bake: 5m, checkEvery: 1m${options} } }`

async function baked(options = '', verdict = 'passed'): Promise<PolicyStory> {
  const story = await PolicyStory.begin(canary(options))
  story.engine.verdict = verdict
  await story.publish('two')
  await story.passWave(2)
  await story.wait(5 * MINUTE)
  return story
}

test('canaries that are well hand over to the policy that decides the rest', async t => {
  const story = await PolicyStory.begin(canary(', then: eventual'))
  await story.publish('two')
  t.is((await story.passWave(2)).length, 2)
  await story.wait(MINUTE)
  t.is(story.offered().length, 2)
  await story.wait(5 * MINUTE)
  t.deepEqual(await story.passWave(2), NODES)
  t.is(story.committed, 2)
  await story.engine.stop()
})

test('how long it is watched is told, and not when it is looked at next', async t => {
  const story = await PolicyStory.begin(canary())
  await story.publish('two')
  await story.passWave(2)
  const { engine } = story
  const now = { timeMs: engine.leader.position.timeMs, wallMs: 0 }
  const view = rolloutView(engine.leader.view, engine.group('web'), now, 0)
  t.like(view, { phase: 'baking.watching', until: '1970-01-01T00:05:00.000Z' })
  await engine.stop()
})

test('a check that fails takes the candidate back at once', async t => {
  const story = await PolicyStory.begin(canary())
  await story.publish('two')
  await story.passWave(2)
  story.engine.verdict = 'failed'
  await story.wait(MINUTE)
  t.like(story.engine.group('web').committed, { revision: 3, restores: 1 })
  await story.engine.stop()
})

for (const verdict of ['inconclusive', 'unknown']) {
  test(`${verdict} is not healthy: a person decides`, async t => {
    const story = await baked('', verdict)
    t.is(story.offered().length, 2)
    t.is(story.committed, 1)
    const { view } = story.engine.leader
    const job = view.get(jobAddress(story.engine.group('web').candidate?.job ?? ''))
    t.regex(
      (job && jobView(story.engine.leader, job).reason) ?? '',
      /run konor rollout promote web or konor rollout abort web/,
    )
    await story.engine.submit(ADMIN, 'control', { group: 'web', action: 'promote' })
    t.deepEqual(await story.passWave(2), NODES)
    t.is(story.committed, 2)
    await story.engine.stop()
  })
}

test('canaries that fail while a person is waited for take it back', async t => {
  const story = await baked('', 'inconclusive')
  const [canary = ''] = story.offered()
  await story.engine.rejected('web', 2, canary)
  t.like(story.engine.group('web').committed, { revision: 3, restores: 1 })
  await story.engine.stop()
})

test('or it goes back, where that is wished', async t => {
  const story = await baked(', onInconclusive: rollback', 'unknown')
  t.is(story.committed, 3)
  await story.engine.stop()
})

test('a canary may hand over to a policy that wants everybody first: nobody else runs it before', async t => {
  const story = await baked(', then: strong')
  t.is(story.offered().length, 2, 'the canaries go on with it')
  await story.engine.staged('web', 2, ...NODES.filter(node => !story.offered().includes(node)))
  t.is(story.committed, 2)
  await story.engine.stop()
})
