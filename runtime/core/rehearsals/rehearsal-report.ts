import type { RehearsalEnd, RehearsalOutcome, Rejection } from './rehearsal-outcome.ts'
import type { RehearsalSpec } from './rehearsal-spec.ts'

/** Rises when a field changes its meaning or goes; new fields may come without it. */
export const REHEARSAL_REPORT_SCHEMA = 1

/** What a rehearsal is told apart by: the same identity gives the same report. */
export interface RehearsalIdentity {
  readonly version: string
  /** The first and the last seed. */
  readonly seeds: readonly [number, number]
  readonly nodes: number
  readonly groups: number
  readonly faults: string
  /** As the command line takes them; left out when there are none. */
  readonly strikes?: readonly string[]
  readonly rejectShare: number
  readonly slowP99Ms: number
  /** Digest of topology and change. */
  readonly digest: string
}

export interface Quantiles {
  readonly min: number
  readonly p10: number
  readonly p50: number
  readonly p90: number
  readonly p99: number
  readonly max: number
}

export interface ReasonCount {
  readonly end: RehearsalEnd
  readonly reason: string
  readonly runs: number
  /** Milliseconds from the change until these runs ended so. */
  readonly endMs: Quantiles
  /** The commonest causes, as `n7 is offline`. */
  readonly because: readonly { readonly what: string; readonly runs: number }[]
  /** One seed that ended so. */
  readonly seed: number
}

/** How many of a group's nodes rejected the change: shares of the nodes, 0 to 1. */
export interface RejectedReport {
  /** Of the worst run, and on average over all, whether they committed or not. */
  readonly max: number
  readonly mean: number
  /** Of the worst run among those that committed: a quorum hides these. */
  readonly maxCommitted: number
  /** The run of `max`; null when no node rejected in any. */
  readonly worst: (Rejection & { readonly seed: number; readonly end: RehearsalEnd }) | null
}

/** One limit beside what the rehearsal came to. */
export interface LimitCheck {
  readonly limit: string
  readonly allowed: number
  /** Null: longer than any time, for so many runs never committed. */
  readonly found: number | null
  readonly exceeded: boolean
}

/** What many seeds came to, for people and for gates. */
export interface RehearsalReport {
  readonly schema: number
  readonly identity: RehearsalIdentity
  readonly scene: RehearsedScene
  /** What of the cluster is not as the rehearsal takes it to be, and what it cannot show there. */
  readonly notes: readonly string[]
  /** Seeds that were asked for. */
  readonly wanted: number
  /** Seeds that were played; fewer than were asked for when it was cancelled. */
  readonly runs: number
  readonly ends: Readonly<Record<RehearsalEnd, number>>
  /** `ends` as shares of the runs, 0 to 1. */
  readonly shares: Readonly<Record<RehearsalEnd, number>>
  /** Milliseconds to the commit of the runs that committed; null when none did. */
  readonly commitMs: Quantiles | null
  /** Share of a group's nodes that ran what was rolled back: of the worst run, and on average over all. */
  readonly blastRadius: { readonly max: number; readonly mean: number }
  readonly rejected: RejectedReport
  /** Why runs did not commit, the most frequent first. */
  readonly reasons: readonly ReasonCount[]
  /** The run that went worst, with its story. */
  readonly worst: RehearsalOutcome | null
  readonly limits: readonly LimitCheck[]
  readonly exceeded: boolean
}

/** Names of one list that a report holds; the rest is counted. */
export const SCENE_NAMES_MAX = 20

export interface BoundedNames {
  readonly names: readonly string[]
  readonly count: number
}

/** What a rehearsal is about: what the change moves, and which nodes are away. */
export interface RehearsedScene {
  /** Groups whose content or rules change. */
  readonly groups: BoundedNames
  readonly paths: BoundedNames
  /** Nodes that the journal calls suspect, offline or left: they are there in no run. */
  readonly away: BoundedNames
}

export function sceneOf({ topology, change }: Pick<RehearsalSpec, 'topology' | 'change'>): RehearsedScene {
  const paths = new Set(change.paths)
  const redeclared = new Set(change.groups.map(({ name }) => name))
  const moved = topology.groups.filter(
    ({ name, sets }) => redeclared.has(name) || sets.some(path => paths.has(path)),
  )
  const away = topology.nodes.filter(({ liveness }) => liveness !== 'alive')
  return {
    groups: bounded(moved.map(({ name }) => name)),
    paths: bounded(change.paths),
    away: bounded(away.map(({ name }) => name)),
  }
}

function bounded(names: readonly string[]): BoundedNames {
  return { names: names.slice(0, SCENE_NAMES_MAX), count: names.length }
}
