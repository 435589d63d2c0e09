import { quantile } from '../kit/statistics.test.kit.ts'
import { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import { createCluster, type Protocol } from './cluster.ts'
import { ours } from './detection-table.ts'
import { LIFEGUARD, PLAIN_SWIM } from './memberlist/memberlist-config.ts'
import type { NetworkOptions } from './network.ts'

/** The compared protocols: plain SWIM, SWIM with Lifeguard, and ours. */
export const MODES: readonly Protocol[] = [
  { kind: 'memberlist', name: 'swim', config: PLAIN_SWIM },
  { kind: 'memberlist', name: 'lifeguard', config: LIFEGUARD },
  ours('lan'),
]

export interface LifeguardRow {
  readonly protocol: string
  readonly runs: number
  readonly falseDeaths: number
  readonly falseDeathsByHealthy: number
  /** Covers only the runs in which a stalled member was declared dead. */
  readonly firstDeadMedianMs: number
  readonly firstDeadP99Ms: number
  /** Number of runs in which a stalled member was declared dead. */
  readonly detected: number
  readonly megabytes: number
}

export interface GridOptions {
  readonly members: number
  readonly concurrent: readonly number[]
  readonly stallsMs: readonly number[]
  readonly intervalsMs: readonly number[]
  readonly forMs: number
  readonly seeds: number
}

/** A subset of the paper's grid: its corners and its middle. */
export const GRID: GridOptions = {
  members: 128,
  concurrent: [1, 4, 16, 32],
  stallsMs: [128, 2_048, 8_192, 32_768],
  intervalsMs: [1, 64, 1_024, 16_384],
  forMs: 120_000,
  seeds: 2,
}

/** Returns every grid point once per seed. */
export function gridPoints(grid: GridOptions): { readonly point: StallPoint; readonly seed: string }[] {
  const { concurrent, forMs, intervalsMs, members, seeds, stallsMs } = grid
  return concurrent.flatMap(together =>
    stallsMs.flatMap(stallMs =>
      intervalsMs.flatMap(intervalMs =>
        Array.from({ length: seeds }, (_, seed) => ({
          point: { members, concurrent: together, stallMs, intervalMs, forMs },
          seed: `${together}/${stallMs}/${intervalMs}/${seed}`,
        })),
      ),
    ),
  )
}

export function measureGrid(protocol: Protocol, grid: GridOptions): LifeguardRow {
  const runs = gridPoints(grid).map(({ point, seed }) => runStalls(protocol, point, seed))
  return summariseGrid(protocol.name, runs)
}

export function summariseGrid(protocol: string, runs: readonly StallRun[]): LifeguardRow {
  const firsts = runs.map(run => run.firstDeadMs).filter(firstMs => firstMs < Infinity)
  const sum = (of: (run: StallRun) => number) => runs.reduce((total, run) => total + of(run), 0)
  return {
    protocol,
    runs: runs.length,
    falseDeaths: sum(run => run.falseDeaths),
    falseDeathsByHealthy: sum(run => run.falseDeathsByHealthy),
    firstDeadMedianMs: firsts.length === 0 ? Infinity : quantile(firsts, 0.5),
    firstDeadP99Ms: firsts.length === 0 ? Infinity : quantile(firsts, 0.99),
    detected: firsts.length,
    megabytes: sum(run => run.bytes) / 1e6,
  }
}

/**
 * One point of the Lifeguard grid (arXiv 1707.00788, section V): how many members stall, for how long and how often.
 */
export interface StallPoint {
  readonly members: number
  readonly concurrent: number
  readonly stallMs: number
  /** Running time between two stalls. */
  readonly intervalMs: number
  readonly forMs: number
}

export interface StallRun {
  /** Number of times that any member declared a never-stalled member dead. */
  readonly falseDeaths: number
  /** The false deaths that never-stalled members declared. */
  readonly falseDeathsByHealthy: number
  /** From the first stall until a healthy member declares a stalled one dead. Infinity if none does. */
  readonly firstDeadMs: number
  readonly bytes: number
}

const WARM_UP_MS = 15_000

/** Repeatedly stalls and resumes a set of members together for the whole run. */
export function runStalls(
  protocol: Protocol,
  point: StallPoint,
  seed: string,
  network: NetworkOptions = {},
): StallRun {
  const { concurrent, forMs, intervalMs, members, stallMs } = point
  let falseDeaths = 0
  let falseDeathsByHealthy = 0
  let firstDeadMs = Infinity
  const anomalous = new Set<number>()
  const stallRandom = new SeededRandom(`${seed}/stalls`)
  while (anomalous.size < concurrent) anomalous.add(stallRandom.integer(members))
  const cluster = createCluster(protocol, {
    members,
    seed,
    network,
    onViewChange: (observer, viewChange, subject, nowMs) => {
      if (viewChange !== 'dead') return
      if (anomalous.has(subject)) {
        if (!anomalous.has(observer)) firstDeadMs = Math.min(firstDeadMs, nowMs - WARM_UP_MS)
        return
      }
      falseDeaths++
      if (!anomalous.has(observer)) falseDeathsByHealthy++
    },
  })
  cluster.runUntil(WARM_UP_MS)
  for (let startMs = WARM_UP_MS; startMs < WARM_UP_MS + forMs; startMs += stallMs + intervalMs) {
    cluster.runUntil(startMs)
    for (const number of anomalous) cluster.pause(number)
    cluster.runUntil(startMs + stallMs)
    for (const number of anomalous) cluster.resume(number)
  }
  cluster.runUntil(WARM_UP_MS + forMs + 10_000)
  return { falseDeaths, falseDeathsByHealthy, firstDeadMs, bytes: cluster.traffic.bytes }
}
