import type { ProgramState } from '../../../actors/vocabulary/report.ts'
import type { Revision } from '../../../actors/vocabulary/revision.ts'

/** One instance of a program that reads a group, as its node knows it. */
export interface ProcessView {
  readonly process: string
  /** Empty for a program that is expected and never came. */
  readonly instance: string
  /** What it said that it runs with. */
  readonly revision: Revision | null
  readonly state: ProgramState
  readonly since: string
  /** Why it refused, or what it wrote before it ended. */
  readonly said?: string
  /** True while it has not yet run the candidate for a whole bake. */
  readonly baking?: boolean
  /** How often it restarted on the candidate. */
  readonly restarts?: number
}
