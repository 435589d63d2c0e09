import type { Clock } from '../../lib/ports/clock.ts'

/** Creates a clock whose timers fire in the next event loop turn and advance the time, so that nothing waits. */
export function createInstantClock(): Clock {
  let nowMs = 0
  return {
    monotonicMs: () => nowMs,
    wallMs: () => nowMs,
    startTimer: (delayMs, fire) => {
      const timer = setImmediate(() => {
        nowMs += delayMs
        fire()
      })
      return () => clearImmediate(timer)
    },
  }
}
