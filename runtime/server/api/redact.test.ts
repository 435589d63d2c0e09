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
  const group = { name: 'web', committed: null, held: [], ...why, wentBack: why, rollout }
  const job = { id: 'j', plan: { steps: [] }, ...why, groups: [{ group: 'web', ...why }] }
  const causesFor = (reader: Reader): number => {
    const views = [
      redactGroup(reader, group as unknown as GroupView),
      redactJob(reader, job as unknown as JobView),
    ]
    return JSON.stringify(views).match(/"(?:cause|waitCause)"/g)?.length ?? 0
  }
  t.is(causesFor(readerWho(true)), 6)
  t.is(causesFor(readerWho(false)), 0)
})
