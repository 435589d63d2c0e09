/** Maximum length of a metric name. */
export const METRIC_NAME_LENGTH_MAX = 64

const METRIC_NAME = /^[A-Za-z][A-Za-z0-9._-]*$/

/**
 * A metric name is a letter followed by letters, digits, `.`, `_` and `-`, such as `errorRate`, `latency_ms` or
 * `db.pool-size`.
 */
export function isMetricName(text: string): boolean {
  return text.length <= METRIC_NAME_LENGTH_MAX && METRIC_NAME.test(text)
}

/** Returns whether a value is a finite number within the range of canonical CBOR. */
export function isMeasurable(value: unknown): value is number {
  return typeof value === 'number' && Math.abs(value) <= Number.MAX_SAFE_INTEGER
}

/** Returns the mean as a valid measurement. It clamps rounding overflow and never returns -0. */
export function meanOfMeasured({ count, sum }: { readonly count: number; readonly sum: number }): number {
  const mean = sum / count
  return Math.min(Math.max(mean, -Number.MAX_SAFE_INTEGER), Number.MAX_SAFE_INTEGER) + 0
}
