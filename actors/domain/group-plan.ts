import { type Amount, isAmount } from './cohort.ts'
import type { PolicyOptions } from './policy-options.ts'
import type { Digest } from './canonical/digest.ts'
import type { Pins, Revision } from './revision.ts'
import type { Bundled } from './layering.ts'

/** The content of a revision, without its number. */
export interface RevisionContent extends Bundled {
  /** The layered paths. Later paths override earlier ones, so a rollback also restores the order. */
  readonly sets: readonly string[]
  readonly pins: Pins
  /**
   * Set if central adopted the bundle from nodes in a takeover. The pins then do not resolve to this bundle. They are
   * the committed pins of the restored data, and the next plan starts from them.
   */
  readonly adopted?: AdoptedRevision
}

/** The content that a rollback restores, with the number that it had. */
export type RestoredContent = RevisionContent & { readonly revision: Revision }

/** Where an adopted bundle was committed, in a history that is missing from this journal. */
export interface AdoptedRevision {
  readonly timeline: number
  readonly revision: Revision
  /** The bundle that the pins resolve to. */
  readonly instead: Digest
}

/** A policy as a rollout uses it: its statechart, and its options with defaults applied. */
export interface ResolvedPolicy {
  readonly name: string
  /** The statechart name, such as `policy:strong@1`. */
  readonly chart: string
  readonly digest: Digest
  readonly options: PolicyOptions
  /** The policy that takes over when this one finishes. Absent for the last policy. */
  readonly then?: ResolvedPolicy
}

/** Returns the failure budget for a whole group, which is that of a chain's last policy. A missing one is zero. */
export function failureBudgetOf({ options, then }: ResolvedPolicy): Amount {
  if (then !== undefined) return failureBudgetOf(then)
  return isAmount(options.failureBudget) ? options.failureBudget : 0
}

/** The part of a compiled plan for one group. A rollout starts from it. */
export interface GroupPlan extends RevisionContent {
  readonly group: string
  /** The committed revision at compile time. If it changes, the plan is stale. */
  readonly base: Revision | null
  readonly policy: ResolvedPolicy
  /** Additional nodes of the first wave. Only plans that version 0.4.0 recorded have it. */
  readonly firstWave?: readonly string[] | 'all'
  /** The plan also carries the changes of queued jobs. */
  readonly isBatch?: true
  /** The IDs of those jobs. A job's first plan does not list them. Since fold version 27. */
  readonly carries?: readonly string[]
  /** The plan adds a value that a user paused, so its rollout starts paused. */
  readonly isPaused?: true
  /** The revision of the group's last pause at compile time. If it changes, the plan is stale. */
  readonly lastPause?: Revision
}

export type GroupOutcome = 'pending' | 'committed' | 'rolled-back' | 'aborted' | 'unchanged' | 'failed'
