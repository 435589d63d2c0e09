import type { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import { centralNames } from '../cluster/centrals.ts'
import type { NodePlan, Topology } from '../cluster/topology.ts'

/** What one fault is drawn from: chance, and the parts of the cluster that can be harmed. */
export class Draw {
  readonly topology: Topology
  readonly centrals: readonly string[]
  readonly #random: SeededRandom

  constructor(random: SeededRandom, topology: Topology) {
    this.#random = random
    this.topology = topology
    this.centrals = centralNames(topology.centrals ?? 1)
  }

  /** A whole number below that one. */
  integer(end: number): number {
    return this.#random.integer(end)
  }

  pick<T>(list: readonly T[]): T {
    const one = list[this.integer(list.length)]
    if (one === undefined) throw new RangeError('nothing to pick from')
    return one
  }

  /** A share in hundredths. */
  share(least: number, most: number): number {
    return Math.round((least + this.#random.fraction() * (most - least)) * 100) / 100
  }

  /** Whole milliseconds, exponential with that mean, at least one and at most ten times as long. */
  around(meanMs: number): number {
    return Math.min(meanMs * 10, 1 + Math.floor(-Math.log(1 - this.#random.fraction()) * meanMs))
  }

  node(): NodePlan {
    return this.pick(this.topology.nodes)
  }

  /** Each central as often as any node. */
  machine(): string {
    return this.pick([...this.centrals, ...this.topology.nodes.map(({ name }) => name)])
  }

  machines(): readonly string[] {
    const all = [...this.centrals, ...this.topology.nodes.map(({ name }) => name)]
    const some = all.filter(() => this.#random.fraction() < 0.4)
    return some.length === 0 || some.length === all.length ? [this.node().name] : some
  }

  /** `central`, `n1/agent` or `n1/PROCESS`. */
  program(): string {
    const role = this.#random.fraction()
    return role < 0.3 ? this.pick(this.centrals) : role < 0.7 ? `${this.node().name}/agent` : this.process()
  }

  /** A process, or the agent where there is none. */
  process(): string {
    const { name, processes } = this.node()
    return `${name}/${processes.length === 0 ? 'agent' : this.pick(processes).name}`
  }
}
