// What happens to a fleet all day, regardless of any change. The drills and the benchmark `progress` share these
// events. `simulations/bench/README.md` states their rates.

import type { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import type { FaultDetail } from '../faults/fault.ts'
import type { Injector } from '../faults/injector.ts'
import type { Fleet } from './fleet.ts'

export type OrdinaryEvent =
  | 'deploy-in-place'
  | 'pod-deploy'
  | 'pod-move'
  | 'autoscaling'
  | 'spot-loss'
  | 'patch-reboot'
  | 'recycling'
  | 'cron-job'
  | 'stopped-service'
  | 'full-disk'
  | 'failover'

const MINUTE_MS = 60_000
const HOUR_MS = 60 * MINUTE_MS
/** Time from a deploy's first node to its last. */
const DEPLOY_MS = 3 * MINUTE_MS
/** The autoscaler adds at most this share of the initial size. */
const SURGE_SHARE = 0.3
/** Mean durations. `speed` does not shorten them, because the product's grace periods are fixed. */
const RESTART_MS = 5_000
const REBOOT_MS = 45_000
const REPLACEMENT_MS = 60_000
const CRON_JOB_MS = 20_000
const CENTRAL_DOWN_MS = 30_000

type NodeAction = (node: string) => Promise<void>

/** Repeats one kind of event in a fleet. Every interval and duration varies by half of its mean. */
class EventSource {
  readonly #kind: OrdinaryEvent
  readonly #events: OrdinaryEvents
  readonly #fleet: Fleet
  readonly #random: SeededRandom

  constructor(kind: OrdinaryEvent, events: OrdinaryEvents) {
    this.#kind = kind
    this.#events = events
    this.#fleet = events.fleet
    this.#random = events.fleet.cluster.world.random(`${kind} in ${events.fleet.group}`)
  }

  run(): Promise<void> {
    const { length } = this.#fleet.initial
    switch (this.#kind) {
      case 'deploy-in-place':
        return this.#every(HOUR_MS, () => this.#deploy(node => this.#restart(node)))
      case 'pod-deploy':
        return this.#every(HOUR_MS, () => this.#deploy(node => this.#replacePod(node)))
      case 'autoscaling':
        return this.#every(15 * MINUTE_MS, () => this.#scale())
      case 'failover':
        return this.#every(HOUR_MS, async () =>
          this.#inject({ kind: 'leader-crash', forMs: CENTRAL_DOWN_MS }),
        )
      case 'pod-move':
        return this.#eachNodeEvery(4 * HOUR_MS, node => this.#movePod(node))
      case 'spot-loss':
        // A small fleet still loses one machine an hour, so that most changes meet a loss.
        return this.#eachNodeEvery(Math.min(24, length) * HOUR_MS, node => this.#lose(node))
      case 'patch-reboot':
        return this.#eachNodeEvery(2 * HOUR_MS, node => this.#reboot(node))
      case 'recycling':
        return this.#eachNodeEvery(HOUR_MS, node => this.#restart(node))
      case 'cron-job':
        return this.#eachNodeEvery(15 * MINUTE_MS, node => this.#runCronJob(node))
      case 'stopped-service':
        return this.#breakOne(node => this.#stopServices(node))
      case 'full-disk':
        return this.#breakOne(async machine =>
          this.#inject({ kind: 'failing-disk', machine, code: 'ENOSPC', forMs: 24 * HOUR_MS }),
        )
    }
  }

  async #every(intervalMs: number, act: () => Promise<void>): Promise<void> {
    const meanMs = intervalMs / this.#events.speed
    await this.#fleet.cluster.admin.wait(this.#random.fraction() * meanMs)
    while (!this.#events.isStopped) {
      void act()
      await this.#waitAbout(meanMs)
    }
  }

  /** Acts on the node whose turn was longest ago. New nodes join the end of the queue. */
  #eachNodeEvery(intervalMs: number, act: NodeAction): Promise<void> {
    const { members, initial } = this.#fleet
    let queue = this.#shuffled()
    return this.#every(intervalMs / initial.length, () => {
      queue = [...new Set([...queue, ...members])].filter(node => members.has(node))
      return this.#actOn(queue.shift(), act)
    })
  }

  async #deploy(act: NodeAction): Promise<void> {
    const nodes = this.#shuffled()
    for (const node of nodes) {
      void this.#actOn(node, act)
      await this.#waitAbout(DEPLOY_MS / this.#events.speed / nodes.length)
    }
  }

  /** Skips a node that is broken or gone, or that another event has taken down. */
  async #actOn(node: string | undefined, act: NodeAction): Promise<void> {
    if (node === undefined || this.#events.isStopped || !this.#isAvailable(node)) return
    const { world } = this.#fleet.cluster
    world.record(node, this.#kind, 'turn')
    if (this.#kind === 'cron-job') return act(node)
    this.#events.disturbedUntilMs.set(node, Infinity)
    await act(node)
    this.#events.disturbedUntilMs.set(node, world.nowMs)
  }

  #isAvailable(node: string): boolean {
    const { members, broken } = this.#fleet
    return members.has(node) && !broken.has(node) && this.#events.disturbedUntilMs.get(node) !== Infinity
  }

  async #stopServices(node: string): Promise<void> {
    await Promise.all(this.#fleet.servicesOn(node).map(process => process.stop()))
  }

  async #restart(node: string): Promise<void> {
    await this.#stopServices(node)
    await this.#waitAbout(RESTART_MS)
    for (const process of this.#fleet.servicesOn(node)) process.start()
  }

  async #replacePod(node: string): Promise<void> {
    await this.#fleet.add({ like: node })
    await this.#waitAbout(RESTART_MS)
    await this.#fleet.evict(node)
  }

  async #movePod(node: string): Promise<void> {
    const spare = this.#withServices(0).find(other => this.#isAvailable(other))
    if (spare !== undefined) await this.#fleet.moveServices(node, spare)
  }

  async #scale(): Promise<void> {
    const { initial, members } = this.#fleet
    const wanted = initial.length + this.#random.integer(Math.ceil(initial.length * SURGE_SHARE) + 1)
    const isGrowing = wanted > members.size
    for (const node of this.#withServices(1).slice(0, Math.abs(wanted - members.size)))
      if (isGrowing) await this.#fleet.add({ like: node })
      else void this.#actOn(node, () => this.#fleet.evict(node))
  }

  async #lose(node: string): Promise<void> {
    this.#fleet.terminate(node)
    await this.#waitAbout(REPLACEMENT_MS)
    await this.#fleet.add({ like: node })
  }

  async #reboot(node: string): Promise<void> {
    await this.#fleet.shutDown(node)
    await this.#waitAbout(REBOOT_MS)
    if (!this.#fleet.broken.has(node)) this.#fleet.boot(node)
  }

  async #runCronJob(node: string): Promise<void> {
    const { cluster, group } = this.#fleet
    cluster.startProcess(node, { name: 'cron', group, requestsPerSecond: 0 })
    await this.#waitAbout(CRON_JOB_MS)
    await cluster.processes.get(`${node}/cron`)?.stop()
  }

  #breakOne(act: NodeAction): Promise<void> {
    return this.#actOn(this.#withServices(1)[0], node => {
      this.#fleet.broken.add(node)
      return act(node)
    })
  }

  /** Nodes with one service are interchangeable, so the fleet keeps its rare processes if one of them ends. */
  #withServices(count: number): string[] {
    return this.#shuffled().filter(node => this.#fleet.servicesOn(node).length === count)
  }

  #shuffled(): string[] {
    const drawn = [...this.#fleet.members].map(node => ({ node, rank: this.#random.fraction() }))
    return drawn.toSorted((a, b) => a.rank - b.rank).map(({ node }) => node)
  }

  #inject(detail: FaultDetail): void {
    this.#events.injector.inject({ id: this.#kind, atMs: 0, ...detail })
  }

  #waitAbout(meanMs: number): Promise<void> {
    return this.#fleet.cluster.admin.wait(meanMs * (0.5 + this.#random.fraction()))
  }
}

/** The ordinary events of one fleet. `speed` divides their intervals, for a policy with short bakes. */
export class OrdinaryEvents {
  readonly fleet: Fleet
  readonly injector: Injector
  readonly speed: number
  /** For each node, the end of the last event that stopped its services. Infinite during that event. */
  readonly disturbedUntilMs = new Map<string, number>()
  /** No further event begins once this is set. Those in progress still end. */
  isStopped = false

  constructor(fleet: Fleet, injector: Injector, speed = 1) {
    this.fleet = fleet
    this.injector = injector
    this.speed = speed
  }

  start(kinds: readonly OrdinaryEvent[]): void {
    for (const kind of kinds) void new EventSource(kind, this).run()
  }
}
