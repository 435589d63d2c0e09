import { type Counts, denominatorOf } from './counts.ts'
import { includesSorted } from './lower-bound.ts'
import type { Excuse } from './node-condition.ts'
import type { Place } from './places.ts'

/** A number of nodes, or a percentage (`10%`). */
export type Amount = number | string

type Labels = Readonly<Record<string, string>>

/** One wave for each value of a label, in name order. */
export type EachWave = { readonly each: string }

/** Waves that each add an amount of the matching nodes, until no online one remains. */
export type StepWave = { readonly where?: Labels; readonly step: Amount }

/** The nodes that a wave covers: an amount, nodes with given labels, an amount per label value, or a repetition. */
export type WaveSize =
  | Amount
  | { readonly where: Labels; readonly count?: Amount }
  | { readonly perLabel: string; readonly count: Amount }
  | EachWave
  | StepWave

/** A stored policy may have any other field next to `where`, so only a valid amount has an effect. */
export function isAmount(value: unknown): value is Amount {
  if (typeof value === 'string') return /^(100|[1-9][0-9]?)%$/.test(value)
  return Number.isInteger(value) && Number(value) > 0
}

export function isStepWave(to: unknown): to is StepWave {
  return typeof to === 'object' && to !== null && 'step' in to && isAmount(to.step)
}

export function isEachWave(to: unknown): to is EachWave {
  return typeof to === 'object' && to !== null && 'each' in to && !('where' in to)
}

export function isRepeating(to: unknown): to is EachWave | StepWave {
  return isEachWave(to) || isStepWave(to)
}

/** Waves whose number depends on the group's nodes. */
export type WaveList = {
  readonly waves: readonly WaveSize[]
  /** The online nodes that no wave names form a last wave. */
  readonly hasRest: boolean
}

/** The furthest index that a rollout has reached in a `WaveList`, and the furthest label value of an `each` there. */
export interface WavePosition {
  readonly entry: number
  readonly value?: string
}

/** One wave of a `WaveList`. An `each` has become a `where`, and a `step` is a number. */
export interface ResolvedWave {
  readonly to: WaveSize
  readonly position: WavePosition
  readonly kind: 'listed' | 'repeated' | 'rest'
}

/** The wave that an offer resolved to, and what follows it if no node changes. */
export interface WavePlan extends ResolvedWave {
  readonly offer: number
  /** The expected total number of waves. */
  readonly of: number
  /** The value of `of` at the first offer of the list. */
  readonly firstOf: number
  /** Nodes that join after this record cause no further repetition. */
  readonly cutoffSeq?: number
  readonly next: 'wave' | 'rest' | 'none'
  /** The first few of the later waves, for display. */
  readonly later: readonly Pick<ResolvedWave, 'to' | 'kind'>[]
}

/** A policy's request to extend the candidate to more nodes. */
export interface WaveRequest {
  /** Increases with each offer in a rollout, so that counts for an older offer can be detected. */
  readonly offer: number
  readonly to: WaveSize
  /** If set, the selection replaces `to` and `of` with the next wave of this list. */
  readonly list?: WaveList
  /** The control nodes, which are guaranteed to keep their current revision for comparison. */
  readonly control?: WaveSize
  /** Combined with node names, it determines the selection order. */
  readonly salt: string
  /** The wave number and the total number of waves, for display. */
  readonly wave: number
  readonly of: number
}

/** How many of the nodes that a wave added have finished a bake of one process. */
export interface ProcessBakes {
  readonly process: string
  /** The nodes that ran the process at the offer. Nodes that join later add no place. */
  readonly places: number
  /** The nodes that hold those places now. */
  readonly nodes: number
  readonly baked: number
  /** A node on which the process hung, or ended so soon after its start that the agent took it for a command. */
  readonly endedOn?: string
}

/** The counts of some nodes, and of those among them on which processes read the group. */
export interface NodeCounts {
  readonly counts: Counts
  readonly programs?: Counts
}

/** The online, unexcused nodes of each process name (`rollout/trouble.ts`). `troubled` includes `rejected`. */
export interface ProcessTally {
  /** The only nodes that count, sorted. Absent if the change concerns all nodes alike. */
  readonly affected?: readonly string[]
  readonly processes: readonly {
    readonly process: string
    readonly nodes: number
    readonly troubled: number
    readonly rejected: number
  }[]
}

export interface WaveTrouble extends ProcessTally {
  /** The members that owe a response, a process or their own bake. Each uses the failure budget. */
  readonly overdue: number
  /** The nodes that this wave added, and that owe a response. */
  readonly silent: number
}

/**
 * - `tolerated`: some nodes owe a response, and the policy need not wait for them.
 * - `blocking`: one process is in trouble on too many of its nodes, and may recover.
 * - `fatal`: it has rejected the candidate on too many.
 */
export type TroubleVerdict = 'tolerated' | 'blocking' | 'fatal'

/** What a wave shows about its candidate, without the faults that predate it (`rollout/wave-evidence.ts`). */
export interface WaveEvidence {
  /** Absent while every node counts as it reported. */
  readonly judged?: { readonly group: NodeCounts; readonly members: NodeCounts }
  readonly bakes: readonly ProcessBakes[]
  /** The number of nodes that must finish their own bake. */
  readonly owing: number
  /** Absent in a selection from before fold version 28. The wave then waits for every node in `owing`. */
  readonly trouble?: WaveTrouble
  /** The number of nodes that the wave added at its offer, and how many left since its bake last started. */
  readonly added: number
  readonly departures: number
  /** Some nodes were broken before the offer, and are too many to be excused. */
  readonly hasUnexcused: boolean
}

/** The nodes that may receive the candidate while the others keep their revision. No node that may have it leaves. */
export interface Cohort extends WaveRequest {
  /** Sorted by name. Null means every node, including nodes that join later. */
  readonly members: readonly string[] | null
  /** The exceptions to "every node": those that joined while the rollout waited for lost nodes. Sorted by name. */
  readonly withheld?: readonly string[] | undefined
  readonly controls: readonly string[]
  /** Only with `list`. Until an offer's first selection, it is the plan of the previous offer. */
  readonly plan?: WavePlan
  /** The number of places in all waves so far. It is fixed at the offer. */
  readonly wanted: number
  /** The members' progress. Null until the nodes for this offer are selected. */
  readonly counts: Counts | null
  /** The same counts, only for members on which processes read the group. */
  readonly programs?: Counts
  /** Absent until the nodes are selected, after the commit, and before fold version 26. */
  readonly evidence?: WaveEvidence | undefined
  /** The record that requested the pending selection. Null once the result is known. */
  readonly askedSeq: number | null
}

export type SelectionList = 'members' | 'controls' | 'affected' | 'excused'

/** The result of a cohort selection. */
export interface CohortSelection extends Pick<
  Cohort,
  'members' | 'controls' | 'wanted' | 'counts' | 'programs' | 'plan' | 'evidence'
> {
  readonly excused?: readonly Excuse[]
  /** If present, each list has only its new entries, and these nodes leave it (`rollout/selection-delta.ts`). */
  readonly dropped?: Readonly<Partial<Record<SelectionList, readonly string[]>>>
  /** The unfinished candidates whose other changes this one may have taken over. */
  readonly replaced?: readonly number[]
  /** A process has vacated more than a third of its places, and no other nodes have taken them. */
  readonly isDepleted?: true
  /** The places that the selection changed. */
  readonly places?: readonly Place[]
  /** The first wave must wait for one of these nodes. By default, earlier rollouts lost them. */
  readonly awaited?: readonly string[]
  /** The awaited nodes are the only ones whose values the candidate changes. */
  readonly awaitsAffected?: true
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
