import test from 'ava'
import { type Call, historyProblems } from './partition-history.ts'

function call(kind: Call['kind'], atS: number, value: number, more: Partial<Call> = {}): Call {
  const fromMs = atS * 1_000
  return {
    kind,
    at: 'other',
    fromMs,
    toMs: fromMs + 10,
    outcome: 'done',
    value,
    isMarkedStale: false,
    ...more,
  }
}

test('a write may take effect if its outcome is unknown, but not if it was refused', t => {
  t.deepEqual(historyProblems([call('write', 1, 7, { outcome: 'unknown' }), call('fresh-read', 2, 7)]), [])
  t.is(historyProblems([call('write', 1, 7, { outcome: 'refused' }), call('fresh-read', 2, 7)]).length, 1)
})

test('a long outdated read must be marked as stale', t => {
  const writes = [call('write', 1, 1), call('write', 2, 2)]
  t.deepEqual(
    historyProblems([...writes, call('read', 3, 1), call('read', 30, 1, { isMarkedStale: true })]),
    [],
  )
  t.is(historyProblems([...writes, call('read', 30, 1)]).length, 1)
})
