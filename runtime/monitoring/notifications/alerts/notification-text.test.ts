import test from 'ava'
import { notificationText } from './notification-text.ts'

function adviceFor(
  kind: string,
  jobs: readonly string[],
  summaries: readonly string[] = [],
): string | undefined {
  const incident = { kind, severity: 'warning', fromSeq: 1, toSeq: 1, raisedAtMs: 0, count: 1 } as const
  const changes = jobs.map(job => ({ job, by: 'key/ana', message: null }))
  const content = { subjects: ['group/web'], summaries, changes, reason: null }
  const notification = { ...incident, ...content, receiver: 'chat', event: 'raised', atMs: 0 } as const
  return notificationText(notification, { name: 'prod' }).lines.find(line => line.startsWith('What to do'))
}

test('the advice after a timeout begins with the retry, unless a node rejected the change', t => {
  const after = (detail: string) =>
    adviceFor('failed-rollout', ['j1'], [`revision 2 of web was rolled back: progress-timeout: ${detail}`]) ??
    ''
  t.regex(after('still blocked: node a is offline'), /^[^.]*konor rollout retry web\./)
  t.regex(after('a: bad value'), /Fix the value/)
})

test('the advice for a bad change names the undo of its job, and does not choose among several', t => {
  t.regex(adviceFor('failed-rollout', ['j1']) ?? '', /konor job undo j1\./)
  t.regex(adviceFor('failed-rollout', ['j1', 'j2']) ?? '', /konor job undo ID\./)
  t.notRegex(
    adviceFor('degraded-group', ['j1']) ?? 'undo',
    /undo/,
    'j1 may be an undo, so the summary decides',
  )
})

test('the advice for rejected outputs is a retry, and no undo', t => {
  const summary = "revision 2 of web with a deployment's outputs was rolled back: rejected"
  t.regex(adviceFor('failed-rollout', ['j1'], [summary]) ?? '', /^(?!.*undo).*konor rollout retry web/)
})
