import type { JobView } from '../../runtime/core/contract/views.ts'
import { isDone } from '../../runtime/core/kernel/actor-record.ts'
import type { Journal } from '../../runtime/journal/journal.ts'
import { drawFaults, FAULT_KINDS } from '../faults/fault.ts'
import type { RunPlan } from '../run/run-plan.ts'
import { simulate, type SimulationResult } from '../run/simulate.ts'
import { optionsOfSeed, type SimulationOptions } from '../run/simulation-options.ts'
import { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import type { Origin } from './start-fork.ts'
import { forkedCluster } from './forked-cluster.ts'
import { readFork } from './journal-fork.ts'

/** Fault levels after the fork. `swarm` draws the kinds and the count for each seed. */
export const FORK_FAULTS = ['none', 'light', 'heavy', 'swarm'] as const
export type ForkFaults = (typeof FORK_FAULTS)[number]

/** Faults start within this time. A run without faults skips the fault phase. */
const FAULT_PHASE_MS = 30_000
/** Maximum wait for rollouts, which may be waiting for users or policy timeouts. */
const SETTLE_TIMEOUT_MS = 2 * 3_600_000
const LIGHT_KINDS = ['crash', 'pause', 'partition', 'slow-path', 'loss'] as const
const LIGHT_COUNT = 4
const HEAVY_COUNT = 30

export interface ForkResult extends SimulationResult {
  /** Final state of the jobs that were open at the fork. */
  readonly open: readonly JobView[]
}

/** Reads a journal up to `seq` and derives its cluster. Throws the same errors as `readFork`. */
export async function originAt(journal: Journal, seq: number): Promise<Origin> {
  const fork = await readFork(journal, seq)
  return { fork, cluster: forkedCluster(fork.state) }
}

/** Returns the IDs of the jobs that are open at the fork. */
export function openJobs({ fork }: Origin): readonly string[] {
  return fork.state
    .list('job')
    .filter(record => !isDone(record))
    .map(({ address }) => address.slice('job/'.length))
}

/** Continues from a journal with a seed's faults until the cluster settles. The result is deterministic. */
export async function continueFrom(origin: Origin, seed: number, faults: ForkFaults): Promise<ForkResult> {
  const options = optionsOf(seed, faults)
  const result = await simulate(options, planOf(origin, options))
  const open = new Set(openJobs(origin))
  return { ...result, open: result.jobs.filter(({ id }) => open.has(id)) }
}

function optionsOf(seed: number, faults: ForkFaults): SimulationOptions {
  const own = {
    gossip: 'off',
    deeds: [],
    deedCount: 0,
    contentionCount: 0,
    correctionCount: 0,
    releaseCount: 0,
    centrals: 1,
  } as const
  if (faults === 'none') return optionsOfSeed(seed, { ...own, faults: [], faultCount: 0 })
  if (faults === 'light') return optionsOfSeed(seed, { ...own, faults: LIGHT_KINDS, faultCount: LIGHT_COUNT })
  if (faults === 'heavy') return optionsOfSeed(seed, { ...own, faults: FAULT_KINDS, faultCount: HEAVY_COUNT })
  return optionsOfSeed(seed, own)
}

/** Nodes that were offline stay offline for the whole run. */
function planOf(origin: Origin, { seed, faults: kinds, faultCount: count }: SimulationOptions): RunPlan {
  const { topology, nodes } = origin.cluster
  const label = `from ${origin.fork.seq} ${seed}`
  const present = { ...topology, nodes: nodes.filter(({ isAbsent: isAway }) => !isAway) }
  const withinMs = count === 0 ? 1 : FAULT_PHASE_MS
  const random = new SeededRandom(label).fork('faults')
  return {
    label,
    topology,
    origin,
    faults: present.nodes.length === 0 ? [] : drawFaults(random, present, { kinds, count, withinMs }),
    operations: [],
    stormMs: withinMs,
    lost: nodes.filter(({ isAbsent: isAway }) => isAway).map(({ name }) => name),
    finale: 'settle',
    settleTimeoutMs: SETTLE_TIMEOUT_MS,
  }
}
