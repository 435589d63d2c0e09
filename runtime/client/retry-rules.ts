import { isKonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Clock } from '../lib/ports/clock.ts'
import { RemoteError } from './remote-error.ts'

/** Decides when a failed request is retried. */
export interface RetryRule {
  readonly retriesMax: number
  /** Whether an error is worth another attempt. */
  shouldRetry(error: unknown): boolean
  /** With several centrals, the share of a request's timeout after which a silent central is skipped. */
  readonly silentShare: number
}

/** For interactive use. Reports an unreachable central or a frozen cluster immediately. */
export const WHEN_BUSY: RetryRule = {
  retriesMax: 3,
  shouldRetry: error =>
    error instanceof RemoteError && isRetryable(error) && [429, 503].includes(error.problem.status),
  silentShare: Infinity,
}

/** For programs. Retries every `retryable` error. */
export function whenRetryable(retriesMax: number): RetryRule {
  return { retriesMax, shouldRetry: isRetryable, silentShare: 1 / 2 }
}

/** Whether the same request may succeed later, because central is unreachable or marks the error as retryable. */
export function isRetryable(error: unknown): boolean {
  if (error instanceof RemoteError) return error.problem.retryable
  return isKonorError(error, 'KONOR_CLI_UNREACHABLE') || isKonorError(error, 'KONOR_CLI_TIMED_OUT')
}

/** Longer than a restart of central. A longer outage is reported as an error. */
export const UNREACHABLE_MS_MAX = 5 * 60_000
const BACKOFF_MS_FIRST = 200
const BACKOFF_MS_MAX = 5_000

/** Exponential backoff with jitter. `fraction` is random, so that clients do not all retry at once. */
export function backoffMs(failures: number, fraction: number): number {
  return Math.min(BACKOFF_MS_FIRST * 2 ** (failures - 1), BACKOFF_MS_MAX) * (0.5 + fraction / 2)
}

/** Parses `Retry-After` as seconds or a date (RFC 9110, 10.2.3). Any other value means no delay. */
export function retryAfterMs(header: string | null | undefined, wallMs: number): number {
  if (header === null || header === undefined) return 0
  const delayMs = /^\d+$/.test(header) ? Number(header) * 1000 : Date.parse(header) - wallMs
  return delayMs > 0 ? delayMs : 0
}

/** Resolves after the delay, or as soon as the signal aborts. */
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
