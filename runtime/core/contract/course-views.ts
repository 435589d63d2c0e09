import type { Standing } from './standing.ts'

/** How the rollout of one revision went, and where the nodes stand. Times are those of the journal's records. */

/** Where a node stood from a moment on. Steps that a node took between two of its reports are not known. */
export interface WayStep {
  readonly at: string
  readonly is: Standing
  readonly reason?: string
}

export interface NodeWay {
  readonly node: string
  readonly steps: readonly WayStep[]
}

export type StandingCounts = Readonly<Partial<Record<Standing, number>>>

export interface CourseWave {
  /** `10%`, `3 nodes`, `zone=eu-1`, `all` or `the rest`. */
  readonly target: string
  /** Left out while the policy only plans it. */
  readonly offeredAt?: string
  /** The nodes that no earlier wave had reached. */
  readonly nodes: number
  /** How many of them stood where, from each moment on; of many moments some, and always the last. */
  readonly counts: readonly { readonly at: string; readonly nodes: StandingCounts }[]
  /** Every node of a small wave; of a large one the first that were in trouble. */
  readonly ways: readonly NodeWay[]
  /** How many of its nodes were in trouble at some time. */
  readonly troubled: number
}

interface Recorded {
  readonly at: string
  /** The record, for `?at=`. */
  readonly seq: number
}

/** A state that the policy stayed in, until the next one begins. */
export interface CoursePhase extends Recorded {
  readonly state: string
  /** `person`: nothing goes on until somebody acts. `bake`: the nodes live with it for a set time. */
  readonly waitsFor?: 'person' | 'bake'
  /** When the bake time was to end. */
  readonly until?: string
}

export interface CourseCheck extends Recorded {
  readonly verdict: string
  readonly findings: readonly string[]
}

export interface CourseDecision extends Recorded {
  /** `start`, `offer`, `commit`, `roll-back`, or what a person asked for: `promote`, `pause`, `abort`, `freeze` … */
  readonly action: string
  /** A principal, or `policy/NAME`; left out where the journal names nobody. */
  readonly by?: string
  /** The reason, the message of a person, or the target of a wave. */
  readonly detail?: string
}

export interface CourseView {
  readonly group: string
  readonly revision: number
  /** Why nothing, or nothing further, is known. */
  readonly unknown?: string
  /** The journal is not read to the end yet: asking again gives more. */
  readonly isPartial?: true
  /** The moment up to which this tells. */
  readonly upTo?: string
  /** When the policy had decided all, or the revision was taken back. */
  readonly endedAt?: string
  /** The nodes that had it then went on to the revision after it. */
  readonly isUndone?: true
  readonly waves: readonly CourseWave[]
  readonly phases: readonly CoursePhase[]
  readonly checks: readonly CourseCheck[]
  readonly decisions: readonly CourseDecision[]
  /** Older phases, checks and decisions that are left out. */
  readonly leftOut?: number
  /** The way of the node that was asked for, where the rollout reached it. */
  readonly way?: NodeWay
}

export interface CourseQuery {
  readonly node?: string | undefined
  readonly atSeq?: number | undefined
}

export interface NodeMapQuery {
  /** Left out: all nodes, each as it stands in the group where it stands worst. */
  readonly group?: string | undefined
  /** A label, or `group`, `version` (of the agent), `revision` (that it serves, in one group), `nothing`. */
  readonly by?: string | undefined
}

export interface NodeMapPart {
  readonly title: string
  /** The most urgent first. */
  readonly standings: readonly { readonly is: Standing; readonly nodes: readonly string[] }[]
}

export interface NodeMapView {
  readonly by: string
  /** What `by` can be here. */
  readonly choices: readonly string[]
  /** In one group: the revision that the standings are about. */
  readonly revision?: number
  /** All nodes, each counted once. */
  readonly counts: StandingCounts
  readonly parts: readonly NodeMapPart[]
  /** Names that no part has room for: the least urgent. */
  readonly leftOut?: number
}
