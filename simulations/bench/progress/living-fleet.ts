import type { JobView } from '../../../runtime/core/contract/views.ts'
import { readRecords } from '../../checkers/evidence.ts'
import { Cluster } from '../../cluster/cluster.ts'
import { type PolicyPlan, type Topology } from '../../cluster/topology.ts'
import { drillWrite } from '../../drills/drill.ts'
import { Fleet } from '../../drills/fleet.ts'
import { OrdinaryEvents } from '../../drills/ordinary-events.ts'
import { platformNodes, SERVICE, withVariedTraffic, ZONES } from '../../drills/platforms.ts'
import { repeatTrafficEvents } from '../../drills/traffic-events.ts'
import { Injector } from '../../faults/injector.ts'
import { renderTrace } from '../../trace/render-trace.ts'
import { runTrace } from '../../trace/run-trace.ts'
import { Admins } from '../../workload/admins.ts'
import { World } from '../../world/world.ts'
import { type Situation, SITUATIONS, type SituationName } from './situations.ts'

const MINUTE_MS = 60_000
const PATH = '/payments'
const STAGING_NODES = 2
const STAGING_BAKE_MINUTES = 5
const SOAK_MINUTES = 30
const BAKE_MINUTES = 10
const PROGRESS_TIMEOUT_MINUTES = 15
/** Agents need this long for a whole baseline of requests. */
const WARM_UP_MS = 3 * MINUTE_MS
const POLL_MS = 5_000
/** A person would have acted by this multiple of the nominal time. */
const NOMINAL_TIMES_MAX = 3

const STAGING_POLICY: PolicyPlan = { uses: 'guarded-strict', with: {} }

/** These fields determine a whole run. */
export interface FleetOptions {
  readonly situation: SituationName
  /** Number of production nodes that run the service at the start. */
  readonly nodes: number
  readonly seed: number
  /** Divides the policy's times and the events' intervals. Such a fleet has no staging group. */
  readonly speed?: number
}

export interface ChangeOutcome {
  readonly elapsedMs: number
  /** The job's state and reasons. Undefined if the change finished without a person. */
  readonly problem: string | undefined
}

/** A simulated staging group and production group, with request traffic and ordinary events. */
export class LivingFleet {
  readonly cluster: Cluster
  /** Staging's bakes, the soak, and one bake for each wave that adds a node to the initial fleet. */
  readonly nominalMs: number
  readonly #situation: Situation
  readonly #admins: Admins
  readonly #speed: number

  constructor({ situation, nodes, seed, speed = 1 }: FleetOptions) {
    this.#speed = speed
    this.#situation = SITUATIONS[situation]
    this.cluster = new Cluster(
      new World(`${situation} ${nodes} ${seed}`),
      topologyOf(this.#situation, nodes, speed),
    )
    this.#admins = new Admins(this.cluster)
    const zones = Math.min(ZONES, nodes)
    const quarters = [1, 2, 3, 4].map(count => Math.max(zones, Math.ceil((count * nodes) / 4)))
    const waves = new Set([1, zones, ...quarters]).size
    const stagingMinutes = speed === 1 ? STAGING_NODES * STAGING_BAKE_MINUTES + SOAK_MINUTES : 0
    this.nominalMs = ((stagingMinutes + waves * BAKE_MINUTES) * MINUTE_MS) / speed
  }

  /** Starts the cluster and its events, and advances virtual time until `work` has ended. Call it once. */
  async run<T>(work: () => Promise<T>): Promise<T> {
    let hasEnded = false
    const working = this.#start().then(work)
    void Promise.allSettled([working]).then(() => (hasEnded = true))
    await this.cluster.world.run(Infinity, () => hasEnded)
    return working
  }

  /** Writes a new key for both groups, and waits until its job ends or needs a person. Calls may overlap. */
  async change(key: string, timeoutMs = NOMINAL_TIMES_MAX * this.nominalMs): Promise<ChangeOutcome> {
    const { world, admin, central } = this.cluster
    const startMs = world.nowMs
    await this.#admins.run({ ...drillWrite(key), path: PATH, keys: [key] })
    const { job: id, refusal } = this.#admins.results.find(({ operation }) => operation.id === key) ?? {}
    if (id === undefined) return { elapsedMs: 0, problem: `refused: ${refusal}` }
    let job: JobView | undefined
    while (job?.finishedAt === undefined && job?.needsPerson !== true && world.nowMs - startMs < timeoutMs) {
      await admin.wait(POLL_MS)
      job = central.control?.job(id) ?? job
    }
    return { elapsedMs: world.nowMs - startMs, problem: problemOf(job) }
  }

  trace(): string {
    const { world, topology, reactions, observations } = this.cluster
    const sources = { topology, reactions, observations, records: readRecords(this.cluster), restores: [] }
    return renderTrace(runTrace(world.traceLog.lines, sources), { digits: 1 })
  }

  async #start(): Promise<void> {
    const { cluster } = this
    const { events } = this.#situation
    await cluster.bootstrap()
    await cluster.admin.wait(MINUTE_MS / 2)
    const injector = new Injector(cluster)
    const deploys = events.filter(kind => kind === 'deploy-in-place' || kind === 'pod-deploy')
    new OrdinaryEvents(new Fleet(cluster, 'staging'), injector).start(deploys)
    const production = new OrdinaryEvents(new Fleet(cluster, 'production'), injector, this.#speed)
    production.start(events)
    void repeatTrafficEvents(production)
    await cluster.admin.wait(WARM_UP_MS)
  }
}

/** As in the production checklist, production only bakes longer. */
function productionPolicy(speed: number): PolicyPlan {
  return {
    uses: 'guarded-strict',
    with: { bake: `${BAKE_MINUTES / speed}m`, progressTimeout: `${PROGRESS_TIMEOUT_MINUTES / speed}m` },
  }
}

function topologyOf({ platform, events }: Situation, size: number, speed: number): Topology {
  const common = { sets: [PATH], ...(platform !== 'daemon-set' && { processes: [SERVICE] }) }
  const production = { ...common, name: 'production', policy: productionPolicy(speed) }
  const nodes = withVariedTraffic(platformNodes(platform, 'production', size))
  const centrals = events.includes('failover') ? 2 : 1
  if (speed !== 1) return { groups: [production], nodes, centrals }
  return {
    groups: [
      { ...common, name: 'staging', policy: STAGING_POLICY },
      { ...production, after: { groups: ['staging'], soak: `${SOAK_MINUTES}m` } },
    ],
    nodes: [...withVariedTraffic(platformNodes(platform, 'staging', STAGING_NODES, 's')), ...nodes],
    centrals,
  }
}

/** Returns the job's state and reasons, unless it has succeeded. */
export function problemOf(job: JobView | undefined): string | undefined {
  if (job === undefined) return 'no central is the leader'
  if (job.state === 'succeeded') return undefined
  const reasons = job.groups.flatMap(({ group, reason }) => (reason ? `${group}: ${reason}` : []))
  return `${job.state}: ${reasons.join('; ') || (job.reason ?? 'the job has no reason')}`
}
