import test from 'ava'
import type { AdminOperation } from '../workload/admin-operation.ts'
import { acceptedJobsEnd } from './accepted-jobs-end.ts'
import { evidenceOf, journalOf, type Output, wireOf } from './evidence.test.kit.ts'

const accepted = ['job.accepted', { job: 'j1' }] as const
const audit: Output = ['audit', { outcome: 'accepted', detail: { job: 'j1' } }]
const ended = ['job.ended', { job: 'j1' }] as const
const job = (state: string, reason?: string) => ({ id: 'j1', state, reason }) as never

test('accepts an audited job that ends, and a job that is paused with a reason', t => {
  const whole = journalOf([[], [audit, accepted]], [[], [ended]])
  t.deepEqual(acceptedJobsEnd(evidenceOf({ records: whole, jobs: [job('succeeded')] })), [])
  const paused = journalOf([[], [audit, accepted]])
  t.deepEqual(acceptedJobsEnd(evidenceOf({ records: paused, jobs: [job('paused', 'by an admin')] })), [])
})

test('detects a job that never ends, ends twice or is accepted twice', t => {
  const wrong = [
    { records: journalOf([[], [audit, accepted]]), jobs: [job('running')] },
    { records: journalOf([[], [audit, accepted]], [[], [ended, ended]]), jobs: [job('failed')] },
    { records: journalOf([[], [audit, accepted]], [[], [audit, accepted, ended]]), jobs: [job('failed')] },
  ]
  for (const evidence of wrong) t.is(acceptedJobsEnd(evidenceOf(evidence)).length > 0, true)
})

test('accepts a replaced job only while its successor is paused', t => {
  const records = journalOf([[], [audit, accepted]])
  const judge = (successor: object) => {
    const jobs = [
      { id: 'j1', state: 'running', supersededBy: 'j2' },
      { id: 'j2', ...successor },
    ]
    return acceptedJobsEnd(evidenceOf({ records, jobs } as never)).length
  }
  t.is(judge({ state: 'paused', reason: 'by an admin' }), 0)
  t.is(judge({ state: 'running' }), 1)
  t.is(judge({ state: 'succeeded', finishedAt: '2025-01-01T00:00:00Z' }), 1)
})

test('accepts a running job that needs a user only in a fork', t => {
  const records = journalOf([[], [audit, accepted]])
  const judge = (isFork: boolean, needsPerson: boolean) =>
    acceptedJobsEnd(
      evidenceOf({ records, isFork, jobs: [{ id: 'j1', state: 'running', needsPerson } as never] }),
    ).length
  t.deepEqual([judge(true, true), judge(true, false), judge(false, true)], [0, 1, 1])
})

test('detects an acknowledged job that is missing from the journal', t => {
  const operation = { id: 'd1' } as AdminOperation
  const answers = [{ operation, job: 'j9' }]
  t.deepEqual(
    acceptedJobsEnd(evidenceOf({ answers })).map(({ promise }) => promise),
    [1],
  )
})

test('allows a missing job only if a restore discarded it', t => {
  const operation = { id: 'd1' } as AdminOperation
  const restores = [{ atMs: 9_000, keptMs: 500, keptSeq: 0, lost: journalOf([[], [audit, accepted]]) }]
  const judge = (reported: string) =>
    acceptedJobsEnd(
      evidenceOf({
        restores,
        answers: [{ operation: operation, job: reported }],
      }),
    ).length
  t.is(judge('j1'), 0)
  t.is(judge('j9'), 1)
})

test('detects a job or revision reported before it is durable or after a restore discarded it', t => {
  const records = journalOf([[], [['job.accepted', { job: 'j1' }], ended]])
  const reported = (atMs: number, restores: object[] = []) =>
    acceptedJobsEnd(evidenceOf({ records, restores, replies: [{ atMs, job: 'j1' }] } as never)).length
  t.is(reported(1_000), 0)
  t.is(reported(999), 1)
  const desire = { group: 'web', committed: { revision: 4 } }
  const wire = [wireOf(500, 'sent', ['central', 'n1'], { t: 'desire', desire })]
  const lost = journalOf([[], [['group.committed', { group: 'web', revision: 4 }]]])
  const restores = [{ atMs: 5_000, keptMs: 0, keptSeq: 0, lost }]
  t.is(acceptedJobsEnd(evidenceOf({ wire, restores })).length, 1)
  t.is(acceptedJobsEnd(evidenceOf({ wire: wire.map(one => ({ ...one, atMs: 2_000 })), restores })).length, 0)
  t.is(acceptedJobsEnd(evidenceOf({ wire: wire.map(one => ({ ...one, atMs: 6_000 })), restores })).length, 1)
})
