import { quantileOf } from '../../runtime/core/rehearsals/tally.ts'

/** The value that `fraction` of the values do not exceed, by nearest rank as in the product's reports; NaN of none. */
export function quantile(values: Iterable<number>, fraction: number): number {
  const sorted = [...values].toSorted((a, b) => a - b)
  return sorted.length === 0 ? NaN : quantileOf(sorted, fraction)
}

export function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length
}
