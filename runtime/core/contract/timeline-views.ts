import type { NodeRolloutStatus } from './node-status.ts'

/** The rollout timeline of one revision, and the status of its nodes. Times come from journal records. */

/** A node's status from a point in time. Transitions between two of its reports are unknown. */
export interface NodeTimelineStep {
  readonly at: string
  readonly is: NodeRolloutStatus
  readonly reason?: string
}

export interface NodeTimeline {
  readonly node: string
  readonly steps: readonly NodeTimelineStep[]
}

export type NodeStatusCounts = Readonly<Partial<Record<NodeRolloutStatus, number>>>

export interface TimelineWave {
  /** `10%`, `3 nodes`, `zone=eu-1`, `all` or `the rest`. */
  readonly target: string
  /** Omitted while the wave is only planned. */
  readonly offeredAt?: string
  /** The number of nodes that no earlier wave reached. */
  readonly nodes: number
  /** Node counts by status over time. A long series is sampled, but always includes the last point. */
  readonly counts: readonly { readonly at: string; readonly nodes: NodeStatusCounts }[]
  /** Every node of a small wave. For a large wave, the first nodes that had a problem. */
  readonly ways: readonly NodeTimeline[]
  /** The number of nodes that had a problem at any time. */
  readonly troubled: number
}

interface Recorded {
  readonly at: string
  /** The record's sequence number, for `?at=`. */
  readonly seq: number
}

/** A policy state, which lasts until the next phase starts. */
export interface TimelinePhase extends Recorded {
  readonly state: string
  /** `person`: the rollout waits for a user. `bake`: it waits for the bake time. */
  readonly waitsFor?: 'person' | 'bake'
  /** The scheduled end of the bake. */
  readonly until?: string
}

export interface TimelineCheck extends Recorded {
  readonly verdict: string
  readonly findings: readonly string[]
}

export interface TimelineDecision extends Recorded {
  /** `start`, `offer`, `commit`, `roll-back`, or a user's action such as `promote`, `pause`, `abort` or `freeze`. */
  readonly action: string
  /** A principal or `policy/NAME`. Omitted if the journal names none. */
  readonly by?: string
  /** The reason, the user's message, or the target of a wave. */
  readonly detail?: string
}

export interface RolloutTimelineView {
  readonly group: string
  readonly revision: number
  /** Why the timeline is missing or incomplete. */
  readonly unknown?: string
  /** The journal has not been read to the end yet. Another request returns more. */
  readonly isPartial?: true
  /** The time up to which the timeline is known. */
  readonly upTo?: string
  /** When the policy finished or the revision was rolled back. */
  readonly endedAt?: string
  /** The revision was rolled back, so its nodes moved on to the next revision. */
  readonly isUndone?: true
  readonly waves: readonly TimelineWave[]
  readonly phases: readonly TimelinePhase[]
  readonly checks: readonly TimelineCheck[]
  readonly decisions: readonly TimelineDecision[]
  /** The number of omitted older phases, checks and decisions. */
  readonly leftOut?: number
  /** The timeline of the requested node, if the rollout reached it. */
  readonly way?: NodeTimeline
}

export interface TimelineQuery {
  readonly node?: string | undefined
  readonly atSeq?: number | undefined
}

export interface NodeMapQuery {
  /** If omitted, shows all nodes, each with its worst status across groups. */
  readonly group?: string | undefined
  /** A label, `group`, `version` (of the agent), `revision` (served in one group) or `nothing`. */
  readonly by?: string | undefined
}

export interface NodeMapPart {
  readonly title: string
  /** Most urgent first. */
  readonly standings: readonly { readonly is: NodeRolloutStatus; readonly nodes: readonly string[] }[]
}

export interface NodeMapView {
  readonly by: string
  /** The valid values of `by`. */
  readonly choices: readonly string[]
  /** For one group, the revision that the statuses refer to. */
  readonly revision?: number
  /** All nodes, each counted once. */
  readonly counts: NodeStatusCounts
  readonly parts: readonly NodeMapPart[]
  /** The number of least urgent node names that were omitted for space. */
  readonly leftOut?: number
}
