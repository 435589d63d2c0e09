import { randomInt } from 'node:crypto'
import { loadavg } from 'node:os'
import type { Bench } from '../bench.ts'
import type { Figure } from '../figure.ts'
import { quantile } from '../../kit/statistics.test.kit.ts'
import { containsOutcome, isTypical, matchingRuns, SLACK_MS } from '../rehearsal/contains-outcome.ts'
import { type TrialResult, runTrial, SEEDS } from '../rehearsal/run-trial.ts'
import { startRealCluster } from '../rehearsal/real-cluster.ts'
import { drawTrials, type Trial } from '../rehearsal/trials.ts'

const TRIALS = 50
const CONTAINED_MIN = 48

/** Validates `konor rehearse`: each change is rehearsed and then rolled out with the same faults. */
export const rehearsalBench: Bench = {
  name: 'rehearsal',
  about: 'fifty real rollouts with faults drawn from a seed, compared with what konor rehearse predicted',
  isOnlyByName: true,
  async run(context) {
    const seed = process.env['KONOR_BENCH_SEED'] ?? String(randomInt(1_000_000))
    context.log(`KONOR_BENCH_SEED=${seed}`)
    const cluster = await startRealCluster(context)
    const all: TrialResult[] = []
    const loads: number[] = []
    for (const [round, trial] of drawTrials(seed, TRIALS).entries()) {
      const played = await runTrial(context, cluster, trial, round)
      all.push(played)
      loads.push(loadavg()[0] ?? 0)
      context.log(`${round + 1}/${TRIALS} ${formatTrial(played)}`)
    }
    return figuresOf(all, loads)
  },
}

function formatTrial({ trial, report, outcome }: TrialResult): string {
  const seconds = (ms: number): string => (ms / 1_000).toFixed(1)
  const { end, reason, endMs } = outcome
  const real = `${end}${reason === null ? '' : ` (${reason})`} after ${seconds(endMs)} s`
  const alike = matchingRuns(report, outcome)
  const predicted =
    alike === undefined
      ? `in no run: ${JSON.stringify([report.ends, ...report.reasons.map(one => one.reason)])}`
      : `in ${Math.round(alike.share * 100)} % of the runs, after ${seconds(alike.times.min)} to ${seconds(alike.times.max)} s`
  const order = trial.upstream === undefined ? '' : ` after a soak of ${trial.upstream.soak}`
  const verdict = containsOutcome(report, outcome) ? 'in ' : 'OUT'
  return `${verdict} ${trial.policy.uses}${order}, ${trial.name}: ${real}, predicted ${predicted}`
}

function figuresOf(all: readonly TrialResult[], loads: readonly number[]): readonly Figure[] {
  const count = (holds: typeof containsOutcome): number =>
    all.filter(one => holds(one.report, one.outcome)).length
  const subset = (what: string, has: (trial: Trial) => boolean): Figure => {
    const some = all.filter(({ trial }) => has(trial))
    const value = some.filter(one => containsOutcome(one.report, one.outcome)).length
    return { name: `the same with ${what}, of ${some.length}`, unit: '', ours: { value } }
  }
  const alike = all.flatMap(({ report, outcome }) => matchingRuns(report, outcome) ?? [])
  const widthsMs = alike.map(({ times }) => times.max - times.min + 2 * SLACK_MS)
  const crossed = all.flatMap(({ trial, outcome }) =>
    all
      .filter(other => other.trial !== trial && other.trial.policy.uses === trial.policy.uses)
      .map(other => containsOutcome(other.report, outcome)),
  )
  const shares = alike.map(({ share }) => share * 100)
  return [
    {
      name: `outcomes within their prediction, of ${all.length}`,
      unit: '',
      ours: { value: count(containsOutcome) },
      goals: [{ of: 'value', atLeast: CONTAINED_MIN }],
      note: `${SEEDS} runs each, ${SLACK_MS} ms of slack on either side`,
    },
    subset('ordered groups', ({ upstream }) => upstream !== undefined),
    subset('unhealthy processes', ({ strikes = [] }) => strikes.some(({ kind }) => kind === 'unhealthy')),
    {
      name: 'outcomes within the middle 80% of predicted times',
      unit: '',
      ours: { value: count(isTypical) },
    },
    {
      name: `predictions for other faults that also contain the outcome, of ${crossed.length}`,
      unit: '',
      ours: { value: crossed.filter(Boolean).length },
      note: 'each outcome compared with the other predictions for its policy',
    },
    {
      name: 'runs that ended as the real rollout did',
      unit: '%',
      ours: { value: quantile(shares, 0.5) },
      note: `median, with a minimum of ${Math.round(Math.min(...shares))}%`,
    },
    {
      name: 'width of a prediction, slack included',
      unit: 'ms',
      ours: { value: quantile(widthsMs, 0.5) },
      note: `median, with a range of ${Math.round(Math.min(...widthsMs))} to ${Math.round(Math.max(...widthsMs))} ms`,
    },
    {
      name: 'machine load during the benchmark',
      unit: '',
      ours: { value: quantile(loads, 0.5) },
      note: `median, with a maximum of ${Math.max(...loads).toFixed(1)}`,
    },
  ]
}
