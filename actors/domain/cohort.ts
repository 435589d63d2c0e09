import { type Counts, denominatorOf } from './counts.ts'
import { includesSorted } from './lower-bound.ts'
import type { Place } from './places.ts'

/** A number of nodes, or a percentage (`10%`). */
export type Amount = number | string

/** The nodes that a wave covers: an amount, all nodes with given labels, or an amount per value of a label. */
export type WaveSize =
  | Amount
  | { readonly where: Readonly<Record<string, string>> }
  | { readonly perLabel: string; readonly count: Amount }

/** A policy's request to extend the candidate to more nodes. */
export interface WaveRequest {
  /** Increases with each offer in a rollout, so that counts for an older offer can be detected. */
  readonly offer: number
  readonly to: WaveSize
  /** The control nodes, which are guaranteed to keep their current revision for comparison. */
  readonly control?: WaveSize
  /** Combined with node names, it determines the selection order. */
  readonly salt: string
  /** The wave number and the total number of waves, for display. */
  readonly wave: number
  readonly of: number
}

/** The nodes that may receive the candidate while the others keep their revision. No node that may have it leaves. */
export interface Cohort extends WaveRequest {
  /** Sorted by name. Null means every node, including nodes that join later. */
  readonly members: readonly string[] | null
  /** The exceptions to "every node": those that joined while the rollout waited for lost nodes. Sorted by name. */
  readonly withheld?: readonly string[] | undefined
  readonly controls: readonly string[]
  /** The number of nodes that the offer requests. */
  readonly wanted: number
  /** The members' progress. Null until the nodes for this offer are selected. */
  readonly counts: Counts | null
  /** The same counts, only for members on which processes read the group. */
  readonly programs?: Counts
  /** The record that requested the pending selection. Null once the result is known. */
  readonly askedSeq: number | null
}

/** The result of a cohort selection. */
export interface CohortSelection extends Pick<
  Cohort,
  'members' | 'controls' | 'wanted' | 'counts' | 'programs'
> {
  /** The places that the selection changed. */
  readonly places?: readonly Place[]
  /** The nodes that earlier rollouts lost, if the first wave must wait for one of them. */
  readonly awaited?: readonly string[]
  /** The previous rollout lost its first wave. A group that now empties is then no scale-down. */
  readonly followsLoss?: boolean
  /** Set in a wave's first selection, if the policy skips empty waves. */
  readonly reach?: WaveReach
}

/** Whether a wave gives the candidate to a further node. */
export type WaveReach = 'empty' | 'wider'

/** Returns whether a rollout may reach a node. Without a cohort, it reaches every node. */
export function isOffered(cohort: Cohort | undefined, node: string): boolean {
  if (cohort === undefined) return true
  return cohort.members === null
    ? !includesSorted(cohort.withheld ?? [], node)
    : includesSorted(cohort.members, node)
}

/** Returns whether the cohort has a gap that a new or reconnected node could fill. */
export function needsMoreMembers({ members, counts, wanted }: Cohort): boolean {
  return members !== null && counts !== null && denominatorOf(counts) < wanted
}
