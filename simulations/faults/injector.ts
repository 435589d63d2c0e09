import type { Cluster } from '../cluster/cluster.ts'
import { describeFault, type Fault, type FaultKind, type FaultSpan, definitionOf } from './fault.ts'
import { tally } from '../../runtime/lib/collections/tally.ts'

/** Injects the faults of a plan. Each ends after its duration, or at `heal`. */
export class Injector {
  readonly #cluster: Cluster
  /** Callbacks that end the active and armed faults. */
  readonly #ends = new Set<() => void>()
  /** All faults injected so far. */
  readonly spans: FaultSpan[] = []
  #isHealed = false

  constructor(cluster: Cluster) {
    this.#cluster = cluster
  }

  /** Number of injected faults by kind. */
  get injected(): ReadonlyMap<FaultKind, number> {
    return tally(this.spans.map(({ fault }) => fault.kind))
  }

  schedule(faults: readonly Fault[]): void {
    for (const fault of faults) this.#later(fault.atMs, () => this.inject(fault))
  }

  /** Ends all faults and starts all programs. No fault excuses a failure after this call. */
  heal(): void {
    this.#isHealed = true
    for (const end of this.#ends) end()
    this.#cluster.startAll()
  }

  /** Injects a fault now, unless the cluster is healed. */
  inject(fault: Fault): void {
    if (this.#isHealed) return
    const { world } = this.#cluster
    definitionOf(fault.kind).inject(
      {
        cluster: this.#cluster,
        id: fault.id,
        atMs: fault.atMs,
        recordInstant: () => void this.#record(fault),
        recordLasting: (forMs, undo) => {
          const span = this.#record(fault)
          span.toMs = undefined
          this.#endAfter(forMs, () => {
            span.toMs = world.nowMs
            world.record('fault', `${fault.id} ended`, 'turn')
            undo()
          })
        },
        later: (afterMs, act) => this.#later(afterMs, act),
        armFor: (forMs, giveUp) => this.#endAfter(forMs, giveUp),
      },
      fault,
    )
  }

  #record(fault: Fault): FaultSpan {
    const { world } = this.#cluster
    world.record('fault', describeFault(fault), 'turn')
    const span = { fault, fromMs: world.nowMs, toMs: world.nowMs }
    this.spans.push(span)
    return span
  }

  #later(afterMs: number, act: () => void): void {
    this.#cluster.world.after(afterMs, () => this.#isHealed || act())
  }

  /** Calls `end` once, after `forMs` or at `heal`, whichever comes first. */
  #endAfter(forMs: number, end: () => void): void {
    const once = (): void => void (this.#ends.delete(once) && end())
    this.#ends.add(once)
    if (forMs < Infinity) this.#cluster.world.after(forMs, once)
  }
}
