import type { Bench } from '../bench.ts'
import type { Figure } from '../figure.ts'
import { METRIC_MODEL, type MetricModel, runMetricRollout } from '../programs/metric-rollout.ts'

const SEEDS = 600
/** The rule was chosen on lower seeds. */
const FIRST_SEED = 10_000

export const worseThanControlBench: Bench = {
  name: 'worse-than-control',
  about: 'how often worseThanControl misjudges a wave, on a seeded metric of 4, 12 and 40 nodes',
  run: () =>
    Promise.resolve([
      { ...stops('harmless', {}), goals: [{ of: 'value', atMost: 1 }] },
      stops('harmless, 6 events a minute', { perMinute: 6 }),
      stops('harmless, a margin of 10%', { margin: 0.1 }),
      stops('harmless, a warm-up of 5 minutes', { warmUpMs: 300_000 }),
      stops('harmless, that warm-up in a bake of 10 minutes', { warmUpMs: 300_000, bakeMs: 600_000 }),
      { ...stops('doubles', { factor: 2 }), goals: [{ of: 'value', atLeast: 90 }] },
      stops('doubles, 20 events a minute', { factor: 2, perMinute: 20 }),
      stops('doubles, 6 events a minute', { factor: 2, perMinute: 6 }),
      stops('doubles, a margin of 50%', { factor: 2, margin: 0.5 }),
      stops('ten times, 6 events a minute', { factor: 10, perMinute: 6 }),
    ]),
}

/** A harmless change counts if any wave stops it, and a harmful one if its first node does. */
function stops(name: string, changes: Partial<MetricModel>): Figure {
  const model = { ...METRIC_MODEL, ...changes }
  const outcomes = Array.from({ length: SEEDS }, (_, seed) => runMetricRollout(FIRST_SEED + seed, model))
  const percentOf = (count: number): number => (100 * count) / SEEDS
  const stopped = percentOf(outcomes.filter(({ stoppedAt }) => stoppedAt !== undefined).length)
  const atFirstNode = percentOf(outcomes.filter(({ stoppedAt }) => stoppedAt === 1).length)
  const warned = percentOf(outcomes.filter(({ hasWarned }) => hasWarned).length)
  return {
    name: `changes that stop: ${name}`,
    unit: '%',
    ours: { value: model.factor === 1 ? stopped : atFirstNode },
    note: `${SEEDS} rollouts. ${stopped.toFixed(1)} % stopped in any wave, and ${warned.toFixed(1)} % warned`,
  }
}
