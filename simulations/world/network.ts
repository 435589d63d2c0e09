import type { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import type { Machine } from './machine.ts'
import type { Pipe } from './pipe.ts'
import { Datagrams } from './datagrams.ts'
import { ProofCache } from './proof-cache.ts'
import type { LinkListener } from './link-listener.ts'
import type { StreamListener } from './simulated-gossip.ts'
import type { SimulatedRelay } from './simulated-relay.ts'
import type { World } from './world.ts'

/** Network conditions in one direction between two machines. */
export interface PathConditions {
  /** Minimum latency. */
  readonly latencyMs: number
  /** Mean additional latency, exponentially distributed. */
  readonly jitterMs: number
  /** Fraction of packets that are lost. Links retransmit them after a delay. Datagrams are dropped. */
  readonly loss: number
}

export const HEALTHY_PATH: PathConditions = { latencyMs: 0.2, jitterMs: 0.1, loss: 0 }

/** Initial retransmission timeout of a link. It doubles on each loss. */
const RETRANSMIT_MS = 200
const RETRANSMITS_MAX = 6

interface Path {
  readonly random: SeededRandom
  conditions: PathConditions
  /** Number of active faults that block the path. */
  blocks: number
  readonly held: Set<Pipe>
}

/** The network between machines. Each direction is independent. */
export class Network {
  readonly world: World
  readonly #machines = new Map<string, Machine>()
  /** Keyed by source, then destination. */
  readonly #paths = new Map<string, Map<string, Path>>()
  /** Link listeners by address. */
  readonly listeners = new Map<string, LinkListener>()
  /** The link ports of centrals that share a log, by address. */
  readonly relays = new Map<string, SimulatedRelay>()
  /** Machines whose link connections are redirected, with the target address. */
  readonly redirects = new Map<string, string>()
  /** UDP, which only gossip uses. `streamListeners` holds gossip's TCP listeners by `IP:PORT`. */
  readonly datagrams = new Datagrams(this)
  readonly streamListeners = new Map<string, StreamListener>()
  readonly proofs = new ProofCache()
  readonly linkFaults = new LinkFaults()
  readonly #ips = new Map<Machine, string>()
  /** Host names that resolve to several machines. */
  readonly #shared = new Map<string, readonly Machine[]>()
  readonly #resolver: SeededRandom

  constructor(world: World) {
    this.world = world
    this.#resolver = world.random('names')
  }

  add(machine: Machine): void {
    this.#machines.set(machine.name, machine)
    // Assign an IP address, because datagrams cannot use names. A reused name is a new machine with a new address.
    const number = this.#ips.size + 1
    const ip = `10.0.${number >> 8}.${number & 255}`
    this.#ips.set(machine, ip)
    this.#machines.set(ip, machine)
  }

  ipOf(machine: Machine): string {
    return this.#ips.get(machine) ?? ''
  }

  /** Resolves `HOST:PORT`, where `HOST` is a name or an IP address. */
  machineAt(address: string): Machine | undefined {
    return this.#machines.get(address.slice(0, address.lastIndexOf(':')))
  }

  addName(name: string, machines: readonly Machine[]): void {
    this.#shared.set(name, machines)
  }

  /** Resolves `HOST:PORT` to all its machines, in a rotated order that varies per call. */
  machinesAt(address: string): readonly Machine[] {
    const shared = this.#shared.get(address.slice(0, address.lastIndexOf(':')))
    if (shared === undefined) return [this.machineAt(address)].filter(one => one !== undefined)
    const first = this.#resolver.integer(shared.length)
    return [...shared.slice(first), ...shared.slice(0, first)]
  }

  setConditions(from: string, to: string, conditions: PathConditions): void {
    this.#path(from, to).conditions = conditions
  }

  isBlocked(from: string, to: string): boolean {
    return this.#path(from, to).blocks > 0
  }

  /** Whether `near` can complete a connection to `far`, which takes traffic in both directions. */
  canConnect(near: string, far: Machine): boolean {
    return !this.isBlocked(near, far.name) && !this.isBlocked(far.name, near) && far.isUp
  }

  /** Blocks one direction until every `block` has a matching `unblock`. */
  block(from: string, to: string): void {
    this.#path(from, to).blocks++
  }

  unblock(from: string, to: string): void {
    const path = this.#path(from, to)
    if (path.blocks === 0 || --path.blocks > 0) return
    for (const pipe of path.held) pipe.release()
    path.held.clear()
  }

  /** Registers a pipe to be released when the direction is unblocked. */
  hold(from: string, to: string, pipe: Pipe): void {
    this.#path(from, to).held.add(pipe)
  }

  /** Returns a link packet's delay, including retransmissions. */
  linkDelayMs(from: string, to: string): number {
    const { random, conditions } = this.#path(from, to)
    let delayMs = conditions.latencyMs + this.world.exponentialDelayMs(random, conditions.jitterMs)
    if (conditions.loss > 0)
      for (let lost = 0; lost < RETRANSMITS_MAX && random.fraction() < conditions.loss; lost++)
        delayMs += RETRANSMIT_MS * 2 ** lost
    return delayMs
  }

  /** Returns a datagram's delay, or undefined if it is lost. */
  datagramDelayMs(from: string, to: string): number | undefined {
    const { random, conditions, blocks } = this.#path(from, to)
    if (blocks > 0 || (conditions.loss > 0 && random.fraction() < conditions.loss)) return undefined
    return conditions.latencyMs + this.world.exponentialDelayMs(random, conditions.jitterMs)
  }

  #path(from: string, to: string): Path {
    const known = this.#paths.get(from)?.get(to)
    if (known !== undefined) return known
    const random = this.world.random(`path ${from}>${to}`)
    const path: Path = { random, conditions: HEALTHY_PATH, blocks: 0, held: new Set() }
    const outgoing = this.#paths.get(from) ?? new Map<string, Path>()
    this.#paths.set(from, outgoing.set(to, path))
    return path
  }
}

/** Link faults of one machine that leave the connection intact. */
class LinkFaults {
  /** Links opened before `sinceMs` have almost full buffers, as if their peer did not read. */
  readonly #jams = new Map<string, { readonly sinceMs: number; readonly waiting: (() => void)[] }>()
  /** Per machine, a function that corrupts each incoming message. */
  readonly corrupters = new Map<string, (message: Uint8Array) => void>()

  /** Makes a machine's links accept only small messages. Returns a function that ends the fault. */
  jam(machine: string, nowMs: number): () => void {
    const jam = { sinceMs: nowMs, waiting: [] as (() => void)[] }
    this.#jams.set(machine, jam)
    return () => {
      if (this.#jams.get(machine) === jam) this.#jams.delete(machine)
      for (const resolve of jam.waiting.splice(0)) resolve()
    }
  }

  isJammed(machine: string, openedAtMs: number): boolean {
    const jam = this.#jams.get(machine)
    return jam !== undefined && jam.sinceMs > openedAtMs
  }

  /** Resolves when the machine's link buffers have space again. */
  async untilUnjammed(machine: string): Promise<void> {
    const jam = this.#jams.get(machine)
    if (jam !== undefined) await new Promise<void>(resolve => jam.waiting.push(resolve))
  }
}
