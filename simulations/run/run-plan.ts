import { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import type { Topology } from '../cluster/topology.ts'
import { type Boundaries, boundariesOfSeed } from '../drills/boundaries/draw-boundaries.ts'
import { drawChurnDrills } from '../drills/draw-churn.ts'
import { drawDrills } from '../drills/draw-drills.ts'
import type { Drill } from '../drills/drill.ts'
import { drawFaults, type Fault } from '../faults/fault.ts'
import type { Origin } from '../fork/start-fork.ts'
import { drawBulk } from '../workload/bulk.ts'
import { drawContentions } from '../workload/contention.ts'
import { drawCorrections } from '../workload/corrections.ts'
import type { AdminOperation } from '../workload/admin-operation.ts'
import { drawOperations } from '../workload/draw-operations.ts'
import { drawReleases } from '../workload/draw-releases.ts'
import { drawOutages } from '../workload/soak-operations.ts'
import { drawTopology } from './draw-topology.ts'
import type { SimulationOptions } from './simulation-options.ts'

/** Idle time before planned events, because a central that has just started delays its timers. */
export const IDLE_MS = 30_000

/** One job may pass three groups, each with several checked waves. */
const PIPELINE_MS_MAX = 600_000

/** All external events of a run, fixed before it starts. A plan is drawn from a seed or written by hand. */
export interface RunPlan {
  /** Seed from which all of the run's random streams are forked. */
  readonly label: string
  readonly topology: Topology
  /** The journal to continue from. Without it, the cluster starts empty. */
  readonly origin?: Origin
  /** Sorted by time, as are the operations. Times are relative to the end of cluster startup. */
  readonly faults: readonly Fault[]
  readonly operations: readonly AdminOperation[]
  /** These run in order, and the fault phase lasts until they have ended. */
  readonly drills?: readonly Drill[]
  /** These run side by side, in place of the drills. */
  readonly boundaries?: Boundaries
  /** Idle time before the fault phase. Defaults to 0. */
  readonly restMs?: number
  readonly stormMs: number
  /** Machines that are lost permanently after the fault phase. */
  readonly lost: readonly string[]
  /** An engineer watches the groups, and acts on each rollout that waits for a person. */
  readonly hasOnCall?: boolean
  /** Disables timing jitter, for readable traces. */
  readonly hasNoJitter?: boolean
  /**
   * Whether the cluster only has to settle at the end, or also has to roll out a final change to every group and
   * settle again.
   */
  readonly finale: 'settle' | 'one-more-change'
  /** Timeout for settling. Defaults to `CONVERGENCE_MS_MAX`. */
  readonly settleTimeoutMs?: number
}

/** Returns a plan with only drills, because another fault or a person would excuse a stalled rollout. */
export function drillPlan(label: string, topology: Topology, drills: readonly Drill[]): RunPlan {
  return {
    label,
    topology,
    drills,
    faults: [],
    operations: [],
    restMs: IDLE_MS,
    stormMs: 0,
    lost: [],
    finale: 'settle',
  }
}

/** Draws the plan of a seed. The topology, each fault and each operation use separate random streams. */
export function drawPlan(options: SimulationOptions): RunPlan {
  const { seed, stormMs, only } = options
  const label = `run ${seed}`
  const random = new SeededRandom(label)
  const topology = drawTopology(random.fork('topology'), options)
  const isIn = ({ id }: { readonly id: string }): boolean => only === null || only.includes(id)
  if (options.boundaries)
    return {
      ...drillPlan(label, topology, []),
      boundaries: new Map([...boundariesOfSeed(seed)].filter(([id]) => isIn({ id }))),
    }
  if (options.drills) {
    const drills = (options.churn ? drawChurnDrills : drawDrills)(random.fork('drills'), topology)
    return drillPlan(label, topology, drills.filter(isIn))
  }
  const faults = { kinds: options.faults, count: options.faultCount, withinMs: stormMs }
  const { largeOneIn } = options
  const drawn = { kinds: options.deeds, count: options.deedCount, withinMs: stormMs, largeOneIn }
  const contention = { count: options.contentionCount, withinMs: stormMs }
  const contentions = drawContentions(random.fork('contention'), topology, contention)
  const bulk = drawBulk(random.fork('bulk'), topology)
  const series = { count: options.correctionCount, withinMs: stormMs }
  const corrections = drawCorrections(random.fork('corrections'), topology, series)
  return {
    label,
    topology,
    faults: drawFaults(random.fork('faults'), topology, faults).filter(isIn),
    operations: [
      ...drawOperations(random.fork('deeds'), topology, drawn),
      ...contentions,
      ...bulk,
      ...corrections,
      ...drawOutages(random.fork('outages'), topology, corrections),
      ...drawReleases(random.fork('releases'), topology, options),
    ]
      .filter(isIn)
      .toSorted((a, b) => a.atMs - b.atMs),
    ...(options.releaseCount > 0 && { restMs: IDLE_MS, hasOnCall: true, settleTimeoutMs: PIPELINE_MS_MAX }),
    stormMs,
    lost: topology.nodes.slice(0, options.lost).map(({ name }) => name),
    finale: 'one-more-change',
  }
}
