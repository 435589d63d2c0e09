import type { Fleet } from '../../drills/fleet.ts'

const POLL_MS = 200
/** The backoff of Kubernetes. A run that is this long resets it. */
const BACKOFF_MS = { first: 10_000, max: 300_000, resetAfter: 600_000 }

/** Ends each container together with its program, as `konor run --join` does. Replaces it after a crash. */
export class Orchestrator {
  /** Also replaces a container that has exited with code 0. */
  restartsAlways = false
  /** The number of containers that have ended, and wait for their replacement. */
  waiting = 0
  readonly #fleet: Fleet
  readonly #watched = new WeakSet<object>()
  /** By container, the delay that preceded its start. */
  readonly #backoffMs = new Map<string, number>()

  constructor(fleet: Fleet) {
    this.#fleet = fleet
    if (fleet.initial.some(one => one.isContainer)) this.#poll()
  }

  #poll(): void {
    const { world } = this.#fleet.cluster
    for (const node of this.#fleet.members) {
      const program = this.#fleet.servicesOn(node)[0]?.program
      if (program === undefined || this.#watched.has(program)) continue
      this.#watched.add(program)
      const startedMs = world.nowMs
      program.onEnd(end =>
        world.after(0, () => void this.#onEnd(node, end === 'exit', world.nowMs - startedMs)),
      )
    }
    world.after(POLL_MS, () => this.#poll())
  }

  async #onEnd(node: string, isClean: boolean, runMs: number): Promise<void> {
    const fleet = this.#fleet
    const { agents, admin } = fleet.cluster
    const agent = agents.get(node)
    if (agent?.running === undefined || fleet.stopping.has(node)) return
    if (isClean) agent.running.container?.endsCleanly('exited')
    await Promise.all(fleet.servicesOn(node).map(service => service.stop()))
    await agent.stop()
    await admin.wait(POLL_MS)
    fleet.terminate(node)
    if (isClean && !this.restartsAlways) return
    const beforeMs = runMs < BACKOFF_MS.resetAfter ? this.#backoffMs.get(node) : undefined
    const backoffMs = beforeMs === undefined ? BACKOFF_MS.first : Math.min(BACKOFF_MS.max, 2 * beforeMs)
    this.waiting++
    await admin.wait(backoffMs)
    this.#backoffMs.set(await fleet.add({ like: node }), backoffMs)
    this.waiting--
  }
}
