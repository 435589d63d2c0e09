import { type SocketClient, connectClient } from '../../agent/sdk/connect.ts'
import type { RequestCounter, RequestSource } from '../../agent/sdk/request-counter.ts'
import type { Snapshot } from '../../agent/sdk/snapshot.ts'
import type { Machine } from '../world/machine.ts'
import { Program } from '../world/program.ts'
import { SOCKET_PATH } from './simulated-agent.ts'
import { ERROR_METRIC } from './topology.ts'
import { countLoad, type Load, type LoadEffect, USUAL_REFUSAL_RATE } from './varied-traffic.ts'

/**
 * How a process reacts to a change. As in a real program, the values that it reads decide.
 * - `crash`: crashes when notified of the change.
 * - `crash-loop`: also crashes whenever it starts with the change.
 * - `crash-later`: accepts the change and crashes later, in every run.
 * - `crash-slowly`: the same, under a supervisor whose backoff is too slow for the boot-loop guard.
 * - `fail-probe`: that supervisor stops it cleanly each time, as for a failed liveness probe.
 * - `unhealthy`: accepts the change, and reports that it is unhealthy while it runs it.
 * - `fail-route`: accepts the change, and fails the one route that it counts.
 * - `stop-work`, `answer-slowly`: accepts the change, and no longer counts that route, or takes 5 s for each request.
 * - `refuse-requests`: accepts the change, and refuses every request. It needs varied traffic.
 * - `errors`, `mute`: accepts the change, and reports a high error rate or none at all.
 */
export type Behaviour =
  | 'accept'
  | 'reject'
  | 'refuse-to-prepare'
  | 'hang'
  | 'crash'
  | 'crash-loop'
  | 'slow'
  | 'slow-to-prepare'
  | 'crash-later'
  | 'crash-slowly'
  | 'fail-probe'
  | 'unhealthy'
  | 'fail-route'
  | 'stop-work'
  | 'answer-slowly'
  | 'refuse-requests'
  | 'errors'
  | 'mute'

/** A snapshot that a process observed. */
export interface Observation {
  readonly atMs: number
  readonly node: string
  readonly process: string
  readonly snapshot: Snapshot
}

/** A process's reaction to a revision. */
export interface Reaction {
  readonly atMs: number
  readonly node: string
  readonly process: string
  readonly group: string
  readonly revision: number
  readonly behaviour: Behaviour
  /** `start` is the process's first snapshot, and `change` includes a later crash. */
  readonly phase: 'start' | 'prepare' | 'change'
}

export interface ProcessOptions {
  readonly group: string
  readonly name: string
  /** Process name reported to the agent, shared by all instances of one application. Defaults to `name`. */
  readonly process?: string
  readonly settleMs: number
  readonly behaviour: (snapshot: Snapshot) => Behaviour
  readonly reportsErrors?: boolean
  /** As in `ProcessPlan`. */
  readonly requestsPerSecond?: number
  readonly failureRate?: number
  readonly routeEveryS?: number
  readonly hasVariedTraffic?: true
  readonly require?: boolean
  readonly loadEffects?: Iterable<LoadEffect>
  /** Called with every snapshot that the process sees, in order. */
  readonly onObservation: (observation: Observation) => void
  /** Called when each reaction starts. */
  readonly onReaction?: (reaction: Reaction, values: Snapshot['values']) => void
  /** Delay before the supervisor restarts a crashed process. */
  readonly restartMs: number
}

/** A supervised application that reads its configuration through the real SDK. */
export class SimulatedProcess {
  readonly machine: Machine
  readonly options: ProcessOptions
  /** The revision with which many requests fail. */
  failingRevision: number | undefined
  readonly traffic: { perSecond: number; failureRate: number; refusalRate?: number; isRouteDown?: boolean }
  #passesProbe = true
  #isHung = false
  #runs = 0
  #startMs = 0
  #program: Program | undefined
  #client: SocketClient | undefined
  #isWanted = false
  /** Set when the supervisor waits for its backoff before the next start. */
  #isBackingOff = false

  constructor(machine: Machine, options: ProcessOptions) {
    this.machine = machine
    this.options = options
    const { requestsPerSecond = 0, failureRate = USUAL_FAILURE_RATE } = options
    this.traffic = { perSecond: requestsPerSecond, failureRate }
  }

  get program(): Program | undefined {
    return this.#program?.isAlive === true ? this.#program : undefined
  }

  /** The current snapshot. Undefined while the process is not running. */
  get snapshot(): Snapshot | undefined {
    return this.program === undefined ? undefined : this.#client?.snapshot
  }

  start(): void {
    this.#isWanted = true
    if (this.program !== undefined || !this.machine.isUp) return
    const { name, restartMs } = this.options
    const program = new Program(this.machine, `${this.machine.name}/${name}`, ++this.#runs)
    this.#program = program
    this.#startMs = this.machine.world.nowMs
    this.#client = undefined
    this.#isBackingOff = false
    this.#isHung = false
    program.onEnd(end => {
      const delayMs = this.#isBackingOff ? BACKOFF_MS : restartMs
      if (end === 'crash' || this.#isBackingOff)
        program.machine.world.after(delayMs, () => this.#isWanted && this.machine.isUp && this.start())
    })
    void this.#run(program, this.#runs)
  }

  /** Blocks the process for the rest of its run. Its connection stays open. */
  hang(): void {
    this.#isHung = true
    this.program?.pause()
  }

  /** Sets the result of the health probe, for all revisions. */
  setProbe(passes: boolean): void {
    this.#passesProbe = passes
    if (this.#client !== undefined) this.#reportHealth(this.#client, this.#client.snapshot)
  }

  /** Ends a hang, a failing probe and a stop. */
  repair(): void {
    if (this.#isHung) this.program?.kill('crash')
    this.start()
    this.setProbe(true)
  }

  /** Sends `bye` and exits. The supervisor starts the process again, unless `stop` was called in the meantime. */
  async restartAfter(downMs: number): Promise<void> {
    this.machine.world.after(downMs, () => this.#isWanted && this.start())
    await this.#exit()
  }

  /** Sends `bye` and exits. A hung process is killed instead. */
  stop(): Promise<void> {
    this.#isWanted = false
    return this.#exit()
  }

  async #exit(): Promise<void> {
    const { program } = this
    if (program === undefined || this.#isHung) return program?.kill('crash')
    await this.#client?.close()
    program.kill('exit')
  }

  async #run(program: Program, lifetime: number): Promise<void> {
    const { group, name, settleMs, requestsPerSecond } = this.options
    const { clock, random, faults, machine } = program
    const client = await connectClient(
      {
        group,
        process: this.options.process ?? name,
        instance: `${name}-${lifetime}`,
        socket: SOCKET_PATH,
        settleMs,
        require: this.options.require ?? false,
      },
      {
        clock,
        random,
        faults,
        dial: machine.sockets.dialAs(program),
        pid: lifetime,
        ...(requestsPerSecond !== undefined && {
          requests: counter =>
            this.options.hasVariedTraffic
              ? this.#serveVaried(program, counter)
              : this.#serve(program, counter),
        }),
        // Write warnings to the trace, so that the simulator's own process does not emit them.
        warn: message => machine.world.record(program.name, message),
      },
    ).catch((error: unknown) => {
      // The group may not exist yet. The supervisor retries.
      program.machine.world.record(program.name, `could not connect: ${String(error)}`)
      program.kill('crash')
      return undefined
    })
    if (client === undefined || !program.isAlive) return
    this.#client = client
    this.#recordObservation(program, client.snapshot)
    if (this.options.behaviour(client.snapshot) === 'crash-loop') {
      this.#recordReaction(program, client.snapshot, 'crash-loop')
      return program.kill('crash')
    }
    this.#recordReaction(program, client.snapshot, this.options.behaviour(client.snapshot), 'start')
    this.#scheduleDelayedCrash(program, client, client.snapshot)
    this.#reportHealth(client, client.snapshot)
    if (this.options.reportsErrors === true) this.#reportErrors(program, client)
    this.#registerPrepare(program, client)
    client.onChange(change => {
      const { next } = change
      this.#recordObservation(program, next)
      this.#scheduleDelayedCrash(program, client, next)
      this.#reportHealth(client, next)
      return this.#react(program, next)
    })
    // A second listener that accepts every change.
    client.onChange(() => undefined)
  }

  /** The agent polls once a second, so the traffic needs no timer of its own. */
  #serve(program: Program, counter: RequestCounter): RequestSource {
    const random = program.random.fork('requests')
    const { routeEveryS = Infinity, behaviour } = this.options
    let polls = 0
    return {
      collect: async () => {
        const behaves = this.#client && behaviour(this.#client.snapshot)
        if (++polls % routeEveryS === 0 && behaves !== undefined && behaves !== 'stop-work') {
          const fails = this.traffic.isRouteDown === true || behaves === 'fail-route'
          counter.addRoute({ route: 'mail' }, { total: 1, failed: Number(fails) })
        }
        const { perSecond: total, failureRate, refusalRate = 0 } = this.traffic
        const rate = counter.revision() === this.failingRevision ? HARMED_FAILURE_RATE : failureRate
        if (total > 0)
          counter.add({
            total,
            failed: Math.floor(total * rate + random.fraction()),
            refused: Math.floor(total * refusalRate),
          })
        if (total > 0) counter.addDuration(behaves === 'answer-slowly' ? SLOW_ANSWER_MS : ANSWER_MS, total)
        return {}
      },
      stop: () => {},
    }
  }

  #serveVaried(program: Program, counter: RequestCounter): RequestSource {
    const random = program.random.fork('requests')
    const { world, name: node } = this.machine
    const { loadEffects = [], behaviour } = this.options
    const startMs = this.#startMs
    let loaded: { readonly revision: number; readonly atMs: number } | undefined
    return {
      collect: async () => {
        const snapshot = this.#client?.snapshot
        if (snapshot === undefined) return {}
        const { revision } = snapshot
        if (loaded?.revision !== revision) loaded = { revision, atMs: loaded ? world.nowMs : startMs }
        const uptimeS = (world.nowMs - startMs) / 1_000
        const target = { node, snapshot, uptimeS, revisionAgeS: (world.nowMs - loaded.atMs) / 1_000 }
        let load = this.#usualLoad()
        for (const effect of loadEffects) load = { ...load, ...effect(load, target) }
        countLoad(counter, { ...load, ...harmOf(behaviour(snapshot), load) }, uptimeS, random)
        return {}
      },
      stop: () => {},
    }
  }

  #usualLoad(): Load {
    const { perSecond, failureRate, isRouteDown = false } = this.traffic
    return {
      perSecond,
      failureRate,
      refusalsPerSecond: perSecond * USUAL_REFUSAL_RATE,
      medianMs: ANSWER_MS,
      workPerSecond: 1 / (this.options.routeEveryS ?? Infinity),
      isRouteDown,
    }
  }

  #reportHealth(client: SocketClient, snapshot: Snapshot): void {
    if (!this.#passesProbe && this.program !== undefined)
      this.#recordReaction(this.program, snapshot, 'unhealthy')
    client.reportHealth(
      this.#passesProbe && this.options.behaviour(snapshot) !== 'unhealthy',
      'its probe fails',
    )
  }

  #reportErrors(program: Program, client: SocketClient): void {
    program.clock.startTimer(REPORT_MS, () => {
      const behaviour = this.options.behaviour(client.snapshot)
      if (behaviour !== 'mute') client.report(ERROR_METRIC, behaviour === 'errors' ? 1 : 0)
      this.#reportErrors(program, client)
    })
  }

  #registerPrepare(program: Program, client: SocketClient): void {
    client.onPrepare(({ next }) => {
      const behaviour = this.options.behaviour(next)
      this.#recordReaction(program, next, behaviour, 'prepare')
      if (behaviour === 'refuse-to-prepare') throw new Error('this value cannot be prepared')
      return behaviour === 'slow-to-prepare' ? slowListener(program) : undefined
    })
    client.onPrepare(() => undefined)
  }

  #react(program: Program, next: Snapshot): void | Promise<void> {
    const behaviour = immediateBehaviour(this.options.behaviour(next))
    this.#recordReaction(program, next, behaviour)
    switch (this.#isHung ? 'hang' : behaviour) {
      case 'reject':
        throw new Error('this value does not work here')
      case 'hang':
        return new Promise(() => {})
      case 'slow':
        return slowListener(program)
      case 'crash':
      case 'crash-loop':
        return program.kill('crash')
      default:
    }
  }

  /** Schedules a delayed crash. A newer activation cancels it. */
  #scheduleDelayedCrash(program: Program, client: SocketClient, snapshot: Snapshot): void {
    const { clock, random } = program
    const behaviour = this.options.behaviour(snapshot)
    if (!DELAYED_CRASHES.has(behaviour)) return
    const { activation } = snapshot
    const lifetimeMs = random.fork(`lifetime ${clock.monotonicMs()}`).exponential(LIFETIME_MS_MEAN)
    clock.startTimer(Math.min(LIFETIME_MS_MAX, lifetimeMs), () => {
      if (client.snapshot.activation !== activation) return
      this.#recordReaction(program, snapshot, behaviour)
      this.#isBackingOff = behaviour !== 'crash-later'
      if (behaviour === 'fail-probe') void client.close().then(() => program.kill('exit'))
      else program.kill('crash')
    })
  }

  #recordReaction(
    program: Program,
    { group, revision, values }: Snapshot,
    behaviour: Behaviour,
    phase: Reaction['phase'] = 'change',
  ): void {
    const { world, name: node } = program.machine
    const about = { node, process: this.options.name, group, revision, behaviour, phase }
    if (program.isAlive) this.options.onReaction?.({ atMs: world.nowMs, ...about }, values)
  }

  #recordObservation(program: Program, snapshot: Snapshot): void {
    const { world, name: node } = program.machine
    if (program.isAlive)
      this.options.onObservation({ atMs: world.nowMs, node, process: this.options.name, snapshot })
  }
}

const USUAL_FAILURE_RATE = 0.005
const HARMED_FAILURE_RATE = 0.3
const ANSWER_MS = 200
const SLOW_ANSWER_MS = 5_300
const REPORT_MS = 2_000
/** Usually, but not always, short enough for three crashes within the agent's counting window. */
const LIFETIME_MS_MEAN = 1_200
const LIFETIME_MS_MAX = 30_000
/** At most two restarts fit into the window of the boot-loop guard. */
const BACKOFF_MS = 15_000
const DELAYED_CRASHES: ReadonlySet<Behaviour> = new Set(['crash-later', 'crash-slowly', 'fail-probe'])

function harmOf(behaviour: Behaviour, { perSecond, refusalsPerSecond }: Load): Partial<Load> {
  switch (behaviour) {
    case 'fail-route':
      return { isRouteDown: true }
    case 'stop-work':
      return { workPerSecond: 0 }
    case 'answer-slowly':
      return { medianMs: SLOW_ANSWER_MS }
    case 'refuse-requests':
      return { perSecond: 0, refusalsPerSecond: refusalsPerSecond + perSecond }
    default:
      return {}
  }
}

/** Returns the immediate reaction to a change. */
function immediateBehaviour(behaviour: Behaviour): Behaviour {
  return DELAYED_CRASHES.has(behaviour) ? 'accept' : behaviour
}

/** A slow listener usually takes a moment, but sometimes exceeds every timeout. */
const SLOW_MS_MEAN = 2_000
const SLOW_MS_MAX = 40_000

/** Simulates a slow listener. The promise never resolves if the program exits first. */
function slowListener(program: Program): Promise<void> {
  const { clock, random } = program
  const ms = Math.min(SLOW_MS_MAX, random.fork(`slow ${clock.monotonicMs()}`).exponential(SLOW_MS_MEAN))
  return new Promise(resolve => clock.startTimer(ms, resolve))
}
