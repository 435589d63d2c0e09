import test from 'ava'
import type { GroupView, JobView } from '../../core/contract/views.ts'
import type { Reader } from '../../core/governance/vocabulary.ts'
import { redactGroup, redactJob } from './redact.ts'

function readerWho(reads: boolean): Reader {
  const reader = { seesAll: false, mayList: () => true, mayReadText: () => reads, asOf: () => reader }
  return reader as unknown as Reader
}

test('a cause is visible only with its reason', t => {
  const why = { reason: 'rejected: n1: no', cause: { code: 'rejected', nodes: [{ node: 'n1' }] } }
  const rollout = { ...why, waitsFor: 'app on n1 is unhealthy', waitCause: { code: 'blocked' } }
  const group = { name: 'web', committed: null, held: [], ...why, rolledBack: why, wentBack: why, rollout }
  const job = { id: 'j', plan: { steps: [] }, ...why, groups: [{ group: 'web', ...why }] }
  const causesFor = (reader: Reader): number => {
    const views = [
      redactGroup(reader, group as unknown as GroupView),
      redactJob(reader, job as unknown as JobView),
    ]
    return JSON.stringify(views).match(/"(?:cause|waitCause)"/g)?.length ?? 0
  }
  t.is(causesFor(readerWho(true)), 7)
  t.is(causesFor(readerWho(false)), 0)
})

test("a group's failure is withheld from a reader who cannot see its alerts", t => {
  const failure = { summary: 'run konor job undo j1', job: 'j1' }
  const group = { name: 'web', committed: null, held: [], failure } as unknown as GroupView
  t.deepEqual(redactGroup(readerWho(true), group).failure, failure)
  t.notRegex(JSON.stringify(redactGroup(readerWho(false), group)), /j1/)
})
