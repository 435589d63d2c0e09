import test from 'ava'
import { writesOf } from '../../server/central/writes/writes.test.kit.ts'
import { ADMIN } from './engine.test.kit.ts'
import { PolicyStory } from './policies.test.kit.ts'

test('two simultaneous promotions of the same wave release one wave', async t => {
  const story = await PolicyStory.begin(
    '{ uses: gradual, with: { waves: [1, 50%, 100%], bake: 1m, promote: manual } }',
  )
  const promote = (wave: number) => writesOf(story.engine).rollout('web', 'promote', ADMIN, undefined, wave)
  await story.publish('two')
  await story.passWave(2)
  await story.wait(61_000)
  const both = await Promise.allSettled([promote(1), promote(1)])
  t.deepEqual(
    both.map(({ status }) => status),
    ['fulfilled', 'rejected'],
  )
  await story.engine.quiet()
  await story.passWave(2)
  await story.wait(61_000)
  await t.throwsAsync(promote(1), { code: 'KONOR_ENGINE_NOT_POSSIBLE', message: /wave 1: .* is at wave 2/ })
  t.is(story.offered().length, 3)
  await promote(2)
  await story.engine.quiet()
  t.is(story.offered().length, 6)
  await story.engine.stop()
})
