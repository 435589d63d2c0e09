import test from 'ava'
import { stopCommand } from './stop-command.ts'

test('a hint recommends the undo, and an abort only for a change that has none', t => {
  t.is(stopCommand('web', { kind: 'apply', job: 'j2', revision: 2 }), 'konor job undo j2')
  t.is(stopCommand('web', { kind: 'apply', job: 'j1', revision: 1 }), 'konor rollout abort web')
  t.is(stopCommand('web', { kind: 'rollback', job: 'j3', revision: 3 }), 'konor rollout abort web')
})
