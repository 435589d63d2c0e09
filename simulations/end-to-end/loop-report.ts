/** The observations of one loop reader process. */
export interface LoopReport {
  readonly reads: number
  /** Number of snapshot changes. */
  readonly swaps: number
  /** The first few mixed reads and regressions to an older revision. */
  readonly faults: readonly string[]
}
