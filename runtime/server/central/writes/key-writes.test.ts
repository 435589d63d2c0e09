import test from 'ava'
import { ADMIN, TestCore } from '../../../core/leader/core.test.kit.ts'
import { KEYS_MAX } from '../../../core/leader/commands/keys.ts'
import { writesOf } from './writes.test.kit.ts'

test('expired keys do not block a new key by name or by count', async t => {
  const core = await TestCore.start()
  const writes = writesOf(core)
  const make = (name: string) => writes.createApiKey({ name, expiresInMs: 1_000 }, ADMIN)
  const names = Array.from({ length: KEYS_MAX }, (_, index) => `ci-${index}`)
  const [first] = await Promise.all(names.map(make))
  await t.throwsAsync(make('ci-0'), { code: 'KONOR_ENGINE_NOT_POSSIBLE' })
  await t.throwsAsync(make('one-more'), { code: 'KONOR_ENGINE_QUEUE_FULL' })
  core.clock.advanceBy(2_000)
  t.not((await make('ci-0')).key, first?.key)
  t.is((await make('one-more')).id, 'one-more')
  await core.stop()
})
