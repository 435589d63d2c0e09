import type { Cluster } from '../cluster/cluster.ts'
import type { SimulatedProcess } from '../cluster/simulated-process.ts'
import type { NodePlan } from '../cluster/topology.ts'

/** Time for an agent's last packets to leave before its machine is gone. */
const SHUTDOWN_MS = 100

/** Starts and ends the machines of one group, as an orchestrator or an autoscaler does. */
export class Fleet {
  readonly cluster: Cluster
  readonly group: string
  /** The machines that the group started with. */
  readonly initial: readonly NodePlan[]
  readonly members: Set<string>
  /** Machines that have ended, and whose names no other machine has taken. */
  readonly ended = new Set<string>()
  /** Machines that are out of order. Ordinary events neither use nor repair them. */
  readonly broken = new Set<string>()
  /** Machines that are being shut down. */
  readonly stopping = new Set<string>()
  readonly #plans: Map<string, NodePlan>

  constructor(cluster: Cluster, group: string) {
    this.cluster = cluster
    this.group = group
    this.initial = cluster.topology.nodes.filter(({ groups }) => groups.includes(group))
    this.#plans = new Map(this.initial.map(node => [node.name, node]))
    this.members = new Set(this.#plans.keys())
  }

  /**
   * Starts a machine with an empty disk, and with the labels and processes of `like`. That defaults to the first
   * machine. The name defaults to a new one, and is returned.
   */
  async add(options: { readonly like?: string; readonly reusesName?: boolean } = {}): Promise<string> {
    const like = options.like === undefined ? this.initial[0] : this.#plans.get(options.like)
    if (like === undefined) throw new Error(`${this.group} has no machine to copy`)
    const name = options.reusesName ? like.name : like.name.replace(/\d+$/, String(this.#plans.size + 1))
    this.#plans.set(name, { ...like, name })
    await this.cluster.join({ ...like, name })
    this.members.add(name)
    this.ended.delete(name)
    this.broken.delete(name)
    return name
  }

  /** Returns the long-running processes of a machine, including stopped ones. */
  servicesOn(name: string): SimulatedProcess[] {
    const planned = this.#plans.get(name)?.processes ?? []
    return planned
      .filter(({ group }) => group === this.group)
      .flatMap(process => this.cluster.processes.get(`${name}/${process.name}`) ?? [])
  }

  /** Stops the services of one machine, and starts them on another that has none. Both agents stay. */
  async moveServices(from: string, to: string): Promise<void> {
    const [source, target] = [this.#plans.get(from), this.#plans.get(to)]
    if (source === undefined || target === undefined) return
    const leaving = this.servicesOn(from)
    this.#plans.set(from, { ...source, processes: [] })
    this.#plans.set(to, { ...target, processes: source.processes })
    for (const process of source.processes) this.cluster.startProcess(to, process)
    for (const process of leaving) await process.stop()
  }

  /** Stops the processes and then the agent, which leaves gracefully. */
  async shutDown(name: string): Promise<void> {
    const { processes, agents, admin } = this.cluster
    this.stopping.add(name)
    agents.get(name)?.running?.container?.endsCleanly('stopped')
    for (const process of processes.values()) if (process.machine.name === name) await process.stop()
    await agents.get(name)?.stop()
    await admin.wait(SHUTDOWN_MS)
    this.cluster.losePower(name)
    this.stopping.delete(name)
  }

  /** Powers a machine on, and starts its agent and its services. */
  boot(name: string): void {
    this.cluster.machines.get(name)?.powerOn()
    this.cluster.agents.get(name)?.start()
    for (const process of this.servicesOn(name)) process.start()
  }

  /** Ends a machine after a clean shutdown. */
  async evict(name: string): Promise<void> {
    await this.shutDown(name)
    this.terminate(name)
  }

  /** Ends a machine without notice to central. */
  terminate(name: string): void {
    this.cluster.losePower(name)
    this.members.delete(name)
    this.ended.add(name)
  }
}
