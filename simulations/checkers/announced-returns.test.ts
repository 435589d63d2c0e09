import test from 'ava'
import { announcedReturns } from './announced-returns.ts'
import { conflictsWait } from './conflicts-wait.ts'
import { evidenceOf, journalOf, type Output, wireOf } from './evidence.test.kit.ts'

const started = (job: string, revision: number): Output => [
  'rollout.started',
  { job, group: 'web', revision, policy: 'p' },
]
const ended = (job: string): Output => ['job.ended', { job }]
const judge = (...told: Output[]) => {
  const evidence = evidenceOf({ records: journalOf([[], told]) })
  return [...announcedReturns(evidence), ...conflictsWait(evidence)].map(({ promise }) => promise)
}

test('two jobs in one group, and a revision that is used again, are found', t => {
  t.deepEqual(judge(started('j1', 1), ended('j1'), started('j2', 2)), [])
  t.deepEqual(judge(started('j1', 1), started('j2', 2)), [9])
  t.deepEqual(judge(started('j1', 2), ended('j1'), started('j2', 2)), [4])
})

test('a revision that is another bundle by and by is found, unless its timeline is another one', t => {
  const desire = (digest: string, timeline = 1) =>
    wireOf(1, 'sent', ['central', 'n1'], {
      t: 'desire',
      desire: { group: 'web', timeline, committed: { revision: 3, digest }, candidate: null },
    })
  const told = (...wire: ReturnType<typeof desire>[]) => announcedReturns(evidenceOf({ wire })).length
  t.is(told(desire('a'), desire('a'), desire('b', 2)), 0)
  t.is(told(desire('a'), desire('b')), 1)
})
