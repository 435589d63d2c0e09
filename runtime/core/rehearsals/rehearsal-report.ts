import type { RehearsalEnd, RehearsalOutcome, Rejection } from './rehearsal-outcome.ts'
import type { RehearsalSpec } from './rehearsal-spec.ts'

/** Increases when a field changes meaning or is removed, but not when one is added. */
export const REHEARSAL_REPORT_SCHEMA = 1

/** Identifies a rehearsal. The same identity produces the same report. */
export interface RehearsalIdentity {
  readonly version: string
  /** The first and the last seed. */
  readonly seeds: readonly [number, number]
  readonly nodes: number
  readonly groups: number
  readonly faults: string
  /** Injected faults in CLI syntax. Omitted if there are none. */
  readonly strikes?: readonly string[]
  readonly rejectShare: number
  readonly slowP99Ms: number
  /** Digest of the topology and the change. */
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
  /** Time from the change until these runs ended. */
  readonly endMs: Quantiles
  /** The most common causes, such as `n7 is offline`. */
  readonly because: readonly { readonly what: string; readonly runs: number }[]
  /** An example seed. */
  readonly seed: number
}

/** Shares of a group's nodes that rejected the change, from 0 to 1. */
export interface RejectedReport {
  /** Maximum and mean over all runs, committed or not. */
  readonly max: number
  readonly mean: number
  /** Maximum among committed runs, where a quorum hides rejections. */
  readonly maxCommitted: number
  /** The run with the maximum, or null if no node rejected in any run. */
  readonly worst: (Rejection & { readonly seed: number; readonly end: RehearsalEnd }) | null
}

/** A limit and the measured value. */
export interface LimitCheck {
  readonly limit: string
  readonly allowed: number
  /** Null means infinite, because too many runs never committed. */
  readonly found: number | null
  readonly exceeded: boolean
}

/** The aggregate result of all seeds, for users and automated checks. */
export interface RehearsalReport {
  readonly schema: number
  readonly identity: RehearsalIdentity
  readonly scene: RehearsedScope
  /** Where the cluster differs from the rehearsal's assumptions, and what the rehearsal therefore cannot show. */
  readonly notes: readonly string[]
  /** Number of requested seeds. */
  readonly wanted: number
  /** Number of completed seeds. Lower than `wanted` after a cancellation. */
  readonly runs: number
  readonly ends: Readonly<Record<RehearsalEnd, number>>
  /** `ends` as shares of all runs, from 0 to 1. */
  readonly shares: Readonly<Record<RehearsalEnd, number>>
  /** Time to commit among committed runs, or null if none committed. */
  readonly commitMs: Quantiles | null
  /** Share of a group's nodes that ran a rolled-back revision: maximum and mean over all runs. */
  readonly blastRadius: { readonly max: number; readonly mean: number }
  readonly rejected: RejectedReport
  /** Why runs did not commit, most frequent first. */
  readonly reasons: readonly ReasonCount[]
  /** The worst run, with its trace. */
  readonly worst: RehearsalOutcome | null
  readonly limits: readonly LimitCheck[]
  readonly exceeded: boolean
}

/** Maximum number of names per list in a report. The rest are only counted. */
export const SCOPE_NAMES_MAX = 20

export interface BoundedNames {
  readonly names: readonly string[]
  readonly count: number
}

/** The scope of a rehearsal: what the change affects, and which nodes are unavailable. */
export interface RehearsedScope {
  /** Groups whose content or rules change. */
  readonly groups: BoundedNames
  readonly paths: BoundedNames
  /** Nodes that are `suspect`, `offline` or `left` in the journal. They take part in no run. */
  readonly away: BoundedNames
}

export function rehearsedScopeOf({
  topology,
  change,
}: Pick<RehearsalSpec, 'topology' | 'change'>): RehearsedScope {
  const paths = new Set(change.paths)
  const redeclared = new Set(change.groups.map(({ name }) => name))
  const moved = topology.groups.filter(
    ({ name, sets }) => redeclared.has(name) || sets.some(path => paths.has(path)),
  )
  const unavailable = topology.nodes.filter(({ liveness }) => liveness !== 'alive')
  return {
    groups: bounded(moved.map(({ name }) => name)),
    paths: bounded(change.paths),
    away: bounded(unavailable.map(({ name }) => name)),
  }
}

function bounded(names: readonly string[]): BoundedNames {
  return { names: names.slice(0, SCOPE_NAMES_MAX), count: names.length }
}
