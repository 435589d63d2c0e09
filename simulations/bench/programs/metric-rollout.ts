// A seeded model of one metric in a rollout. The product's store and checks judge it once a minute, as a policy does.

import { SeededRandom } from '../../../runtime/lib/ports/seeded-random.ts'
import { VirtualClock } from '../../../runtime/lib/ports/virtual-clock.ts'
import { evaluateChecks } from '../../../runtime/monitoring/checks/evaluate-checks.ts'
import { BUCKET_MS, MeasurementStore } from '../../../runtime/monitoring/checks/measurement-store.ts'
import { readMetricSeries } from '../../../runtime/monitoring/checks/wave-series.ts'

const MINUTE_MS = 60_000
const DAY_MS = 1_440 * MINUTE_MS
const HISTORY_MS = 15 * MINUTE_MS
const [COMMITTED, CANDIDATE] = [1, 2]
/** The cumulative waves of `guarded-strict`, for 4, 12 and 40 nodes. */
const FLEETS = [
  [1, 2, 3, 4],
  [1, 3, 6, 9, 12],
  [1, 3, 10, 20, 30, 40],
] as const

export interface MetricModel {
  /** The mean number of events on an ordinary node. */
  readonly perMinute: number
  /** What the change multiplies the metric by. */
  readonly factor: number
  /** A changed node starts at three times its level, and returns to it linearly in this time. */
  readonly warmUpMs: number
  readonly margin: number
  readonly bakeMs: number
}

export const METRIC_MODEL: MetricModel = {
  perMinute: 60,
  factor: 1,
  warmUpMs: 90_000,
  margin: 0.25,
  bakeMs: 5 * MINUTE_MS,
}

export interface MetricOutcome {
  /** The wave that failed, from 1. */
  readonly stoppedAt?: number
  readonly hasWarned: boolean
}

/** Hosts differ by about 10 %, and one is three times worse. Each bucket has 20 % of noise besides its count's own. */
export function runMetricRollout(seed: number, model: MetricModel): MetricOutcome {
  const random = new SeededRandom(seed)
  const waves = FLEETS[seed % FLEETS.length] ?? FLEETS[0]
  const nodes = Array.from({ length: waves.at(-1) ?? 0 }, (_, index) => `n${index}`)
  const slow = random.integer(nodes.length)
  const levels = nodes.map((_, index) => (index === slow ? 3 : logNormal(random, 0.1)))
  const phase = random.fraction()
  const clock = new VirtualClock()
  const measured = new MeasurementStore(clock)
  const changedAtMs: number[] = []

  const run = (forMs: number): void => {
    for (let passedMs = 0; passedMs < forMs; passedMs += BUCKET_MS) {
      const nowMs = clock.wallMs()
      const daily = 1 + 0.6 * Math.sin(2 * Math.PI * (phase + nowMs / DAY_MS))
      clock.advanceBy(BUCKET_MS)
      for (const [index, node] of nodes.entries()) {
        const sinceMs = changedAtMs[index]
        const change =
          sinceMs === undefined
            ? 1
            : model.factor * (1 + 2 * Math.max(0, 1 - (nowMs - sinceMs) / model.warmUpMs))
        const level = (model.perMinute / 6) * (levels[index] ?? 1) * daily * change * logNormal(random, 0.2)
        const revision = sinceMs === undefined ? COMMITTED : CANDIDATE
        measured.take(node, BUCKET_MS, [
          { group: 'g', revision, metric: 'm', count: 1, mean: poisson(random, level) },
        ])
      }
    }
  }

  run(HISTORY_MS)
  let hasWarned = false
  for (const [index, size] of waves.entries()) {
    const sides = { wave: nodes.slice(changedAtMs.length, size), controls: nodes.slice(size) }
    changedAtMs.push(...sides.wave.map(() => clock.wallMs()))
    const scope = {
      group: 'g',
      revision: CANDIDATE,
      baseline: [COMMITTED],
      fromMs: 0,
      bakeMs: model.bakeMs,
      ...sides,
    }
    for (let bakedMs = MINUTE_MS; bakedMs <= model.bakeMs; bakedMs += MINUTE_MS) {
      run(MINUTE_MS)
      const series = readMetricSeries(measured, { ...scope, nowMs: clock.wallMs() }, 'm')
      const { verdict, findings } = evaluateChecks(
        [{ source: { metric: 'm' }, worseThanControl: model.margin }],
        {
          metrics: { m: { candidate: [], control: [], series } },
          heartbeats: {},
          prometheus: {},
        },
      )
      if (verdict !== 'passed') return { stoppedAt: index + 1, hasWarned }
      hasWarned ||= bakedMs === model.bakeMs && findings.some(one => one.startsWith('warning'))
    }
  }
  return { hasWarned }
}

function logNormal(random: SeededRandom, sigma: number): number {
  const normal = Math.sqrt(2 * random.exponential(1)) * Math.cos(2 * Math.PI * random.fraction())
  return Math.exp(sigma * normal - sigma ** 2 / 2)
}

function poisson(random: SeededRandom, mean: number): number {
  let count = 0
  for (let sum = random.exponential(1); sum < mean; sum += random.exponential(1)) count++
  return count
}
