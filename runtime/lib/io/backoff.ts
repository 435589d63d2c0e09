export interface Backoff {
  /** Maximum delay after the first failure. It doubles with each further failure. */
  readonly minMs: number
  /** Upper bound of the delay. */
  readonly maxMs: number
}

/**
 * Returns the delay after `failures` consecutive failures (at least 1), using exponential backoff with full jitter
 * (Brooker, "Exponential Backoff and Jitter", AWS 2015). `fraction` is random in [0, 1), so that clients that failed
 * together do not retry together. Pass 1 for the maximum delay. The minimum is a tenth of the maximum, to avoid
 * hammering a server that rejects immediately.
 */
export function backoffMs({ minMs, maxMs }: Backoff, failures: number, fraction: number): number {
  return Math.min(maxMs, minMs * 2 ** (failures - 1)) * (0.1 + 0.9 * fraction)
}
