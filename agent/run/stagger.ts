import type { Clock } from '../../runtime/lib/ports/clock.ts'
import type { SocketClient } from '../sdk/connect.ts'
import type { Snapshot } from '../sdk/snapshot.ts'

/** The default window over which all instances of a process restart after a change. */
const SPREAD_MS = 6_000
/** The last third begins after twice this time. */
const THIRD_MAX_MS = 15_000
const RECHECK_MS = 250

export interface RestartTurn {
  /** The instance's place among all instances, from 0 to below 1. */
  readonly turn: number
  readonly spreadMs: number
  /** The policy's `applyTimeout`, and how much of it is left. */
  readonly deadlineMs: number
  readonly leftMs: number
  /** How long the instance's last restart kept it out of service. 0 if waves or held requests cover that. */
  readonly outageMs: number
}

/** Each third of the instances restarts when the one before should be back. Half of the deadline is left for that. */
export function restartDelayMs({ turn, spreadMs, deadlineMs, leftMs, outageMs }: RestartTurn): number {
  if (spreadMs === 0) return 0
  const thirdsMs = Math.floor(3 * turn) * Math.min(2 * outageMs, deadlineMs / 4, THIRD_MAX_MS)
  return Math.max(turn * Math.min(spreadMs, deadlineMs / 2), Math.min(thirdsMs, leftMs - deadlineMs / 2))
}

export interface StaggerOptions {
  readonly clock: Clock
  readonly spreadMs: number | undefined
  readonly outageMs: () => number
  /** False if the instance is down or harmed, so that a restart costs nothing. */
  readonly isWorking: () => boolean
  readonly runsWith: (snapshot: Snapshot) => boolean
}

/** Delays the restart for a change, so that other instances stay up. */
export class Stagger {
  readonly #options: StaggerOptions
  #stopWaiting: (() => void) | undefined
  /** The delay elapsed for a change that was superseded, so the next change does not wait. */
  #hasElapsed = false

  constructor(options: StaggerOptions) {
    this.#options = options
  }

  get isWaiting(): boolean {
    return this.#stopWaiting !== undefined
  }

  stopWaiting(): void {
    this.#stopWaiting?.()
  }

  /** Resolves with false if other values, such as a rollback, have superseded `next`. They follow immediately. */
  async awaitTurn(client: SocketClient, next: Snapshot): Promise<boolean> {
    const { spreadMs = SPREAD_MS, outageMs, isWorking, runsWith } = this.#options
    const isPointless = (): boolean => runsWith(client.snapshot) || !isWorking()
    const isInWave = client.markOf(next.activation)?.kind === 'trial'
    const { turn, deadlineMs = 0, leftMs } = client
    const delayMs = restartDelayMs({
      turn,
      spreadMs,
      deadlineMs,
      leftMs,
      outageMs: isInWave ? 0 : outageMs(),
    })
    if (delayMs > 0 && !this.#hasElapsed && !runsWith(next) && !isPointless())
      await this.#wait(delayMs, isPointless)
    this.#hasElapsed = client.snapshot.digest !== next.digest
    return !this.#hasElapsed
  }

  async #wait(delayMs: number, isPointless: () => boolean): Promise<void> {
    const { clock } = this.#options
    const over = new Promise<void>(resolve => (this.#stopWaiting = resolve))
    const cancel = clock.startTimer(delayMs, () => this.stopWaiting())
    const recheck = (): void => {
      if (isPointless()) this.stopWaiting()
      else cancelRecheck = clock.startTimer(RECHECK_MS, recheck)
    }
    let cancelRecheck = clock.startTimer(RECHECK_MS, recheck)
    await over
    this.#stopWaiting = undefined
    cancel()
    cancelRecheck()
  }
}
