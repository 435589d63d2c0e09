import { mean, quantile } from '../kit/statistics.test.kit.ts'

/** The subject of a goal: the main value, the 99th percentile, or the ratio to the baseline. */
export type GoalOf = 'value' | 'p99' | 'ratio'

export interface Goal {
  readonly of: GoalOf
  readonly atLeast?: number
  readonly atMost?: number
}

/** One measurement. For times, `value` is the median unless a note states otherwise. */
export interface Measured {
  readonly value: number
  readonly p99?: number
}

/** A comparable system or a lower bound, measured in the same run on the same machine and file system. */
export interface Baseline extends Measured {
  readonly name: string
}

export type Unit = '' | '/s' | 'B/s' | '×' | 'ms' | 'µs' | 'kB' | 'MB' | '%' | 'deaths' | 'packets'

/** One row of a benchmark's results. */
export interface Figure {
  readonly name: string
  readonly unit: Unit
  readonly ours: Measured
  readonly beside?: Baseline
  readonly goals?: readonly Goal[]
  /** Context that a reader needs to interpret the number. */
  readonly note?: string
}

/** Returns our value divided by the baseline, or undefined if the baseline is missing or zero. */
export function ratioOf({ ours, beside }: Figure): number | undefined {
  return beside === undefined || beside.value === 0 ? undefined : ours.value / beside.value
}

/** Whether every goal is met. Undefined if the figure has no goals. */
export function meetsGoals(figure: Figure): boolean | undefined {
  const { goals } = figure
  if (goals === undefined || goals.length === 0) return undefined
  return goals.every(({ of, atLeast = -Infinity, atMost = Infinity }) => {
    const found = of === 'ratio' ? ratioOf(figure) : figure.ours[of]
    return found !== undefined && found >= atLeast && found <= atMost
  })
}

/** Median and 99th percentile. */
export function spreadOf(values: readonly number[]): Measured & { readonly p99: number } {
  return { value: quantile(values, 0.5), p99: quantile(values, 0.99) }
}

/** Mean and 99th percentile, for goals that refer to the mean. */
export function meanOf(values: readonly number[]): Measured & { readonly p99: number } {
  return { value: mean(values), p99: quantile(values, 0.99) }
}
