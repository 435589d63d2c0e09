import test from 'ava'
import { annotationsOf, type Settings, settingsOf } from './admission-parameter.ts'

test('Jobs get only committed revisions, also if a queued change hides a commit', t => {
  let annotations: Settings = { other: 'kept' }
  const copyForJobs = (revision: number, committed: number | undefined) => {
    annotations = annotationsOf(
      annotations,
      { revision: `${revision}`, Secret: `copy-${revision}` },
      committed,
    )
    return annotations['konorkestra/committed.Secret']
  }
  t.is(copyForJobs(1, 1), 'copy-1')
  t.is(copyForJobs(2, 1), 'copy-1')
  t.is(copyForJobs(2, undefined), 'copy-1')
  t.is(copyForJobs(3, 2), 'copy-2')
  t.is(copyForJobs(4, 2), 'copy-2')
  t.is(annotations['other'], 'kept')
})

test('no pod reads a removed key from the original', t => {
  const copy = {
    kind: 'ConfigMap',
    original: 'a',
    name: 'b',
    content: { data: { KEPT: '' } },
    equalsOriginal: false,
    withheld: ['REMOVED'],
  } as const
  t.deepEqual(settingsOf(copy, true, []), { ConfigMap: 'b', 'ConfigMap.keys': 'KEPT,REMOVED' })
})
