import type { CancelTimer, Clock } from '../../../lib/ports/clock.ts'
import { nodeSockets } from './node-sockets.ts'
import type { GossipSockets } from './gossip-sockets.ts'
import { DRAIN_TURNS_MAX, DRAIN_TURNS_MIN, LAG_SAMPLE_MS, SUSPEND_DRIFT_MS } from './udp-limits.ts'

export interface DrainingDeadlineOptions {
  readonly clock: Clock
  /** Default: Node's event loop. */
  readonly nextTurn?: GossipSockets['nextTurn']
  /**
   * Called after the deadline has passed and all data received by then has been read. `lagMs` is the worst event loop
   * lag since the previous call, in whole milliseconds.
   */
  readonly onDue: (lagMs: number) => void
  /** Called once per machine suspend, before `onDue`. */
  readonly onSuspended: (driftMs: number) => void
}

/**
 * A movable deadline that drains pending reads before it fires.
 *
 * When a timer fires, the awaited response may be unread in the socket, because Node runs timers after a long
 * `setImmediate` callback without polling sockets. On Node 20 with a 60 ms block, 40 of 40 plain timers treated an
 * answered ping as unanswered. This deadline therefore yields to the event loop at least twice, and until a turn reads
 * no datagram.
 */
export class DrainingDeadline {
  readonly #options: DrainingDeadlineOptions
  #dueMs = Infinity
  /** When the running timer should fire. */
  #wakeMs = Infinity
  #reads = 0
  #worstLagMs = 0
  #drainingSinceMs = 0
  #driftMs: number
  #cancel: CancelTimer = () => {}
  #drain: CancelTimer | undefined
  #drainsCutShort = 0
  #stopped = false

  constructor(options: DrainingDeadlineOptions) {
    this.#options = options
    this.#driftMs = options.clock.wallMs() - options.clock.monotonicMs()
  }

  /** Number of deadlines that fired while datagrams were still arriving. */
  get drainsCutShort(): number {
    return this.#drainsCutShort
  }

  /** The worst event loop lag since the last `onDue`. */
  get lagMs(): number {
    return Math.round(this.#worstLagMs)
  }

  /** Call for every datagram that was read. */
  recordRead(): void {
    this.#reads++
  }

  /** Moves the deadline, in monotonic time. `Infinity` clears it. */
  set(dueMs: number): void {
    if (this.#stopped || dueMs === this.#dueMs) return
    this.#dueMs = dueMs
    if (this.#drain === undefined) this.#sleep()
  }

  stop(): void {
    this.#stopped = true
    this.#cancel()
    this.#drain?.()
  }

  #sleep(): void {
    this.#cancel()
    const nowMs = this.#endSleep()
    if (this.#stopped || this.#dueMs === Infinity) return
    this.#wakeMs = Math.max(nowMs, Math.min(this.#dueMs, nowMs + LAG_SAMPLE_MS))
    this.#cancel = this.#options.clock.startTimer(this.#wakeMs - nowMs, () => this.#onWake())
  }

  /** Records the timer's lag, and returns the time. After a stall, a datagram can replace that timer first. */
  #endSleep(): number {
    const nowMs = this.#options.clock.monotonicMs()
    this.#worstLagMs = Math.max(this.#worstLagMs, nowMs - this.#wakeMs)
    this.#wakeMs = Infinity
    return nowMs
  }

  #onWake(): void {
    const nowMs = this.#endSleep()
    if (nowMs < this.#dueMs) return this.#sleep()
    this.#drainingSinceMs = nowMs
    this.#drainTurn(1, this.#reads)
  }

  #drainTurn(turn: number, readsBefore: number): void {
    const { nextTurn = nodeSockets.nextTurn } = this.#options
    this.#drain = nextTurn(() => {
      this.#drain = undefined
      const quiet = this.#reads === readsBefore
      const cutShort = !quiet && turn >= DRAIN_TURNS_MAX
      if (cutShort) this.#drainsCutShort++
      if (cutShort || (quiet && turn >= DRAIN_TURNS_MIN)) this.#decide()
      else this.#drainTurn(turn + 1, this.#reads)
    })
  }

  #decide(): void {
    this.#detectSuspend()
    this.#worstLagMs = Math.max(this.#worstLagMs, this.#options.clock.monotonicMs() - this.#drainingSinceMs)
    // The drained datagrams may have moved the deadline.
    if (this.#options.clock.monotonicMs() < this.#dueMs || this.#stopped) return this.#sleep()
    const lagMs = this.lagMs
    this.#worstLagMs = 0
    this.#dueMs = Infinity
    this.#options.onDue(lagMs)
  }

  /** Monotonic time stops during a suspend, but wall time does not. A backward wall clock jump is not a suspend. */
  #detectSuspend(): void {
    const { clock } = this.#options
    const driftMs = clock.wallMs() - clock.monotonicMs()
    const grownMs = driftMs - this.#driftMs
    this.#driftMs = driftMs
    if (grownMs > SUSPEND_DRIFT_MS) this.#options.onSuspended(grownMs)
  }
}
