import type { StandIn } from '../groups/group-service.ts'

/** The revisions that one connection has in place of withheld candidates, by group. */
export class StandIns {
  readonly #current = new Map<string, StandIn>()
  /** A client may still be fetching a stand-in when the candidate arrives. */
  readonly #replaced = new Map<string, StandIn>()

  set(group: string, standIn: StandIn): void {
    this.#current.set(group, standIn)
  }

  /** Returns the current stand-in, or the one with this activation. */
  get(group: string, activation?: number): StandIn | undefined {
    const current = this.#current.get(group)
    if (activation === undefined) return current
    const standIn = current ?? this.#replaced.get(group)
    return standIn?.state.activation === activation ? standIn : undefined
  }

  /** Call it when the connection gets a `change` event. */
  replace(group: string): void {
    const current = this.#current.get(group)
    this.#current.delete(group)
    if (current === undefined) this.#replaced.delete(group)
    else this.#replaced.set(group, current)
  }
}
