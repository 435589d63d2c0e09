import test from 'ava'
import { announcedRollbacks } from './announced-rollbacks.ts'
import { conflictsWait } from './conflicts-wait.ts'
import { evidenceOf, journalOf, type Output, wireOf } from './evidence.test.kit.ts'

const started = (job: string, revision: number): Output => [
  'rollout.started',
  { job, group: 'web', revision, policy: 'p' },
]
const ended = (job: string): Output => ['job.ended', { job }]
const judge = (...reported: Output[]) => {
  const evidence = evidenceOf({ records: journalOf([[], reported]) })
  return [...announcedRollbacks(evidence), ...conflictsWait(evidence)].map(({ promise }) => promise)
}

test('detects two concurrent jobs in one group, and a reused revision number', t => {
  t.deepEqual(judge(started('j1', 1), ended('j1'), started('j2', 2)), [])
  t.deepEqual(judge(started('j1', 1), started('j2', 2)), [9])
  t.deepEqual(judge(started('j1', 2), ended('j1'), started('j2', 2)), [4])
})

test('detects a revision whose digest changes within one journal timeline', t => {
  const desire = (digest: string, timeline = 1) =>
    wireOf(1, 'sent', ['central', 'n1'], {
      t: 'desire',
      desire: { group: 'web', timeline, committed: { revision: 3, digest }, candidate: null },
    })
  const reported = (...wire: ReturnType<typeof desire>[]) => announcedRollbacks(evidenceOf({ wire })).length
  t.is(reported(desire('a'), desire('a'), desire('b', 2)), 0)
  t.is(reported(desire('a'), desire('b')), 1)
})
