import type { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import { centralNames } from '../cluster/centrals.ts'
import type { NodePlan, Topology } from '../cluster/topology.ts'

/** Draws a fault's parameters and targets from a random source and the cluster's topology. */
export class Draw {
  readonly topology: Topology
  readonly centrals: readonly string[]
  readonly #random: SeededRandom

  constructor(random: SeededRandom, topology: Topology) {
    this.#random = random
    this.topology = topology
    this.centrals = centralNames(topology.centrals ?? 1)
  }

  /** Returns an integer in `[0, end)`. */
  integer(end: number): number {
    return this.#random.integer(end)
  }

  pick<T>(list: readonly T[]): T {
    return this.#random.pick(list)
  }

  /** Returns `one` and about a third of the other items. */
  subset<T>(list: readonly T[], one: T = this.pick(list)): readonly T[] {
    return list.filter(item => item === one || this.integer(3) === 0)
  }

  /** Returns a fraction rounded to hundredths. */
  share(least: number, most: number): number {
    return Math.round((least + this.#random.fraction() * (most - least)) * 100) / 100
  }

  /** Returns whole milliseconds, exponentially distributed with this mean, from 1 to ten times the mean. */
  exponentialMs(meanMs: number): number {
    return Math.min(meanMs * 10, 1 + Math.floor(this.#random.exponential(meanMs)))
  }

  node(): NodePlan {
    return this.pick(this.topology.nodes)
  }

  /** Picks uniformly among centrals and nodes. */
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

  /** Picks a process on a random node, or its agent if it has none. */
  process(): string {
    const { name, processes } = this.node()
    return `${name}/${processes.length === 0 ? 'agent' : this.pick(processes).name}`
  }
}
