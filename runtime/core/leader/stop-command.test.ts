import test from 'ava'
import { Pipeline } from './pipeline.test.kit.ts'
import { stopCommand } from './stop-command.ts'

test('a hint recommends the undo, and an abort only for a change that has none', async t => {
  const pipeline = await Pipeline.start(t)
  const { view } = pipeline.core.leader
  const first = pipeline.core.group('dev').committed ?? {}
  const job = await pipeline.set('/base', { pool: 2 })
  t.is(stopCommand(view, 'dev', { kind: 'apply', job }), `konor job undo ${job}`)
  t.is(stopCommand(view, 'dev', { kind: 'rollback', job }), 'konor rollout abort dev')
  t.is(stopCommand(view, 'dev', first), 'konor rollout abort dev')
})
