import test from 'ava'
import { containsOutcome, type Prediction, type RealOutcome, SLACK_MS } from './contains-outcome.ts'

const between = (min: number, max: number) => ({ min, p10: min, p50: min, p90: max, p99: max, max })

const PREDICTION: Prediction = {
  runs: 10,
  shares: { committed: 0.9, 'rolled-back': 0.1, paused: 0, failed: 0 },
  commitMs: between(2_000, 4_000),
  reasons: [
    {
      end: 'rolled-back',
      reason: 'stage-timeout',
      runs: 1,
      endMs: between(8_000, 8_000),
      because: [],
      seed: 1,
    },
  ],
  rejected: { max: 0, mean: 0, maxCommitted: 0, worst: null },
}
const COMMIT: RealOutcome = { end: 'committed', reason: null, endMs: 3_000, rejectedShare: 0 }
const ROLLBACK: RealOutcome = { ...COMMIT, end: 'rolled-back', reason: 'stage-timeout', endMs: 8_000 }

test('a prediction contains an outcome only if end, reason, duration and rejections all match', t => {
  t.true(containsOutcome(PREDICTION, COMMIT))
  t.true(containsOutcome(PREDICTION, ROLLBACK))
  const others: readonly RealOutcome[] = [
    { ...COMMIT, endMs: 2_000 - SLACK_MS - 1 },
    { ...COMMIT, endMs: 4_000 + SLACK_MS + 1 },
    { ...COMMIT, rejectedShare: 0.25 },
    { ...ROLLBACK, endMs: COMMIT.endMs },
    { ...ROLLBACK, reason: 'rejected' },
    { ...ROLLBACK, end: 'paused' },
  ]
  t.deepEqual(
    others.filter(outcome => containsOutcome(PREDICTION, outcome)),
    [],
  )
})
