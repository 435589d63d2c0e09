import type { RehearsalLimits } from './rehearsal-limits.ts'
import type { FaultProfile, InjectedFault } from './rehearsal-spec.ts'

/** The parameters of a rehearsal. Omitted fields use defaults. */
export interface RehearsalRequest {
  /** Number of seeds, starting at `seed`. */
  readonly seeds?: number
  readonly seed?: number
  readonly faults?: FaultProfile
  readonly strikes?: readonly InjectedFault[]
  readonly rejectShare?: number
  readonly slowP99Ms?: number
  readonly limits?: RehearsalLimits
}
