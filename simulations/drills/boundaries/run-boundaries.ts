import { harmfulValue } from '../../cluster/behaviour.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { OperationOf } from '../../workload/admin-operation.ts'
import type { Admins } from '../../workload/admins.ts'
import { drillWrite } from '../drill.ts'
import { Fleet } from '../fleet.ts'
import type { Boundary, BoundaryRun, Stage } from './boundary.ts'
import type { Boundaries } from './draw-boundaries.ts'

export function boundaryWrite(id: string): OperationOf<'set-keys'> {
  return { ...drillWrite(id), path: `/${id}` }
}

/** Runs boundary drills side by side, each in its own group. */
export class BoundaryRunner {
  readonly runs: BoundaryRun[] = []
  /** Machines that the drills have ended. */
  readonly ended: string[] = []
  readonly #cluster: Cluster
  readonly #admins: Admins
  readonly #onLoad = new Map<string, (node: string) => void>()

  constructor(cluster: Cluster, admins: Admins) {
    this.#cluster = cluster
    this.#admins = admins
  }

  async run(boundaries: Boundaries): Promise<void> {
    this.#cluster.onRead = ({ group, node, phase }, { drill }) => {
      if (phase !== 'prepare' && String(drill).split('!')[0] === group) this.#onLoad.get(group)?.(node)
    }
    await Promise.all([...boundaries].map(([id, boundary]) => this.#runOne(id, boundary)))
  }

  async #runOne(id: string, boundary: Boundary): Promise<void> {
    const { world, admin } = this.#cluster
    const fleet = new Fleet(this.#cluster, id)
    let writes = 0
    const stage: Stage = {
      fleet,
      services: fleet.initial.flatMap(({ name }) => fleet.servicesOn(name).slice(0, 1)),
      wait: seconds => admin.wait(seconds * 1_000),
      write: () => this.#admins.run({ ...boundaryWrite(id), id: `${id}-${++writes}` }),
      retryIgnoringRequests: () =>
        this.#admins.run({
          ...drillWrite(`${id}-retry`),
          kind: 'control',
          group: id,
          action: 'retry',
          ignoresRequests: true,
        }),
    }
    // The seed decides where in a slot of request counts the write falls.
    await stage.wait(5 * world.random(id).fraction())
    world.record('fault', `${id}: ${boundary.title}`, 'turn')
    await boundary.before?.(stage)
    const loads = new Map<string, number>()
    this.#onLoad.set(id, node => {
      const [service] = fleet.servicesOn(node)
      if (loads.has(node) || service === undefined) return
      void boundary.onLoad?.(stage, service, loads.size)
      loads.set(node, world.nowMs)
    })
    const writtenMs = world.nowMs
    await this.#write(fleet, boundary)
    for (let leftS = boundary.withinS[1]; leftS > 0 && !this.#hasOutcome(id); leftS--) await stage.wait(1)
    // A quorum commits before its last node has loaded the value.
    await stage.wait(1)
    this.#onLoad.delete(id)
    this.runs.push({ id, boundary, writtenMs, loadsMs: [...loads.values()] })
    if (boundary.afterwards) await admin.wait(writtenMs + boundary.afterwards.untilS * 1_000 - world.nowMs)
    await this.#repair(stage)
  }

  #write({ group: id, members }: Fleet, { harm, isUrgent }: Boundary): Promise<void> {
    const write = boundaryWrite(id)
    if (harm === undefined) return this.#admins.run({ ...write, ...(isUrgent && { urgent: true }) })
    const value = harmfulValue(id, harm[0], [...members].slice(0, harm[1]))
    return this.#admins.run({ ...write, kind: 'release', key: 'drill', value, how: 'set' })
  }

  #hasOutcome(id: string): boolean {
    const { job } = this.#admins.results.find(({ operation }) => operation.id === id) ?? {}
    const view = job === undefined ? undefined : this.#cluster.central.control?.job(job)
    return view === undefined || view.state === 'paused' || Boolean(view.finishedAt)
  }

  /** Ends the rollout and the faults, so that the cluster can settle. */
  async #repair({ fleet: { group, ended }, services }: Stage): Promise<void> {
    this.ended.push(...ended)
    if (this.#cluster.central.control?.group(group).rollout !== undefined)
      await this.#admins.run({ ...drillWrite(`${group}-end`), kind: 'control', group, action: 'abort' })
    for (const service of services) service.repair()
  }
}
