import test from 'ava'
import { METRIC_MODEL, runMetricRollout } from './metric-rollout.ts'

function stoppedWaves(seeds: number, factor: number): readonly (number | undefined)[] {
  return Array.from(
    { length: seeds },
    (_, seed) => runMetricRollout(seed, { ...METRIC_MODEL, factor }).stoppedAt,
  )
}

test('at most 1 % of harmless changes stop in any wave', t => {
  t.true(stoppedWaves(100, 1).filter(wave => wave !== undefined).length <= 1)
})

test('at least 90 % of the changes that double a metric stop at the first node', t => {
  t.true(stoppedWaves(300, 2).filter(wave => wave === 1).length >= 270)
})
