import type { RehearsalLimits } from './rehearsal-limits.ts'
import type { RehearsalEnd } from './rehearsal-outcome.ts'
import type { RehearsalReport } from './rehearsal-report.ts'
import type { FaultProfile, InjectedFault } from './rehearsal-spec.ts'

export type RehearsalState = 'running' | 'done' | 'cancelled' | 'failed'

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

/** A rehearsal on a central. */
export interface RehearsalView {
  readonly id: string
  readonly state: RehearsalState
  readonly by: string
  readonly createdAt: string
  readonly finishedAt?: string
  /** Numbers of requested and completed seeds. */
  readonly wanted: number
  readonly runs: number
  readonly ends: Readonly<Record<RehearsalEnd, number>>
  /** Where the cluster differs from the rehearsal's assumptions. */
  readonly notes: readonly string[]
  /** Set once the rehearsal has ended or been canceled. Covers the completed seeds. */
  readonly report?: RehearsalReport
  readonly error?: { readonly code: string; readonly message: string }
}
