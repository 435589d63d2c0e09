import test from 'ava'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { parseCause } from '../../core/leader/parse-cause.ts'
import { withRequestsHelp } from './requests-help.ts'

function helpAfter(finding: string): string {
  const groups = ['eu', 'us'].map(group => ({ group, cause: parseCause(`check-failed: ${finding}`) }))
  return (
    withRequestsHelp(new KonorError('KONOR_CLI_JOB_FAILED', 'failed', { help: 'Undo.' }), groups).help ?? ''
  )
}

test('only a rollback by requests offers --ignore-requests, once and last', t => {
  for (const start of ['web failed', 'in an earlier wave, web refused'])
    t.regex(
      helpAfter(`${start} 60.5% of 200 requests with the change`),
      /^Undo\.[^`]+`konor rollout retry eu --ignore-requests`\.$/,
    )
  t.is(helpAfter('errors: too many'), 'Undo.')
})
