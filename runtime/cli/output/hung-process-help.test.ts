import test from 'ava'
import { hungProcessHelp } from './hung-process-help.ts'

test('a wait for a secret advises restoring the store, even if another process is hung', t => {
  const nodes = [{ node: 'n1', code: 'secret-unavailable' }] as const
  const { help = '' } = hungProcessHelp([{ code: 'unacknowledged' }, { code: 'rejected', nodes }])
  t.regex(help, /Restore the store.*konor rollout retry.*Do not restart/)
  t.regex(hungProcessHelp([{ code: 'unacknowledged' }]).help ?? '', /may be hung/)
  t.deepEqual(hungProcessHelp([{ code: 'rejected' }, undefined]), {})
})
