import test from 'ava'
import { ADMIN } from '../../../core/leader/core.test.kit.ts'
import { Pipeline } from '../../../core/leader/pipeline.test.kit.ts'

test('after an automatic rollback, an undo of the group needs its target', async t => {
  const pipeline = await Pipeline.start(t)
  const { writes } = pipeline
  await pipeline.set('/dev', { checkout: 'off' })
  await pipeline.accept('dev')
  const { to } = await writes.undoTarget('dev', ADMIN.principal, undefined)
  const bad = await pipeline.set('/dev', { limit: 0 })
  await pipeline.reject('dev')
  await pipeline.accept('dev')
  const error = await t.throwsAsync(writes.rollback('dev', undefined, ADMIN), {
    message: /already rolled back/,
  })
  t.regex(Object(error).help, new RegExp(`konor job undo ${bad}.*konor rollout undo dev --to ${to}`))
  t.like(await writes.rollback('dev', to ?? undefined, ADMIN), { kind: 'rollback' })
})
