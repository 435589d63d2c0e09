import type { BenchContext } from '../bench.ts'
import type { Workbench } from './workbench.ts'

/** One row of the benchmark `features`. */
export interface FeatureCase {
  readonly name: string
  /** The small input, such as 20 keys. */
  readonly input: readonly [count: number, noun: string]
  /** Set if the request concerns one item or one page, so that its cost should not follow the input. */
  readonly isConstant?: boolean
  /** Default: milliseconds. */
  readonly unit?: 'µs'
  /** The context ends with this measurement. */
  measure(bench: Workbench, count: number, context: BenchContext): Promise<number>
}
