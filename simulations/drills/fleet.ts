import type { Cluster } from '../cluster/cluster.ts'
import type { NodePlan } from '../cluster/topology.ts'
import { DRILL_GROUP } from './drill.ts'

/** Time for an agent's last packets to leave before its machine is gone. */
const SHUTDOWN_MS = 100

export function drillNode(name: string, isEphemeral: boolean): NodePlan {
  const processes = [{ name: 'app', group: DRILL_GROUP }]
  return { name, groups: [DRILL_GROUP], processes, ...(isEphemeral && { isEphemeral }) }
}

/** Starts and ends machines, as an orchestrator or an autoscaler does. */
export class Fleet {
  readonly members: Set<string>
  /** Machines that have ended, and whose names no other machine has taken. */
  readonly ended = new Set<string>()
  readonly #cluster: Cluster
  #named: number

  constructor(cluster: Cluster) {
    this.#cluster = cluster
    this.members = new Set(cluster.topology.nodes.map(({ name }) => name))
    this.#named = this.members.size
  }

  /** Starts a machine with an empty disk. */
  async add(name = `n${++this.#named}`): Promise<void> {
    await this.#cluster.join(drillNode(name, this.#cluster.topology.nodes[0]?.isEphemeral === true))
    this.members.add(name)
    this.ended.delete(name)
  }

  /** Stops the process and then the agent, which leaves gracefully. */
  async evict(name: string): Promise<void> {
    const { processes, agents, admin } = this.#cluster
    await processes.get(`${name}/app`)?.stop()
    await agents.get(name)?.stop()
    await admin.wait(SHUTDOWN_MS)
    this.terminate(name)
  }

  /** Ends a machine without notice to central. */
  terminate(name: string): void {
    this.#cluster.losePower(name)
    this.members.delete(name)
    this.ended.add(name)
  }
}
