import test from 'ava'
import type { Deed } from '../workload/deed.ts'
import { acceptedJobsEnd } from './accepted-jobs-end.ts'
import { evidenceOf, journalOf, type Output, wireOf } from './evidence.test.kit.ts'

const accepted = ['job.accepted', { job: 'j1' }] as const
const audit: Output = ['audit', { outcome: 'accepted', detail: { job: 'j1' } }]
const ended = ['job.ended', { job: 'j1' }] as const
const job = (state: string, reason?: string) => ({ id: 'j1', state, reason }) as never

test('a job that was accepted with its audit and ended is right; so is one that is paused and says why', t => {
  const whole = journalOf([[], [audit, accepted]], [[], [ended]])
  t.deepEqual(acceptedJobsEnd(evidenceOf({ records: whole, jobs: [job('succeeded')] })), [])
  const paused = journalOf([[], [audit, accepted]])
  t.deepEqual(acceptedJobsEnd(evidenceOf({ records: paused, jobs: [job('paused', 'by an admin')] })), [])
})

test('a job that never ends, ends twice, is or is accepted twice, is found', t => {
  const wrong = [
    { records: journalOf([[], [audit, accepted]]), jobs: [job('running')] },
    { records: journalOf([[], [audit, accepted]], [[], [ended, ended]]), jobs: [job('failed')] },
    { records: journalOf([[], [audit, accepted]], [[], [audit, accepted, ended]]), jobs: [job('failed')] },
  ]
  for (const evidence of wrong) t.is(acceptedJobsEnd(evidenceOf(evidence)).length > 0, true)
})

test('a job that an admin was told of and the journal has not is lost', t => {
  const deed = { id: 'd1' } as Deed
  const answers = [{ deed, askedAtMs: 0, answeredAtMs: 1, job: 'j9' }]
  t.deepEqual(
    acceptedJobsEnd(evidenceOf({ answers })).map(({ promise }) => promise),
    [1],
  )
})

test('what an operator chose to lose was accepted all the same; nothing else is forgiven', t => {
  const deed = { id: 'd1' } as Deed
  const restores = [{ atMs: 9_000, keptMs: 500, keptSeq: 0, lost: journalOf([[], [audit, accepted]]) }]
  const judge = (told: string) =>
    acceptedJobsEnd(evidenceOf({ restores, answers: [{ deed, askedAtMs: 0, answeredAtMs: 1, job: told }] }))
      .length
  t.is(judge('j1'), 0)
  t.is(judge('j9'), 1)
})

test('nobody hears of a job or a revision before it is durable, nor after a restore took it away', t => {
  const records = journalOf([[], [['job.accepted', { job: 'j1' }], ended]])
  const told = (atMs: number, restores: object[] = []) =>
    acceptedJobsEnd(evidenceOf({ records, restores, replies: [{ atMs, job: 'j1' }] } as never)).length
  t.is(told(1_000), 0)
  t.is(told(999), 1)
  const desire = { group: 'web', committed: { revision: 4 } }
  const wire = [wireOf(500, 'sent', ['central', 'n1'], { t: 'desire', desire })]
  const lost = journalOf([[], [['group.committed', { group: 'web', revision: 4 }]]])
  const restores = [{ atMs: 5_000, keptMs: 0, keptSeq: 0, lost }]
  t.is(acceptedJobsEnd(evidenceOf({ wire, restores })).length, 1)
  t.is(acceptedJobsEnd(evidenceOf({ wire: wire.map(one => ({ ...one, atMs: 2_000 })), restores })).length, 0)
  t.is(acceptedJobsEnd(evidenceOf({ wire: wire.map(one => ({ ...one, atMs: 6_000 })), restores })).length, 1)
})
