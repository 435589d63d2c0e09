import test from 'ava'
import { supersededReason } from '../../../actors/job/superseding.ts'
import { FOLD_VERSION } from '../../../actors/domain/fold-version.ts'
import { storedText } from '../../../actors/domain/stored-text.ts'
import { parseCause, processCause, rejectionCode } from './parse-cause.ts'

test('parses the stored sentences of old and new fold versions', t => {
  for (const fold of [2, FOLD_VERSION]) {
    const text = storedText({ fold })
    t.deepEqual(parseCause(text.committedRejected(2)), { code: 'committed-rejected' })
    t.deepEqual(parseCause(text.firstRevisionFailed('rejected: n1: app did not answer in time')), {
      code: 'rejected',
      nodes: [{ node: 'n1', code: 'unacknowledged' }],
    })
  }
  t.deepEqual(parseCause(supersededReason('j2')), { code: 'superseded', job: 'j2' })
  t.deepEqual(parseCause('check-failed: errors: too many'), { code: 'check-failed' })
  t.is(parseCause('the reason of a custom policy'), undefined)
})

test('classifies the rejections of agents', t => {
  t.is(rejectionCode('my app did not acknowledge in time; and 2 more'), 'unacknowledged')
  t.is(rejectionCode('unacknowledged: app started and did not acknowledge in time'), 'unacknowledged')
  t.is(rejectionCode('app did not acknowledge in time: waiting for the secret a (x:a)'), 'secret-unavailable')
  t.is(rejectionCode('app did not become healthy in time: 503'), 'unhealthy')
  t.is(rejectionCode('crash-loop: app: exited 1'), 'crash-loop')
})

test('the text of a process never selects a cause', t => {
  const texts = [
    'the broker did not acknowledge the new topic',
    'did not acknowledge in time',
    'no; n2: db did not acknowledge in time',
    'waiting for the secret password',
    'superseded by job j2',
  ]
  const expected = { code: 'rejected', nodes: [{ node: 'n1', code: 'rejected' }] }
  for (const text of texts) {
    t.deepEqual(parseCause(`rejected: n1: app: ${text}`), expected)
    t.deepEqual(parseCause(`rejected: n1: app: ${text}`, [`n1: app: ${text}`]), expected)
  }
  const app = { process: 'app', instance: '1', revision: null, state: 'running', sinceMs: 0 } as const
  t.is(processCause({ ...app, said: 'waiting for Vault' })?.code, 'process-waiting')
  t.is(processCause({ ...app, said: 'waiting for the database', unhealthy: true }), undefined)
})

test('slow answers and stopped work are causes of the requests', t => {
  for (const finding of [
    'web got slower with the change: 9 ms',
    'web has stopped its work mail with the change: it',
  ])
    t.deepEqual(parseCause(`check-failed: ${finding}`), { code: 'check-failed', check: 'requests' })
})
