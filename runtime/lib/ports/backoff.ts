export interface Backoff {
  /** The longest wait after the first failure; it doubles with each further one. */
  readonly minMs: number
  /** The longest wait there is. */
  readonly maxMs: number
}

/**
 * How long to wait after so many failures in a row, one at least. `fraction` is drawn from [0, 1), so that many clients
 * that failed together do not return together ("full jitter", Brooker, "Exponential Backoff and Jitter", AWS 2015); 1
 * gives the longest wait. A tenth of that is always waited: no wait at all would hammer a server that refuses at once.
 */
export function backoffMs({ minMs, maxMs }: Backoff, failures: number, fraction: number): number {
  return Math.min(maxMs, minMs * 2 ** (failures - 1)) * (0.1 + 0.9 * fraction)
}
