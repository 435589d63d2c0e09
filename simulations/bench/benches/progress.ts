import { type BusyDay, runBusyDay } from '../progress/busy-day.ts'
import { quantile } from '../../kit/statistics.test.kit.ts'
import type { Bench, BenchContext } from '../bench.ts'
import type { Figure } from '../figure.ts'
import { type FleetOptions, LivingFleet } from '../progress/living-fleet.ts'
import { SITUATION_NAMES } from '../progress/situations.ts'

const SIZES = [
  { nodes: 3, seeds: 3 },
  { nodes: 15, seeds: 1 },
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

const COMBINED = ['all-on-hosts', 'all-on-pods', 'all-on-daemon-set'] as const
/** At twice this speed, the hosts that are rebooting would always exceed the failure budget. */
const LARGE_FLEET_SPEED = 5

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
    for (const { nodes, seeds } of SIZES)
      for (const situation of SITUATION_NAMES)
        for (let seed = 1; seed <= seeds; seed++)
          results.push(await runChange(context, { situation, nodes, seed }))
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

export const largeProgressBenches = [largeFleetBench(200, 20, 95), largeFleetBench(1_000, 5, 80)]

function largeFleetBench(nodes: number, changes: number, goal: number): Bench {
  return {
    name: `progress-${nodes}`,
    about: `${changes} harmless changes on ${nodes} nodes amid all events of a platform, with scaled times`,
    isOnlyByName: true,
    async run(context) {
      const results: Result[] = []
      for (let seed = 1; results.length < changes; seed++)
        for (const situation of COMBINED.slice(0, changes - results.length))
          results.push(await runChange(context, { situation, nodes, seed, speed: LARGE_FLEET_SPEED }))
      return [
        {
          ...shareOf('changes that finish without a person', results),
          goals: [{ of: 'value', atLeast: goal }],
        },
      ]
    },
  }
}

async function runChange(context: BenchContext, options: FleetOptions): Promise<Result> {
  const { situation, nodes, seed, speed } = options
  const fleet = new LivingFleet(options)
  const { elapsedMs, problem } = await fleet.run(() => fleet.change('v1'))
  const ratio = elapsedMs / fleet.nominalMs
  // A large fleet takes minutes, so each of its results appears at once.
  if (problem !== undefined || speed !== undefined)
    context.log(`${situation} ${nodes} ${seed} ${speed ?? 1}: ${problem ?? `${ratio.toFixed(2)}×`}`)
  return { ...options, ratio: problem === undefined ? ratio : undefined }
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
