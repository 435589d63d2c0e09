import test from 'ava'
import { sumOfRequests } from '../../actors/domain/request-counts.ts'
import { type RequestRecord, withRequestResult } from './request-record.ts'

test('a long rollout retains a bounded number of samples, and every request stays in its wave', t => {
  const count = { total: 10, failed: 1 }
  let record: RequestRecord | undefined
  for (let at = 0; at < 1_000; at++) {
    const result = { latest: { changed: count, unchanged: count }, finding: '', isUnjudged: at < 600 }
    record = withRequestResult(record, result, at < 300 ? 1 : 2, at * 5_000)
  }
  const { samples = [], unjudgedWaves } = record ?? {}
  t.is(samples.length, 120)
  t.deepEqual(sumOfRequests(samples.filter(({ wave }) => wave === 1).map(one => one.changed)), {
    total: 3_000,
    failed: 300,
  })
  t.deepEqual(unjudgedWaves, [1])
})
