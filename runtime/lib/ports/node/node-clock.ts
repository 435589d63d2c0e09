import type { CancelTimer, Clock } from '../clock.ts'

/** Maximum delay of `setTimeout` (a signed 32-bit integer). A longer one would fire after 1 ms. */
const TIMEOUT_MS_MAX = 2 ** 31 - 1

/** The system clock. Its pending timers keep the process alive. */
export const nodeClock: Clock = {
  monotonicMs: () => performance.now(),
  wallMs: () => Date.now(),
  startTimer: (delayMs, fire) => {
    const deadlineMs = performance.now() + delayMs
    let timer: NodeJS.Timeout
    const wait = (): void => {
      const leftMs = deadlineMs - performance.now()
      // `setTimeout` counts whole milliseconds from the event loop's cached time, so it may fire slightly early.
      if (leftMs <= 0) return fire()
      timer = setTimeout(wait, Math.min(Math.ceil(leftMs), TIMEOUT_MS_MAX))
    }
    timer = setTimeout(wait, Math.max(0, Math.min(Math.ceil(delayMs), TIMEOUT_MS_MAX)))
    const cancel: CancelTimer = () => clearTimeout(timer)
    return cancel
  },
}
