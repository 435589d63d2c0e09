import { quantile } from '../../kit/statistics.test.kit.ts'
import type { Figure, Unit } from '../figure.ts'
import { formatNumber } from '../render-table.ts'

export interface Comparison {
  readonly name: string
  readonly values: readonly number[]
  /** The goal for the ratio. */
  readonly atMost?: number
}

export const median = (values: readonly number[]): number => quantile(values, 0.5)

/** Returns a row with the median of the repetitions on each side. Its note has their number and range. */
export function repeatedFigure(
  name: string,
  unit: Unit,
  values: readonly number[],
  comparison?: Comparison,
): Figure {
  const ours = { value: median(values) }
  if (comparison === undefined) return { name, unit, ours, note: describeRange(values) }
  const { atMost } = comparison
  return {
    name,
    unit,
    ours,
    beside: { name: comparison.name, value: median(comparison.values) },
    ...(atMost !== undefined && { goals: [{ of: 'ratio', atMost }] }),
    note: `${describeRange(values)}, against ${describeRange(comparison.values)}`,
  }
}

function describeRange(values: readonly number[]): string {
  if (values.length === 1) return 'one reading'
  return `${formatNumber(Math.min(...values))} to ${formatNumber(Math.max(...values))} (n = ${values.length})`
}
