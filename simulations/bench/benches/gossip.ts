import {
  type DetectionRow,
  type DetectionRun,
  summariseDetection,
  DETECTION_GOALS,
  SPREAD_GOALS,
} from '../../gossip/detection-table.ts'
import type { Experiment } from '../../gossip/experiment.ts'
import { GRID, gridPoints, type LifeguardRow, summariseGrid } from '../../gossip/lifeguard-table.ts'
import type { Bench, BenchContext } from '../bench.ts'
import type { Figure, Baseline, Goal } from '../figure.ts'
import { runExperiments } from '../programs/run-experiments.ts'

const PEER = 'memberlist, model'
/** The fraction up to which serf's convergence simulator plots its curves. */
const SERF_FRACTION = 0.9999

const GOSSIP_INTERVAL_MS = 200
const FANOUT = 3
/** The share of a round's messages that are effective. The rest are redundant. */
const EFFECT = 0.5

/** Seeds per size. Slow sizes get fewer, so their 99th percentile is just the worst run. */
const SIZES: readonly (readonly [members: number, seeds: number])[] = [
  [10, 1_000],
  [100, 1_000],
  [1_000, 100],
]
const LARGE: readonly [members: number, seeds: number] = [10_000, 20]
const LOSSY_MEMBERS = 100
const LOSSY_HOURS = 100

export const gossipBench: Bench = {
  name: 'gossip',
  about: 'membership on virtual time: detection, spread and load of 10, 100 and 1,000 members',
  async run(context) {
    const figures: Figure[] = []
    for (const [members, seeds] of SIZES) figures.push(...(await measureSize(context, members, seeds)))
    return figures
  },
}

export const gossipStallsBench: Bench = {
  name: 'gossip-stalls',
  about: 'stalled members, with the parameter grid of the Lifeguard paper, on virtual time',
  async run(context) {
    const swim = await measureMode(context, 'swim')
    const lifeguard = await measureMode(context, 'lifeguard')
    return gridFigures(swim, lifeguard, await measureMode(context, 'lan'))
  },
}

export const gossipLossBench: Bench = {
  name: 'gossip-loss',
  about: '10,000 node-hours of virtual time with 5% datagram loss',
  run: async context => [await measureLoss(context, 0.05, 0)],
}

export const gossipLargeBench: Bench = {
  name: 'gossip-large',
  about: 'the same with 10,000 members, and with 25% datagram loss (takes about half an hour)',
  isOnlyByName: true,
  run: async context => [...(await measureSize(context, ...LARGE)), await measureLoss(context, 0.25, 1)],
}

/** Uses its own series of seeds, which no parameter was tuned on. */
async function measureSize(context: BenchContext, members: number, seeds: number): Promise<Figure[]> {
  const measure = async (protocol: string): Promise<DetectionRow> => {
    const experiments = Array.from({ length: seeds }, (_, run): Experiment => {
      return { kind: 'detection', protocol, members, seed: `bench/${members}/${run}` }
    })
    const results = await runExperiments(context, `${members} members, ${protocol}`, experiments)
    const runs = results.filter((result): result is DetectionRun => 'crash' in result)
    return summariseDetection(protocol, members, runs)
  }
  const peer = await measure('memberlist')
  const [lan, safe, fast] = [await measure('lan'), await measure('safe'), await measure('fast')]
  return detectionFigures({ lan, safe, fast }, peer)
}

async function measureMode(context: BenchContext, protocol: string): Promise<LifeguardRow> {
  const experiments = gridPoints(GRID).map((point): Experiment => ({ kind: 'stalls', protocol, ...point }))
  const results = await runExperiments(context, `stalls, ${protocol}`, experiments)
  return summariseGrid(
    protocol,
    results.flatMap(result => ('bytes' in result ? [result] : [])),
  )
}

async function measureLoss(context: BenchContext, loss: number, deathsMax: number): Promise<Figure> {
  const experiments = Array.from({ length: LOSSY_HOURS }, (_, run): Experiment => {
    const seed = `bench/loss ${loss}/${run}`
    return { kind: 'lossy', protocol: 'lan', members: LOSSY_MEMBERS, hours: 1, loss, seed }
  })
  const results = await runExperiments(context, `${100 * loss} % loss`, experiments)
  const runs = results.flatMap(result => ('nodeHours' in result ? [result] : []))
  const nodeHours = runs.reduce((sum, run) => sum + run.nodeHours, 0)
  const suspicions = runs.reduce((sum, run) => sum + run.suspicions, 0)
  return {
    name: `false deaths in ${nodeHours.toLocaleString('en')} node-hours, ${100 * loss} % loss, lan`,
    unit: 'deaths',
    ours: { value: runs.reduce((sum, run) => sum + run.falseDeaths, 0) },
    goals: [{ of: 'value', atMost: deathsMax }],
    note: `each member raised ${(suspicions / nodeHours).toFixed(2)} refuted suspicions per hour`,
  }
}

/** Returns the rows for one cluster size, with the memberlist model as the baseline. */
function detectionFigures(
  ours: Readonly<Record<'lan' | 'safe' | 'fast', DetectionRow>>,
  peer: DetectionRow,
): Figure[] {
  const { lan, safe, fast } = ours
  const { members } = peer
  const of = `N = ${members.toLocaleString('en')}:`
  const dead: Baseline = { name: PEER, value: peer.firstDeadMeanMs, p99: peer.firstDeadP99Ms }
  const death = (row: DetectionRow, goals: readonly Goal[]): Figure => ({
    name: `${of} first death, ${row.protocol}`,
    unit: 'ms',
    ours: { value: row.firstDeadMeanMs, p99: row.firstDeadP99Ms },
    beside: dead,
    goals,
  })
  return [
    {
      name: `${of} first suspicion, lan`,
      unit: 'ms',
      ours: { value: lan.firstSuspectMeanMs },
      beside: { name: PEER, value: peer.firstSuspectMeanMs },
    },
    {
      ...death(lan, detectionGoals('lan', members)),
      note: `from the crash until the first member declares it dead: mean and p99 of ${lan.runs} seeds (safe: ${safe.runs})`,
    },
    death(safe, []),
    death(fast, detectionGoals('fast', members)),
    ...[lan, fast].map(row => spreadFigure(of, row, peer)),
    {
      name: `${of} known to all, lan, by serf’s formula`,
      unit: 'ms',
      ours: { value: lan.spreadMedianMs },
      beside: { name: 'serf, 99.99 %', value: serfSpreadMs(members, SERF_FRACTION) },
    },
    {
      name: `${of} datagrams per member, lan`,
      unit: '/s',
      ours: { value: lan.datagramsPerSecond },
      beside: { name: PEER, value: peer.datagramsPerSecond },
      goals: [{ of: 'value', atMost: 2.1 }],
    },
    {
      name: `${of} bytes per member, lan`,
      unit: 'B/s',
      ours: { value: lan.bytesPerSecond },
      beside: { name: PEER, value: peer.bytesPerSecond },
      goals: [{ of: 'value', atMost: 600 }],
    },
    {
      name: `${of} false deaths, lan, safe and fast`,
      unit: 'deaths',
      ours: { value: lan.falseDeaths + safe.falseDeaths + fast.falseDeaths },
      goals: [{ of: 'value', atMost: 0 }],
    },
  ]
}

function spreadFigure(of: string, row: DetectionRow, peer: DetectionRow): Figure {
  const goal = SPREAD_GOALS[row.members]
  return {
    name: `${of} change known to all, ${row.protocol}`,
    unit: 'ms',
    ours: { value: row.spreadMedianMs, p99: row.spreadP99Ms },
    beside: { name: PEER, value: peer.spreadMedianMs, p99: peer.spreadP99Ms },
    goals:
      goal === undefined
        ? []
        : [
            { of: 'value', atMost: goal.medianMs },
            { of: 'p99', atMost: goal.p99Ms },
          ],
  }
}

function detectionGoals(preset: 'lan' | 'fast', members: number): Goal[] {
  const goal = DETECTION_GOALS[preset][members]
  if (goal === undefined) return []
  return [
    { of: 'value', atMost: goal.deadMeanMs },
    { of: 'p99', atMost: goal.deadP99Ms },
  ]
}

/** Returns the rows for stalled members on the Lifeguard paper's grid: plain SWIM, Lifeguard and ours. */
function gridFigures(swim: LifeguardRow, lifeguard: LifeguardRow, lan: LifeguardRow): Figure[] {
  const swimBaseline: Baseline = { name: 'SWIM, model', value: swim.falseDeaths }
  const lifeguardBaseline = (value: number, p99?: number): Baseline => ({
    name: 'Lifeguard, model',
    value,
    ...(p99 === undefined ? {} : { p99 }),
  })
  return [
    {
      name: 'stalls: false deaths, Lifeguard, model',
      unit: 'deaths',
      ours: { value: lifeguard.falseDeaths },
      beside: swimBaseline,
      goals: [{ of: 'ratio', atMost: 0.02 }],
      note: `members that never stalled but were declared dead by any member, ${lan.runs} runs each`,
    },
    {
      name: 'stalls: false deaths, lan',
      unit: 'deaths',
      ours: { value: lan.falseDeaths },
      beside: swimBaseline,
      goals: [{ of: 'ratio', atMost: 0.01 }],
    },
    {
      name: 'stalls: of which declared by healthy members, lan',
      unit: 'deaths',
      ours: { value: lan.falseDeathsByHealthy },
      beside: { name: 'SWIM, model', value: swim.falseDeathsByHealthy },
      goals: [{ of: 'value', atMost: 0 }],
    },
    {
      name: 'stalls: first death of a stalled member, lan',
      unit: 'ms',
      ours: { value: lan.firstDeadMedianMs, p99: lan.firstDeadP99Ms },
      beside: lifeguardBaseline(lifeguard.firstDeadMedianMs, lifeguard.firstDeadP99Ms),
      goals: [{ of: 'ratio', atMost: 1 }],
      note: `in ${lan.detected} runs (Lifeguard, which waits longer: ${lifeguard.detected})`,
    },
    {
      name: 'stalls: total traffic, lan',
      unit: 'MB',
      ours: { value: lan.megabytes },
      beside: lifeguardBaseline(lifeguard.megabytes),
      note: 'Konorkestra signs refutations: the signature takes 96 of their 119 bytes',
    },
  ]
}

/**
 * Returns the time until `fraction` of `members` have an update, by the formula of serf's convergence simulator with
 * memberlist's LAN settings. After x rounds the share is 1 / (1 + (N + 1) · e^(-β x)), where β = fanout · (1 - loss) ·
 * 0.5.
 */
function serfSpreadMs(members: number, fraction: number, loss = 0): number {
  const perRound = FANOUT * (1 - loss) * EFFECT
  return (GOSSIP_INTERVAL_MS * Math.log(((members + 1) * fraction) / (1 - fraction))) / perRound
}
