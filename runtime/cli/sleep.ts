import { nodeClock } from '../lib/ports/node/node-clock.ts'

export function sleep(delayMs: number): Promise<void> {
  return new Promise(resolve => nodeClock.startTimer(delayMs, resolve))
}
