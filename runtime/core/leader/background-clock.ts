import type { Clock } from '../../lib/ports/clock.ts'
import type { Leader } from './leader.ts'

/** The longest extra delay of one timer. A series of mitigations therefore slows a task, but cannot stop it. */
export const YIELDING_MS_MAX = 250
const POLL_MS = 10

/** Returns a clock whose timers wait for a mitigation. That needs many turns, and would meet a task's step in each. */
export function backgroundClock(clock: Clock, leader: Pick<Leader, 'isMitigating'>): Clock {
  return {
    monotonicMs: () => clock.monotonicMs(),
    wallMs: () => clock.wallMs(),
    startTimer(delayMs, fire) {
      const latestMs = clock.monotonicMs() + delayMs + YIELDING_MS_MAX
      const fireOrWait = (): void => {
        if (leader.isMitigating !== true || clock.monotonicMs() >= latestMs) return fire()
        cancel = clock.startTimer(POLL_MS, fireOrWait)
      }
      let cancel = clock.startTimer(delayMs, fireOrWait)
      return () => cancel()
    },
  }
}
