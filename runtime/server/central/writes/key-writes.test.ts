import test from 'ava'
import { ADMIN, TestEngine } from '../../../core/leader/engine.test.kit.ts'
import { KEYS_MAX } from '../../../core/leader/commands/keys.ts'
import { writesOf } from './writes.test.kit.ts'

test('neither the names nor the number of expired keys keep anybody from making one', async t => {
  const engine = await TestEngine.start()
  const writes = writesOf(engine)
  const make = (name: string) => writes.createApiKey({ name, expiresInMs: 1_000 }, ADMIN)
  const names = Array.from({ length: KEYS_MAX }, (_, index) => `ci-${index}`)
  const [first] = await Promise.all(names.map(make))
  await t.throwsAsync(make('ci-0'), { code: 'KONOR_ENGINE_NOT_POSSIBLE' })
  await t.throwsAsync(make('one-more'), { code: 'KONOR_ENGINE_QUEUE_FULL' })
  engine.clock.advanceBy(2_000)
  t.not((await make('ci-0')).key, first?.key)
  t.is((await make('one-more')).id, 'one-more')
  await engine.stop()
})
