import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { pause } from './pause.ts'
import type { RunningCommand } from './running-command.ts'

const POLL_MS = { min: 20, max: 1_000 }
/** A poll's pause is this share of the time since the start, so a slow start costs few polls. */
const POLL_SHARE = 0.05
const WAIT_POLL_MS = 100

/** Takes each start of a command into service, and out of it again. */
export interface Readiness {
  /** Whether the latest start serves, as far as that is known. */
  readonly isReady: boolean
  /** Called before each stop, also after a crash. Resolves with the time left for it. `isFinal`: no start follows. */
  withdraw(running: RunningCommand, graceMs: number, isFinal: boolean): Promise<number>
  /** Called after each start. `environment` is that of the hooks. */
  follow(started: RunningCommand, environment: NodeJS.ProcessEnv): void
  /** Waits until the latest start serves or exits, for a bounded time. Throws if that rejects the change. */
  wait(interruption: Interruption): Promise<void>
}

export interface Interruption {
  readonly isStopping: () => boolean
  readonly hasQueuedRevision: () => boolean
  readonly isMitigation: boolean
  /** When the wait must end for an acknowledgement in time, on the monotonic clock. */
  readonly dueMs: number
}

/** Polls one start of a command, until `check` returns true or the command exits. */
export class StartPoll {
  readonly #beganMs: number
  readonly #command: RunningCommand
  readonly #clock: Clock
  #isOver = false
  /** Ends the current pause of each loop. A promise that lives as long as the command would collect their listeners. */
  readonly #wakers = new Set<() => void>()

  constructor(command: RunningCommand, clock: Clock, check: (poll: StartPoll) => boolean | Promise<boolean>) {
    this.#command = command
    this.#clock = clock
    this.#beganMs = clock.monotonicMs()
    void command.ended.then(() => this.cancel())
    void this.#poll(check)
  }

  get elapsedMs(): number {
    return this.#clock.monotonicMs() - this.#beganMs
  }

  get isOver(): boolean {
    return this.#isOver || this.#command.exit !== undefined
  }

  cancel(): void {
    this.#isOver = true
    for (const wake of this.#wakers) wake()
  }

  /** Resolves when the polling is over, or `isEnough` returns true. */
  async wait(isEnough: () => boolean): Promise<void> {
    while (!this.isOver && !isEnough()) await this.#pause(WAIT_POLL_MS)
  }

  async #poll(check: (poll: StartPoll) => boolean | Promise<boolean>): Promise<void> {
    do await this.#pause(Math.min(Math.max(Math.ceil(this.elapsedMs * POLL_SHARE), POLL_MS.min), POLL_MS.max))
    while (!this.isOver && !(await check(this)))
    this.cancel()
  }

  async #pause(durationMs: number): Promise<void> {
    if (this.isOver) return
    let wake = (): void => undefined
    await pause(this.#clock, durationMs, new Promise<void>(resolve => this.#wakers.add((wake = resolve))))
    this.#wakers.delete(wake)
  }
}
