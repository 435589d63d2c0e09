import type { CborValue } from './canonical/cbor-value.ts'
import type { Digest } from './canonical/digest.ts'
import type { Pins, Revision } from './revision.ts'

/** What a revision of a group is made of, without its number. */
export interface Content {
  readonly digest: Digest
  readonly sizeBytes: number
  /** The layered paths in order, a later one overriding an earlier: a rollback restores the order too. */
  readonly sets: readonly string[]
  readonly pins: Pins
  /**
   * Set on a bundle that central took from the nodes when it took them over. The pins do not resolve to that bundle:
   * they are what the restored data had committed, and the next plan starts from them.
   */
  readonly adopted?: Adopted
}

/** Where an adopted bundle was committed, in a history that this journal lacks. */
export interface Adopted {
  readonly timeline: number
  readonly revision: Revision
  /** The bundle that the pins resolve to. */
  readonly instead: Digest
}

/** A policy as a rollout uses it: the chart that decides, and its options with every default filled in. */
export interface ResolvedPolicy {
  readonly name: string
  /** The chart: `policy:strong@1`. */
  readonly chart: string
  readonly digest: Digest
  readonly options: Readonly<Record<string, CborValue>>
  /** What decides when this one is done; left out where it decides all. */
  readonly then?: ResolvedPolicy
}

/** What a compiled plan says about one group; a rollout is born from it. */
export interface GroupPlan extends Content {
  readonly group: string
  /** Committed revision that it was compiled against; another one makes the plan stale. */
  readonly base: Revision | null
  readonly policy: ResolvedPolicy
}

export type GroupOutcome = 'pending' | 'committed' | 'rolled-back' | 'aborted' | 'unchanged' | 'failed'
