import { quantileOf } from '../../runtime/core/rehearsals/tally.ts'

/** Returns the nearest-rank quantile, as in the product's reports. NaN for no values. */
export function quantile(values: Iterable<number>, fraction: number): number {
  const sorted = [...values].toSorted((a, b) => a - b)
  return sorted.length === 0 ? NaN : quantileOf(sorted, fraction)
}

export function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length
}
