import { type BusyDay, runBusyDay } from '../progress/busy-day.ts'
import { quantile } from '../../kit/statistics.test.kit.ts'
import type { Bench } from '../bench.ts'
import type { Figure } from '../figure.ts'
import { type FleetOptions, LivingFleet } from '../progress/living-fleet.ts'
import { SITUATION_NAMES } from '../progress/situations.ts'

/** A run's cost grows with its nodes, so the largest fleet meets only the combined events. */
const SIZES = [
  { nodes: 3, seeds: 3, situations: SITUATION_NAMES },
  { nodes: 15, seeds: 1, situations: SITUATION_NAMES },
  { nodes: 200, seeds: 1, situations: ['all-on-hosts', 'all-on-pods'] },
] as const

const BUSY_DAYS: readonly (BusyDay & { readonly name: string; readonly goal: number })[] = [
  { name: '100 changes', changes: 100, hours: 8, configSets: 1, goal: 1.5 },
  { name: '1,000 changes over ten ConfigSets', changes: 1_000, hours: 8, configSets: 10, goal: 1.5 },
  {
    name: '100 changes, of which staging rejects 5',
    changes: 100,
    hours: 8,
    configSets: 1,
    harms: ['reject', 'reject', 'reject', 'crash-loop', 'unhealthy'],
    goal: 2,
  },
]

interface Result extends FleetOptions {
  /** The time divided by the nominal time. Undefined if the change did not finish. */
  readonly ratio: number | undefined
}

export const progressBench: Bench = {
  name: 'progress',
  about: "harmless changes under the production checklist's policy, in simulated fleets with ordinary events",
  isOnlyByName: true,
  async run(context) {
    const results: Result[] = []
    context.log('to trace one change: node build/simulations/bench/progress/repeat.js SITUATION NODES SEED')
    for (const { nodes, seeds, situations } of SIZES)
      for (const situation of situations)
        for (let seed = 1; seed <= seeds; seed++) {
          const fleet = new LivingFleet({ situation, nodes, seed })
          const { elapsedMs, problem } = await fleet.run(() => fleet.change('v1'))
          if (problem !== undefined) context.log(`${situation} ${nodes} ${seed}: ${problem}`)
          const ratio = problem === undefined ? elapsedMs / fleet.nominalMs : undefined
          results.push({ situation, nodes, seed, ratio })
        }
    const row = (name: string, isIn: (result: Result) => boolean): Figure =>
      shareOf(name, results.filter(isIn))
    const leadTimes: Figure[] = []
    for (const { name, goal, ...day } of BUSY_DAYS) {
      const { ratios, problems } = await runBusyDay(day)
      for (const problem of problems) context.log(`${name}: ${problem}`)
      leadTimes.push({
        name: `slowest good change of ${name}`,
        unit: '×',
        ours: { value: Math.max(...ratios) },
        note: `median ${quantile(ratios, 0.5).toFixed(2)}×`,
        goals: [{ of: 'value', atMost: goal }],
      })
    }
    return [
      ...leadTimes,
      ...SITUATION_NAMES.map(name => row(name, ({ situation }) => situation === name)),
      ...SIZES.map(size => row(`${size.nodes} nodes`, ({ nodes }) => nodes === size.nodes)),
      { ...shareOf('changes that finish without a person', results), goals: [{ of: 'value', atLeast: 97 }] },
      {
        name: 'their median time, against the nominal time',
        unit: '×',
        ours: { value: quantile(ratiosOf(results), 0.5) },
        goals: [{ of: 'value', atMost: 1.1 }],
      },
    ]
  },
}

function ratiosOf(results: readonly Result[]): number[] {
  return results.flatMap(({ ratio }) => ratio ?? [])
}

function shareOf(name: string, results: readonly Result[]): Figure {
  const ratios = ratiosOf(results)
  const at = (share: number): string => `${quantile(ratios, share).toFixed(2)}×`
  const times = ratios.length === 0 ? '' : `, median ${at(0.5)}, slowest ${at(1)}`
  const value = (100 * ratios.length) / results.length
  return { name, unit: '%', ours: { value }, note: `${ratios.length} of ${results.length} finished${times}` }
}
