import type { CancelTimer, Clock } from '../../runtime/lib/ports/clock.ts'
import type { Faults } from '../../runtime/lib/ports/fault-points.ts'
import type { Logger } from '../../runtime/lib/ports/logger.ts'
import type { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import type { Machine } from './machine.ts'
import { createTraceLogger } from './trace-log.ts'

/** `exit` is a clean exit. On a `crash`, the OS closes the sockets. On `power`, peers get no notification. */
export type EndOfProgram = 'exit' | 'crash' | 'power'

/** Minimum delay when re-arming an early timer. A smaller delay might not advance time at all. */
const TIMER_GRAIN_MS = 0.01

/**
 * One run of a simulated OS process. All input arrives through `enter`, and all output passes through adapters that
 * check `isAlive`. A crash therefore needs no cooperation from the code under test, which receives no further input
 * and has no further effect.
 */
export class Program {
  readonly name: string
  readonly machine: Machine
  readonly clock: Clock
  readonly random: SeededRandom
  readonly logger: Logger
  readonly faults: Faults
  readonly lifetime: ProgramLifetime
  readonly #onEnd: ((end: EndOfProgram) => void)[] = []
  readonly #backlog: (() => void)[] = []
  #state: 'running' | 'paused' | 'ended' = 'running'

  /** `life` distinguishes the runs of one program. */
  constructor(machine: Machine, name: string, lifetime: number) {
    const { world } = machine
    this.name = name
    this.machine = machine
    // A rebuilt machine must generate different keys than its predecessor.
    const build = machine.build === 1 ? '' : ` of build ${machine.build}`
    this.random = world.random(`program ${name} ${lifetime}${build}`)
    this.logger = createTraceLogger(this)
    this.faults = { hit: point => this.isAlive && world.onPoint(this, point) }
    this.clock = {
      monotonicMs: () => machine.monotonicMs(),
      wallMs: () => machine.wallMs(),
      startTimer: (delayMs, fire) => this.#startTimer(Math.max(0, delayMs), fire),
    }
    const fromMs = world.nowMs
    this.lifetime = { name, machine: machine.name, fromMs, toMs: undefined, end: undefined, suspensions: [] }
    world.lifetimes.push(this.lifetime)
    machine.addProgram(this)
  }

  get isAlive(): boolean {
    return this.#state !== 'ended'
  }

  /** Runs `work` immediately if the program is running, later if it is suspended, and never if it has ended. */
  enter(work: () => void): void {
    if (this.#state === 'running') work()
    else if (this.#state === 'paused') this.#backlog.push(work)
  }

  /** Calls `enter` after `delayMs` of true time. */
  later(delayMs: number, work: () => void): CancelTimer {
    if (!this.isAlive) return () => {}
    let isCancelled = false
    const cancel = this.machine.world.after(delayMs, () =>
      // Earlier backlog entries may still cancel a timer that fell due during a suspension.
      this.enter(() => isCancelled || work()),
    )
    return () => {
      isCancelled = true
      cancel()
    }
  }

  /** Resolves after `delayMs` of true time, under the same conditions as `later`. */
  wait(delayMs: number): Promise<void> {
    return new Promise(resolve => this.later(delayMs, resolve))
  }

  /** Starts a timer that never fires early on the machine's clock, even if the clock rate changes. */
  #startTimer(delayMs: number, fire: () => void): CancelTimer {
    const { machine } = this
    const dueMs = machine.monotonicMs() + delayMs
    const arm = (trueDelayMs: number): CancelTimer =>
      this.later(trueDelayMs, () => {
        const restMs = dueMs - machine.monotonicMs()
        if (restMs > 0) cancel = arm(Math.max(TIMER_GRAIN_MS, machine.trueDelayMs(restMs)))
        else fire()
      })
    let cancel = arm(machine.trueDelayMs(delayMs))
    return () => cancel()
  }

  /** Settles with the promise's result once the program is running. Never settles if the program has ended. */
  async receive<T>(pending: Promise<T>): Promise<T> {
    try {
      const value = await pending
      return await this.#whenRunning(() => value)
    } catch (error) {
      return await this.#whenRunning(() => {
        throw error
      })
    }
  }

  /** Suspends the program, as a long GC pause or SIGSTOP would. Input is queued. */
  pause(): void {
    if (this.#state !== 'running') return
    this.#state = 'paused'
    this.lifetime.suspensions.push({ fromMs: this.machine.world.nowMs, toMs: undefined })
    this.machine.world.record(this.name, 'was suspended')
  }

  resume(): void {
    if (this.#state !== 'paused') return
    this.#state = 'running'
    const suspension = this.lifetime.suspensions.at(-1)
    if (suspension !== undefined) suspension.toMs = this.machine.world.nowMs
    this.machine.world.record(this.name, 'resumed')
    for (const work of this.#backlog.splice(0)) this.enter(work)
  }

  /**
   * Registers an end listener. Calls it immediately if the program has ended, so that leftover code cannot leak
   * resources.
   */
  onEnd(listener: (end: EndOfProgram) => void): void {
    if (this.isAlive) this.#onEnd.push(listener)
    else listener(this.lifetime.end ?? 'crash')
  }

  kill(end: EndOfProgram): void {
    if (!this.isAlive) return
    this.#state = 'ended'
    this.lifetime.toMs = this.machine.world.nowMs
    this.lifetime.end = end
    this.#backlog.length = 0
    this.machine.removeProgram(this)
    const { world } = this.machine
    // The machine's power loss line already covers its programs.
    if (end === 'power') world.trace.record(world.nowMs, 'cut off', this.name)
    else world.record(this.name, end === 'exit' ? 'exited' : 'crashed')
    for (const listener of this.#onEnd.splice(0)) listener(end)
  }

  #whenRunning<T>(value: () => T): Promise<T> {
    return new Promise((resolve, reject) => {
      this.enter(() => {
        try {
          resolve(value())
        } catch (error) {
          reject(error as Error)
        }
      })
    })
  }
}

/** A program's run and suspension intervals in true time, for the checkers. Open intervals have no `toMs`. */
export interface ProgramLifetime {
  readonly name: string
  readonly machine: string
  readonly fromMs: number
  toMs: number | undefined
  end: EndOfProgram | undefined
  readonly suspensions: { readonly fromMs: number; toMs: number | undefined }[]
}
