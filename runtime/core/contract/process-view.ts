import type { ProcessState } from '../../../actors/vocabulary/report.ts'
import type { Revision } from '../../../actors/vocabulary/revision.ts'

/** One instance of a process that reads a group, as reported by its node. */
export interface ProcessView {
  readonly process: string
  /** Empty for an expected process that never connected. */
  readonly instance: string
  /** The revision that it reported running. */
  readonly revision: Revision | null
  readonly state: ProcessState
  readonly since: string
  /** Why it rejected the revision, or its last output before it exited. */
  readonly said?: string
  /** True while it has not yet run the candidate for a whole bake. */
  readonly baking?: boolean
  /** How often it restarted on the candidate. */
  readonly restarts?: number
}
