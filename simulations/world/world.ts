import type { FaultPoint } from '../../runtime/lib/ports/fault-points.ts'
import { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import { VirtualClock } from '../../runtime/lib/ports/virtual-clock.ts'
import { createDrain } from './drain-microtasks.ts'
import { EventBudget } from './event-budget.ts'
import type { Program, ProgramLifetime } from './program.ts'
import { TraceLog, type TraceLine } from './trace-log.ts'
import { Trace } from './trace.ts'

/** Receives programs' info logs, which are too verbose for the trace. */
export type InfoListener = (program: Pick<Program, 'name' | 'machine'>, fields: object) => void

/** A link message, observed when it is sent or when it reaches the receiver's handler. */
export interface WireMessage {
  readonly isSent: boolean
  readonly from: Program
  readonly to: Program
  /** Identifies the link. Both directions share it. */
  readonly link: object
  readonly bytes: Uint8Array
}

/** A write, read or close at one end of a Unix socket connection. */
export interface LocalMessage {
  readonly what: 'sent' | 'received' | 'closed'
  readonly end: 'server' | 'client'
  readonly server: Program
  readonly client: Program
  /** Identifies the connection. Both ends share it. */
  readonly connection: object
  /** For writes and reads, the complete frames. */
  readonly bytes?: Uint8Array
}

export interface WorldOptions {
  /** Uses the mean for every random delay. Defaults to false. */
  readonly hasNoJitter?: boolean
  /** Maximum number of events per second of virtual time before the run fails as a livelock. Defaults to no limit. */
  readonly eventsPerSecondMax?: number
}

/** Called at each fault point that a program passes. It may crash or suspend the program there. */
export type PointListener = (program: Program, point: FaultPoint) => void

/**
 * The single-threaded discrete-event scheduler of a run. It owns true time, timers, randomness and the trace. All
 * promises are drained between events, so only the event order determines the outcome. Events are ordered by deadline,
 * then by insertion.
 */
export class World {
  /** True time. Programs see their machine's clock instead. */
  readonly clock = new VirtualClock()
  readonly trace = new Trace()
  readonly traceLog = new TraceLog()
  /** Every program that ever ran. */
  readonly lifetimes: ProgramLifetime[] = []
  readonly #random: SeededRandom
  readonly #drain = createDrain()
  readonly #builds = new Map<string, number>()
  readonly #budget: EventBudget
  #events = 0
  #stop = false
  /** Set by the fault injector. */
  onPoint: PointListener = () => {}
  onInfo: InfoListener = () => {}
  /** Set by the observers of link traffic. */
  onWire: (message: WireMessage) => void = () => {}
  /** Predicates that decide whether a link breaks at a message, in transit or just after receipt. */
  readonly cuts = new Set<(message: WireMessage) => boolean>()
  /** Like `cuts`, for Unix socket messages. */
  readonly localCuts = new Set<(message: LocalMessage) => boolean>()

  /** Uses the mean for every random delay, for readable traces. */
  readonly #hasNoJitter: boolean

  constructor(seed: string, { hasNoJitter = false, eventsPerSecondMax = Infinity }: WorldOptions = {}) {
    this.#random = new SeededRandom(seed)
    this.#hasNoJitter = hasNoJitter
    this.#budget = new EventBudget(eventsPerSecondMax)
  }

  /**
   * Returns an exponentially distributed delay. A mean of 0 consumes no randomness, so it does not shift other draws.
   */
  exponentialDelayMs(random: SeededRandom, meanMs: number): number {
    if (meanMs === 0 || this.#hasNoJitter) return meanMs
    return random.exponential(meanMs)
  }

  get nowMs(): number {
    return this.clock.monotonicMs()
  }

  /** Number of events so far. */
  get events(): number {
    return this.#events
  }

  /** Returns an independent random stream for one consumer. */
  random(label: string): SeededRandom {
    return this.#random.fork(label)
  }

  /** Counts a new machine with this name, and returns the total so far. */
  countBuild(name: string): number {
    const build = (this.#builds.get(name) ?? 0) + 1
    this.#builds.set(name, build)
    return build
  }

  /** Schedules `act` after `delayMs` of true time, independently of any program. */
  after(delayMs: number, act: () => void): () => void {
    return this.clock.startTimer(delayMs, act)
  }

  /** Returns a uniformly distributed delay below `spreadMs`. */
  uniformDelayMs(random: SeededRandom, spreadMs: number): number {
    return (this.#hasNoJitter ? 0.5 : random.fraction()) * spreadMs
  }

  /** Adds a line to the trace and to its hash. */
  record(who: string, what: string, kind?: TraceLine['kind']): void {
    this.traceLog.add({ atMs: this.nowMs, who, what, ...(kind && { kind }) })
    this.trace.record(this.nowMs, what, who)
  }

  /** Stops `run` after the current event. */
  stop(): void {
    this.#stop = true
  }

  /**
   * Advances time by `ms`, or until `isDone` holds after an event. Returns whether it holds. Throws `LivelockError` if
   * the event budget is exceeded.
   */
  async run(ms: number, isDone: () => boolean = () => false): Promise<boolean> {
    const untilMs = this.nowMs + ms
    this.#stop = false
    // Switch to a microtask first. Inside a Node tick, such as an IPC message handler, ticks run before promises. The
    // first drain would then end too early and make the run nondeterministic.
    await Promise.resolve()
    await this.#drain()
    while (!this.#stop && !isDone()) {
      const nextMs = this.clock.nextDeadlineMs
      if (nextMs === undefined || nextMs > untilMs) {
        this.clock.advanceBy(untilMs - this.nowMs)
        return isDone()
      }
      this.#budget.take(nextMs)
      this.clock.step()
      this.#events++
      await this.#drain()
    }
    return isDone()
  }
}
