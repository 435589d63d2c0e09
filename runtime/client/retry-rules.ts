import { isKonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import type { Clock } from '../lib/ports/clock.ts'
import { RemoteError } from './remote-error.ts'

/** When a request that failed is sent again. */
export interface RetryRule {
  readonly retriesMax: number
  /** Whether an error is worth another attempt. */
  helps(error: unknown): boolean
  /** Of several centrals, the part of a request's time after which a silent one is passed over. */
  readonly silentShare: number
}

/** For a person at a terminal, who hears at once that central is gone or the cluster frozen. */
export const WHEN_BUSY: RetryRule = {
  retriesMax: 3,
  helps: error => error instanceof RemoteError && isAway(error) && [429, 503].includes(error.problem.status),
  silentShare: Infinity,
}

/** For a program: whatever is `retryable`. */
export function whenRetryable(retriesMax: number): RetryRule {
  return { retriesMax, helps: isAway, silentShare: 1 / 2 }
}

/** Whether the same request may succeed later: nobody is there, or central says so. */
export function isAway(error: unknown): boolean {
  if (error instanceof RemoteError) return error.problem.retryable
  return isKonorError(error, 'KONOR_CLI_UNREACHABLE') || isKonorError(error, 'KONOR_CLI_TIMED_OUT')
}

/** A central that restarts is back before; one that is lost for good is told then. */
export const AWAY_MS_MAX = 5 * 60_000
const BACKOFF_MS_FIRST = 200
const BACKOFF_MS_MAX = 5_000

/** The pause after so many failures in a row. `fraction` is random, so that clients do not all come back at once. */
export function backoffMs(failures: number, fraction: number): number {
  return Math.min(BACKOFF_MS_FIRST * 2 ** (failures - 1), BACKOFF_MS_MAX) * (0.5 + fraction / 2)
}

/** `Retry-After` is seconds or a date (RFC 9110, 10.2.3); anything else asks for no pause. */
export function retryAfterMs(header: string | null | undefined, wallMs: number): number {
  if (header === null || header === undefined) return 0
  const delayMs = /^\d+$/.test(header) ? Number(header) * 1000 : Date.parse(header) - wallMs
  return delayMs > 0 ? delayMs : 0
}

/** Resolves after the time, or as soon as the signal aborts. */
export function pause(clock: Clock, delayMs: number, signal: AbortSignal | undefined): Promise<void> {
  if (signal?.aborted === true) return Promise.resolve()
  return new Promise(resolve => {
    const end = (): void => {
      cancel()
      signal?.removeEventListener('abort', end)
      resolve()
    }
    const cancel = clock.startTimer(delayMs, end)
    signal?.addEventListener('abort', end)
  })
}
