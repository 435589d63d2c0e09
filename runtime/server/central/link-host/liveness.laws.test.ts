import test from 'ava'
import * as fc from 'fast-check'
import { nodeAddress } from '../../../../actors/domain/addresses.ts'
import type { Leader, RecordedInput } from '../../../core/leader/leader.ts'
import type { ActorRecord } from '../../../core/kernel/actor-record.ts'
import type { Input } from '../../../core/kernel/input.ts'
import { KernelState } from '../../../core/kernel/kernel-state.ts'
import { silentLogger } from '../../../lib/ports/logger.ts'
import { VirtualClock } from '../../../lib/ports/virtual-clock.ts'
import type { MemberOfNode } from '../membership/link-membership.ts'
import type { LivenessChange } from './inputs.ts'
import { LivenessMonitor, type MonitoredLink } from './liveness-monitor.ts'
import { ObservedTime } from './observed-time.ts'

const RUNS = process.env['KONOR_TEST'] === 'full' ? 5_000 : 300
const NODES = 3
const TICK_MS = 500
const HEARTBEAT_MS = 2_000
const TIMES = {
  heartbeatMs: HEARTBEAT_MS,
  suspectAfterMs: 6_000,
  offlineAfterMs: 10_000,
  livenessGraceMs: 5_000,
}
/** Time for all verdicts to converge, given the detection bound and one record per second. */
const CONVERGE_MS = 30_000

/** The ground truth about an agent. */
interface Agent {
  readonly name: string
  /** Gossip does not reach every agent. */
  readonly isMember: boolean
  state: 'alive' | 'offline' | 'left'
  epoch: number
  link: (MonitoredLink & { lastSeenAtMs: number }) | undefined
}

const step = fc.record({
  do: fc.constantFrom('boot', 'boot', 'die', 'leave', 'cut', 'doubt', 'bury', 'halt', 'slow', 'fail'),
  who: fc.nat(NODES - 1),
  ticks: fc.nat(24),
})

/** A central that derives liveness from arbitrary link and gossip events. */
class LivenessModel {
  readonly #clock = new VirtualClock()
  readonly #state = new KernelState()
  readonly #waiting: (() => void)[] = []
  readonly #time = new ObservedTime(this.#clock, { toleratedLagMs: HEARTBEAT_MS / 2, graceMs: HEARTBEAT_MS })
  readonly agents: readonly Agent[]
  readonly wrong: string[] = []
  isSlow = false
  isFull = false
  readonly #monitor

  constructor() {
    this.agents = Array.from({ length: NODES }, (_, index) => ({
      name: `n${index}`,
      isMember: index > 0,
      state: 'offline',
      epoch: 0,
      link: undefined,
    }))
    const leader = {
      view: this.#state,
      position: { seq: 1 },
      submitFact: ({ route }: Input, anew: () => Input) =>
        new Promise<RecordedInput>((resolve, reject) => {
          // Link faults have their own tests, and do not affect liveness.
          if (route === 'link-faults') return resolve({ body: null, timeline: 1, seq: 1 })
          this.#waiting.push(() => {
            if (this.isFull) return reject(new Error('there is no room'))
            this.#write((anew().body as unknown as { changes: LivenessChange[] }).changes)
            resolve({ body: null, timeline: 1, seq: 1 })
          })
        }),
    } as unknown as Leader
    for (const { name } of this.agents) this.#call(name, 'offline')
    this.#monitor = new LivenessMonitor({
      ...TIMES,
      leader,
      clock: this.#clock,
      time: this.#time,
      logger: silentLogger,
      links: () => this.agents.flatMap(({ link }) => link ?? []),
      linkOf: node => this.agents.find(({ name }) => name === node)?.link,
      isReturning: () => false,
    })
  }

  called(name: string): string {
    const { snapshot } = this.#state.get(nodeAddress(name)) as unknown as {
      snapshot: { value: { liveness: string } }
    }
    return snapshot.value.liveness
  }

  #call(name: string, liveness: string): void {
    const snapshot = {
      status: 'active',
      value: { lifecycle: 'operating', liveness },
      context: { name, groups: {} },
    }
    this.#state.set({ address: nodeAddress(name), snapshot } as unknown as ActorRecord)
  }

  #write(changes: readonly LivenessChange[]): void {
    for (const { node, to } of changes) {
      const agent = this.agents.find(({ name }) => name === node)
      if (to !== 'alive' && agent?.state === 'alive' && agent.link !== undefined)
        this.wrong.push(`${node} answers on its link, and is called ${to}`)
      this.#call(node, to)
      this.#monitor.nodeChanged(node)
    }
  }

  /** The agent sends `hello`, which is journaled before the welcome. */
  boot(agent: Agent): void {
    if (agent.state !== 'alive') agent.epoch++
    agent.state = 'alive'
    if (agent.link !== undefined) return
    const { name: node } = agent
    const receive = (): void => {
      if (agent.link === link && agent.state === 'alive') link.lastSeenAtMs = this.#time.nowMs()
    }
    const link = {
      node,
      lastSeenAtMs: this.#time.nowMs(),
      isHeld: false,
      pongs: 0,
      probe: () => void this.#clock.startTimer(1, receive),
      giveUp: () => this.cut(agent),
    }
    agent.link = link
    this.#call(node, 'alive')
    this.#monitor.up(node)
    this.sight(agent, 'alive')
  }

  cut(agent: Agent): void {
    const { link } = agent
    agent.link = undefined
    if (link !== undefined) this.#monitor.down(agent.name, link.lastSeenAtMs)
  }

  leave(agent: Agent): void {
    if (agent.link === undefined || agent.state !== 'alive') return
    Object.assign(agent, { state: 'left', link: undefined })
    this.#monitor.left(agent.name)
    this.sight(agent, 'left')
  }

  sight({ name, epoch, isMember }: Agent, status: MemberOfNode['status']): void {
    if (isMember) this.#monitor.gossipUpdated(name, { status, epoch })
  }

  /** @param ticks Ticks for which central stalls. All timers due in that time fire at the end. */
  async tick(ticks = 1): Promise<void> {
    const dueMs = this.#clock.monotonicMs() + TICK_MS
    this.#clock.advanceBy(ticks * TICK_MS)
    this.#time.fired(dueMs)
    for (const { link, state } of this.agents)
      if (link !== undefined && state === 'alive' && dueMs % HEARTBEAT_MS === 0)
        link.lastSeenAtMs = this.#time.nowMs()
    this.#monitor.sweep()
    if (!this.isSlow) for (const write of this.#waiting.splice(0)) write()
    await new Promise(resolve => setImmediate(resolve))
  }

  async take({ do: what, who, ticks }: typeof step extends fc.Arbitrary<infer T> ? T : never): Promise<void> {
    const agent = this.agents[who] as Agent
    if (what === 'boot') this.boot(agent)
    else if (what === 'die') agent.state = agent.state === 'alive' ? 'offline' : agent.state
    else if (what === 'leave') this.leave(agent)
    else if (what === 'cut') this.cut(agent)
    else if (what === 'doubt') this.sight(agent, 'suspect')
    else if (what === 'bury') this.sight(agent, 'dead')
    else if (what === 'slow') this.isSlow = !this.isSlow
    else if (what === 'fail') this.isFull = !this.isFull
    else return this.tick(1 + ticks)
    for (let tick = 0; tick < ticks; tick++) await this.tick()
  }
}

test('a node that answers on its link is never marked as failed, and all verdicts converge', async t => {
  await fc.assert(
    fc.property(fc.array(step, { minLength: 5, maxLength: 25 }), async steps => {
      const model = new LivenessModel()
      for (const one of steps) await model.take(one)
      Object.assign(model, { isSlow: false, isFull: false })
      for (const agent of model.agents) {
        if (agent.state === 'alive') model.boot(agent)
        model.sight(agent, agent.state === 'offline' ? 'dead' : agent.state)
      }
      for (let passedMs = 0; passedMs < CONVERGE_MS; passedMs += TICK_MS) await model.tick()
      t.deepEqual(model.wrong, [])
      for (const { name, state } of model.agents) t.is(model.called(name), state, name)
    }),
    { numRuns: RUNS, seed: 1, endOnFailure: false },
  )
})
