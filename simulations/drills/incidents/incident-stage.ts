import type { Snapshot } from '../../../agent/sdk/snapshot.ts'
import type { Caller } from '../../../runtime/core/contract/caller.ts'
import type { JobView } from '../../../runtime/core/contract/views.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import { adminCaller } from '../../cluster/simulated-central.ts'
import type { Observation, SimulatedProcess } from '../../cluster/simulated-process.ts'
import type { AdminRequest } from '../../workload/request-of.ts'
import { Fleet } from '../fleet.ts'
import { canLoadValues, type Outage, OUTAGES } from './outages.ts'

export const PATH = '/shop'
export const PRODUCTION = 'prod'
export const STAGING = 'staging'

/** How long an engineer on call waits for a mitigation. It is shorter than every timeout of a rollout. */
const ARRIVAL_S = 10
/** Longer than an agent's default timeouts. */
export const AGENT_TIMEOUTS_S = 70
/** Longer than central's default timeouts. */
export const CENTRAL_TIMEOUTS_S = 16 * 60

/** The values of some keys. An undefined key must be absent. */
export type Wanted = Readonly<Record<string, string | undefined>>

/** Ends a drill at its first unmet expectation. */
export class DrillFailure extends Error {}

/** What the script of an incident does to a cluster, and what it expects of the processes. */
export class IncidentStage {
  readonly cluster: Cluster
  readonly stagingServices: readonly SimulatedProcess[]
  readonly fleet: Fleet
  readonly #outages = new Map<SimulatedProcess, Outage>()
  /** By node: the values that its service loaded last, and those that it must keep. */
  readonly #loaded = new Map<string, Snapshot['values']>()
  readonly #kept = new Map<string, Wanted>()
  #observationsChecked = 0
  #lastStep = { name: 'the start', atMs: 0 }

  constructor(cluster: Cluster) {
    const all = [...cluster.processes.values()]
    this.cluster = cluster
    this.fleet = new Fleet(cluster, PRODUCTION)
    this.stagingServices = all.filter(({ options }) => options.group === STAGING)
  }

  /** The service of each production node. */
  get services(): readonly SimulatedProcess[] {
    return [...this.fleet.members].flatMap(node => this.fleet.servicesOn(node))
  }

  /** Names a step in the trace. A failure states its time relative to the last step. */
  step(name: string): void {
    this.#lastStep = { name, atMs: this.cluster.world.nowMs }
    this.cluster.world.record('drill', name, 'turn')
  }

  fail(what: string, atMs = this.cluster.world.nowMs): never {
    const seconds = Math.round((atMs - this.#lastStep.atMs) / 1_000)
    throw new DrillFailure(`${what}, ${seconds} s after ${this.#lastStep.name}`)
  }

  request<Answer>(name: string, send: AdminRequest<Answer>): Promise<Answer> {
    const caller: Caller = { ...adminCaller('admin'), message: name }
    this.step(name)
    return this.cluster.requestWithRetry(control => send(control, caller))
  }

  write(
    name: string,
    set: Readonly<Record<string, string>>,
    options: { readonly urgent?: true } = {},
  ): Promise<JobView> {
    return this.request(name, (control, caller) =>
      control.changeEntries({ path: PATH, set, remove: [], ...options }, caller),
    )
  }

  stateOf({ id }: JobView): JobView['state'] | undefined {
    return this.cluster.central.control?.job(id).state
  }

  startOutage(outage: Outage, services = this.services): void {
    this.step(`the start of the outage (${outage}: ${nodesOf(services).join(' ')})`)
    for (const service of services) {
      this.#outages.set(service, outage)
      void OUTAGES[outage](service, async seconds => {
        await this.cluster.admin.wait(seconds * 1_000)
        return this.#outages.has(service)
      })
    }
  }

  endOutage(): void {
    this.step('the end of the outage')
    for (const service of this.#outages.keys()) service.repair()
    this.#outages.clear()
  }

  /** Whether the service had these values when it last loaded any. */
  runs({ machine }: SimulatedProcess, wanted: Wanted): boolean {
    return differences(this.#loaded.get(machine.name) ?? {}, wanted) === ''
  }

  /**
   * Expects each service that can load values to have these in time. For the rest of the drill, none of the services
   * may load others. That includes the next start of a hung or stopped one.
   */
  async expectValues(wanted: Wanted, { withinS = ARRIVAL_S, services = this.services } = {}): Promise<void> {
    const late = () =>
      services.filter(one => canLoadValues(this.#outages.get(one)) && !this.runs(one, wanted))
    await this.wait(withinS, () => late().length === 0)
    if (late().length > 0) this.fail(`${describeValues(wanted)} has not reached ${nodesOf(late()).join(' ')}`)
    for (const node of nodesOf(services)) this.#kept.set(node, { ...this.#kept.get(node), ...wanted })
  }

  /** Expects each service to be up, with every value that was expected of it. */
  expectRecovery(): void {
    for (const { machine, snapshot } of [...this.services, ...this.stagingServices]) {
      if (snapshot === undefined) this.fail(`the service of ${machine.name} is down`)
      const wrong = differences(snapshot.values, this.#kept.get(machine.name) ?? {})
      if (wrong !== '') this.fail(`${machine.name} runs ${wrong}`)
    }
  }

  /** Waits until no timeout of a rollout or of an agent can still change a value. */
  async outlastTimeouts(): Promise<void> {
    const { central, topology } = this.cluster
    await this.wait(CENTRAL_TIMEOUTS_S, () =>
      topology.groups.every(({ name }) => central.control?.group(name).rollout === undefined),
    )
    await this.wait(AGENT_TIMEOUTS_S)
  }

  /** Waits for that time, or until `isDone` holds. Checks every snapshot that a process loads meanwhile. */
  async wait(seconds: number, isDone: () => boolean = () => false): Promise<void> {
    const { admin, observations } = this.cluster
    for (let leftS = seconds; leftS > 0; leftS--) {
      await admin.wait(1_000)
      for (const observation of observations.slice(this.#observationsChecked)) this.#check(observation)
      this.#observationsChecked = observations.length
      if (isDone()) return
    }
  }

  #check({ atMs, node, snapshot: { values } }: Observation): void {
    this.#loaded.set(node, values)
    const wrong = differences(values, this.#kept.get(node) ?? {})
    if (wrong !== '') this.fail(`${node} loaded ${wrong}`, atMs)
  }
}

export function nodesOf(services: readonly SimulatedProcess[]): string[] {
  return services.map(({ machine }) => machine.name)
}

export function describeValues(values: Readonly<Record<string, unknown>>): string {
  return Object.entries(values)
    .map(([key, value]) => `${key}=${value === undefined ? '(unset)' : JSON.stringify(value)}`)
    .join(' ')
}

/** Describes the values that differ from the wanted ones. The text is empty if none do. */
function differences(values: Snapshot['values'], wanted: Wanted): string {
  const keys = Object.keys(wanted).filter(key => values[key] !== wanted[key])
  return describeValues(Object.fromEntries(keys.map(key => [key, values[key]])))
}
