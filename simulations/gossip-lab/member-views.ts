import type { ObservedStatus } from './member-protocol.ts'

/** One member's observation of another, with the time at which the driver received it. */
export interface Observation {
  readonly by: string
  readonly sight: ObservedStatus
  readonly of: string
  /** Monotonic. */
  readonly atMs: number
}

/** Tracks each member's view of the others, and false deaths. */
export class MemberViews {
  readonly #startedAtMs = new Map<string, number>()
  readonly #views = new Map<string, Set<string>>()
  readonly #expectedDown = new Set<string>()
  readonly #downs = new Map<string, Observation[]>()
  readonly #ups = new Map<string, Observation[]>()
  readonly #falseDeaths: Observation[] = []
  #suspicions = 0

  /** Registers a started or restarted member with an empty view. */
  recordStart(name: string, atMs: number): void {
    this.#expectedDown.delete(name)
    this.#views.set(name, new Set())
    this.#startedAtMs.set(name, atMs)
  }

  startedAtMs(name: string): number {
    return this.#startedAtMs.get(name) ?? Number.NaN
  }

  /** Marks a member as about to stop. Reports of its death are then expected, and its own reports are ignored. */
  expectExit(name: string): void {
    this.#expectedDown.add(name)
    this.#views.delete(name)
  }

  add(observation: Observation): void {
    const { by, sight, of } = observation
    const view = this.#views.get(by)
    if (view === undefined) return
    if (sight === 'up') {
      view.add(of)
      this.#ups.set(of, [...(this.#ups.get(of) ?? []), observation])
    }
    if (sight === 'suspect' && !this.#expectedDown.has(of)) this.#suspicions++
    if (sight === 'down' || sight === 'left') view.delete(of)
    if (sight !== 'down') return
    this.#downs.set(of, [...(this.#downs.get(of) ?? []), observation])
    if (!this.#expectedDown.has(of)) this.#falseDeaths.push(observation)
  }

  /** Every declaration of a live member as dead. */
  get falseDeaths(): readonly Observation[] {
    return this.#falseDeaths
  }

  /** Number of suspicions of live members. */
  get falseSuspicions(): number {
    return this.#suspicions
  }

  /** Returns the times at which members declared this one dead, in order. */
  deathTimesMs(of: string): number[] {
    return (this.#downs.get(of) ?? []).map(({ atMs }) => atMs)
  }

  /** Returns the times at which members saw this one join, in order. */
  arrivalTimesMs(of: string): number[] {
    return (this.#ups.get(of) ?? []).map(({ atMs }) => atMs)
  }

  /** Whether every member sees exactly the other live members. */
  get agreed(): boolean {
    const living = [...this.#views.keys()]
    return living.every(name => this.#holds(name, living))
  }

  /** Returns whether each observer sees exactly the other members of `seen`. */
  agree(observers: readonly string[], seen: readonly string[]): boolean {
    return observers.every(name => this.#holds(name, seen))
  }

  isSeenByAll(of: string): boolean {
    return [...this.#views].every(([name, view]) => name === of || view.has(of))
  }

  isSeenByNone(of: string): boolean {
    return [...this.#views.values()].every(view => !view.has(of))
  }

  describe(): string {
    return [...this.#views].map(([name, view]) => `${name}: ${[...view].toSorted().join(' ')}`).join('\n')
  }

  #holds(name: string, seen: readonly string[]): boolean {
    const view = this.#views.get(name)
    const others = seen.filter(other => other !== name)
    return view !== undefined && view.size === others.length && others.every(other => view.has(other))
  }
}
