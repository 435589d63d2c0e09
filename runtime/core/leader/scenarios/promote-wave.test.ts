import test from 'ava'
import { writesOf } from '../../../server/central/writes/writes.test.kit.ts'
import { ADMIN } from '../core.test.kit.ts'
import { PolicyScenario } from './policies.test.kit.ts'

test('two simultaneous promotions of the same wave release only one wave', async t => {
  const scenario = await PolicyScenario.start(
    '{ uses: gradual, with: { waves: [1, 50%, 100%], bake: 1m, promote: manual } }',
  )
  const promote = (wave: number) => writesOf(scenario.core).rollout('web', 'promote', ADMIN, undefined, wave)
  await scenario.publish('two')
  await scenario.passWave(2)
  await scenario.wait(61_000)
  const both = await Promise.allSettled([promote(1), promote(1)])
  t.deepEqual(
    both.map(({ status }) => status),
    ['fulfilled', 'rejected'],
  )
  await scenario.core.quiet()
  await scenario.passWave(2)
  await scenario.wait(61_000)
  await t.throwsAsync(promote(1), { code: 'KONOR_ENGINE_NOT_POSSIBLE', message: /wave 1: .* is at wave 2/ })
  t.is(scenario.offered().length, 3)
  await promote(2)
  await scenario.core.quiet()
  t.is(scenario.offered().length, 6)
  await scenario.core.stop()
})
