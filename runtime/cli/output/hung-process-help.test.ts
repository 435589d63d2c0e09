import test from 'ava'
import { hungProcessHelp } from './hung-process-help.ts'

test('a wait for a secret advises restoring the store, even if another reason is truncated', t => {
  const waiting =
    'n1: app did not acknowledge in time: waiting for the secret password (vault://a/b#c): sealed'
  const { help = '' } = hungProcessHelp(['n2: nginx did not acknowledge …', waiting])
  t.regex(help, /Restore the store.*konor rollout retry.*Do not restart/)
  t.regex(hungProcessHelp(['app did not acknowledge in time']).help ?? '', /may be hung/)
})
