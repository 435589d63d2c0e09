// Limits the time of rules and schemas, and distinguishes slow work from a process that got too little CPU time.

import process from 'node:process'
import { createContext, Script } from 'node:vm'
import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'

/** Work that timed out is slow only if it used this share of its limit as CPU time. */
const CPU_SHARE_MIN = 0.5
const RETRY_MS_MAX = 8_000
const STARVED = 'the machine is too busy to evaluate rules and schemas in time: try again'

const context = createContext({ work: undefined })
const script = new Script('work()')

export interface ProcessTimes {
  readonly cpuMs: number
  readonly monotonicMs: number
}

/** All threads of a process read the same times. */
export function processTimes(): ProcessTimes {
  const { user, system } = process.cpuUsage()
  return { cpuMs: (user + system) / 1_000, monotonicMs: Number(process.hrtime.bigint()) / 1e6 }
}

/** Returns the CPU time between two readings. The elapsed time caps it, because V8's helper threads also count. */
export function usedMs(start: ProcessTimes, end: ProcessTimes = processTimes()): number {
  return Math.min(end.cpuMs - start.cpuMs, end.monotonicMs - start.monotonicMs)
}

/**
 * Runs `work` and returns undefined if it is too slow for `limitMs`. This is the only way to interrupt an untrusted
 * regular expression, which blocks this thread until it finishes.
 *
 * After a timeout with little CPU time, `work` runs again, for long enough to reach the limit at the same pace.
 * Throws a retryable error once these retries have taken `retryMsMax`.
 */
export function withinTime<Result>(
  limitMs: number,
  work: () => Result,
  retryMsMax: number = RETRY_MS_MAX,
): Result | undefined {
  let timeoutMs = limitMs
  let leftMs = retryMsMax
  while (timeoutMs > 0) {
    const start = processTimes()
    context['work'] = work
    try {
      return script.runInContext(context, { timeout: timeoutMs }) as Result
    } catch (thrown) {
      if ((thrown as NodeJS.ErrnoException).code !== 'ERR_SCRIPT_EXECUTION_TIMEOUT') throw thrown
    } finally {
      context['work'] = undefined
    }
    const share = usedMs(start) / limitMs
    if (share >= CPU_SHARE_MIN) return undefined
    timeoutMs = Math.min(Math.ceil(timeoutMs / share), leftMs)
    leftMs -= timeoutMs
  }
  throw starvedError()
}

export function starvedError(): KonorError {
  return new KonorError('KONOR_ENGINE_QUEUE_FULL', STARVED)
}

/** Such an error is no result of the validation, so callers must not store it or report it as a problem. */
export function isStarved(thrown: unknown): boolean {
  return isKonorError(thrown, 'KONOR_ENGINE_QUEUE_FULL') && thrown.message === STARVED
}
