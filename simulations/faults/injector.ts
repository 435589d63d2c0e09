import type { Cluster } from '../cluster/cluster.ts'
import { describeFault, type Fault, type FaultKind, type FaultSpan, recipeOf } from './fault.ts'

/** Lets the faults of a plan happen, and takes them back: each after its time, all of them by `heal`. */
export class Injector {
  readonly #cluster: Cluster
  /** What ends the faults that are there, or wait for their moment. */
  readonly #ends = new Set<() => void>()
  /** All that happened so far. */
  readonly spans: FaultSpan[] = []
  #isHealed = false

  constructor(cluster: Cluster) {
    this.#cluster = cluster
  }

  /** How often each kind of fault found something to harm. */
  get struck(): ReadonlyMap<FaultKind, number> {
    const counts = new Map<FaultKind, number>()
    for (const { fault } of this.spans) counts.set(fault.kind, (counts.get(fault.kind) ?? 0) + 1)
    return counts
  }

  schedule(faults: readonly Fault[]): void {
    for (const fault of faults) this.#later(fault.atMs, () => this.#strike(fault))
  }

  /** Everything is good again and everybody is started; what comes after is not forgiven. */
  heal(): void {
    this.#isHealed = true
    for (const end of this.#ends) end()
    this.#cluster.startAll()
  }

  #strike(fault: Fault): void {
    const { world } = this.#cluster
    recipeOf(fault.kind).begin(
      {
        cluster: this.#cluster,
        id: fault.id,
        atMs: fault.atMs,
        once: () => void this.#note(fault),
        lasts: (forMs, undo) => {
          const span = this.#note(fault)
          span.toMs = undefined
          this.#endAfter(forMs, () => {
            span.toMs = world.nowMs
            world.tell('fault', `${fault.id} ended`, 'turn')
            undo()
          })
        },
        later: (afterMs, act) => this.#later(afterMs, act),
        waits: (forMs, giveUp) => this.#endAfter(forMs, giveUp),
      },
      fault,
    )
  }

  #note(fault: Fault): FaultSpan {
    const { world } = this.#cluster
    world.tell('fault', describeFault(fault), 'turn')
    const span = { fault, fromMs: world.nowMs, toMs: world.nowMs }
    this.spans.push(span)
    return span
  }

  #later(afterMs: number, act: () => void): void {
    this.#cluster.world.after(afterMs, () => this.#isHealed || act())
  }

  /** Once: after that time, or when all is healed before. */
  #endAfter(forMs: number, end: () => void): void {
    const once = (): void => void (this.#ends.delete(once) && end())
    this.#ends.add(once)
    if (forMs < Infinity) this.#cluster.world.after(forMs, once)
  }
}
