/** Cancels a timer. Does nothing if the timer has already fired or been canceled. */
export type CancelTimer = () => void

/** The source of time. Only adapters read a real clock. */
export interface Clock {
  /**
   * Monotonic milliseconds from an arbitrary origin, possibly fractional. Never decreases, but may pause during
   * suspend.
   */
  monotonicMs(): number
  /**
   * Wall-clock milliseconds since 1970 UTC. May jump in either direction, so use it only for display and calendar
   * windows.
   */
  wallMs(): number
  /**
   * Calls `fire` once, after at least `delayMs`. A timer may be late, so no decision should rest only on its firing.
   */
  startTimer(delayMs: number, fire: () => void): CancelTimer
}
