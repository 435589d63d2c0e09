import type { Digest } from './canonical/digest.ts'
import type { GroupReport, Progress, ProgressPhase } from './report.ts'
import type { Revision } from './revision.ts'

/**
 * How far the nodes of a group have come with one revision: counters only, so that a rollout to 10,000 nodes copies
 * twelve numbers and not a map. `…Offline` are the offline ones among them; nodes in no other counter are pending.
 */
export interface Counts {
  readonly nodes: number
  readonly offline: number
  readonly staging: number
  readonly stagingOffline: number
  readonly staged: number
  readonly stagedOffline: number
  readonly activated: number
  readonly activatedOffline: number
  readonly applied: number
  readonly appliedOffline: number
  readonly rejected: number
  readonly rejectedOffline: number
  /** Nodes that have it and are there, while a program of theirs is not: no program says that it applied it. */
  readonly missing?: number
  /** Nodes where a program is known that reads the group. */
  readonly known?: number
  /** Live nodes with a process that has not yet run the revision for a whole bake. */
  readonly baking?: number
  /** Live nodes with a connected process that has not acknowledged the revision. */
  readonly unacknowledged?: number
}

export const NO_COUNTS: Counts = {
  nodes: 0,
  offline: 0,
  staging: 0,
  stagingOffline: 0,
  staged: 0,
  stagedOffline: 0,
  activated: 0,
  activatedOffline: 0,
  applied: 0,
  appliedOffline: 0,
  rejected: 0,
  rejectedOffline: 0,
}

/** What of a subscription counts. */
export interface CountedNode {
  readonly offline: boolean
  readonly active: Revision | null
  /** Of what is active; null when the agent said none. */
  readonly digest: Digest | null
  readonly progress: Progress | null
  /** Whether the programs that read the group there run; left out until the agent has told. */
  readonly programs?: ProgramsThere | undefined
  /** What the processes there still owe for the revision of `progress`. Left out when they owe nothing. */
  readonly owes?: Owed | undefined
}

export type Owed = 'acknowledgement' | 'uptime'

export function owedBy({
  progress,
  processes,
  programs,
}: Pick<GroupReport, 'progress' | 'processes' | 'programs'>): Owed | undefined {
  if (progress === null || progress.phase === 'rejected' || progress.phase === 'staged') return undefined
  if (progress.phase === 'applied')
    return programs?.some(({ baking }) => baking === true) ? 'uptime' : undefined
  // Older agents only count their processes.
  const isBehind = programs?.some(
    ({ state, revision }) => state === 'running' && revision !== progress.revision,
  )
  return processes > 0 && isBehind !== false ? 'acknowledgement' : undefined
}

/** `missing`: one that was there, or is expected, is gone, or cannot hear of changes. `none`: no program is known. */
export type ProgramsThere = 'running' | 'missing' | 'none'

/**
 * @param countsListed a program that has just lost its connection is listed as running for a moment: its node must not
 *   drop out of the quorum meanwhile, as it did before fold version 7.
 */
export function programsThere(
  { processes, programs = [] }: Pick<GroupReport, 'processes' | 'programs'>,
  countsListed = true,
): ProgramsThere {
  if (programs.some(({ state }) => state === 'gone' || state === 'stale')) return 'missing'
  return processes > 0 || (countsListed && programs.some(({ state }) => state === 'running'))
    ? 'running'
    : 'none'
}

/** A revision by its number and what it holds: after a restore from a backup the number alone may mean another one. */
export interface Numbered {
  readonly revision: Revision
  readonly digest: Digest
}

/**
 * How far a subscription has come with a revision; before it heard of it, or with another one, it is pending. While one
 * of its programs is missing it has not applied it.
 */
export function phaseFor(standing: CountedNode, wanted: Numbered): ProgressPhase | 'pending' {
  const { active, digest, progress } = standing
  if (progress === null || progress.revision !== wanted.revision) return 'pending'
  const isNamesake = active === wanted.revision && digest !== null && digest !== wanted.digest
  if (isNamesake) return 'pending'
  return isMissing(standing) ? 'activated' : progress.phase
}

/** The agent has done its part, and a program has not: it is not there. */
function isMissing({ progress, programs }: CountedNode): boolean {
  return programs === 'missing' && progress?.phase === 'applied'
}

/** The counters after a subscription went from one standing to another; null: it was not, or no longer is, counted. */
export function recount(
  counts: Counts,
  wanted: Numbered,
  before: CountedNode | null,
  after: CountedNode | null,
): Counts {
  const next = { ...counts }
  if (before !== null) add(next, wanted, before, -1)
  if (after !== null) add(next, wanted, after, 1)
  return next
}

/** The same without nodes where no program reads the group. One that told nothing yet may have some. */
export function recountPrograms(
  counts: Counts,
  wanted: Numbered,
  before: CountedNode | null,
  after: CountedNode | null,
): Counts {
  const [was, is] = [before, after].map(one => (one?.programs === 'none' ? null : one))
  return recount(counts, wanted, was ?? null, is ?? null)
}

function add(
  counts: { -readonly [name in keyof Counts]: number },
  wanted: Numbered,
  of: CountedNode,
  by: 1 | -1,
): void {
  counts.nodes += by
  if (of.offline) counts.offline += by
  if (of.programs === 'running' || of.programs === 'missing') counts.known = (counts.known ?? 0) + by
  const phase = phaseFor(of, wanted)
  if (phase === 'pending') return
  counts[phase] += by
  if (of.offline) return void (counts[`${phase}Offline`] += by)
  if (isMissing(of)) counts.missing = (counts.missing ?? 0) + by
  if (of.owes === 'uptime') counts.baking = (counts.baking ?? 0) + by
  if (of.owes === 'acknowledgement') counts.unacknowledged = (counts.unacknowledged ?? 0) + by
}

/** Nodes that hold the revision or rejected it. */
export function held(counts: Counts): number {
  return counts.staged + counts.activated + counts.applied + counts.rejected
}

/** Offline nodes that were offered the revision: they stay in the denominator, as failed, until they return. */
export function offeredOffline(counts: Counts): number {
  const { stagingOffline, stagedOffline, activatedOffline, appliedOffline, rejectedOffline } = counts
  return stagingOffline + stagedOffline + activatedOffline + appliedOffline + rejectedOffline
}

/**
 * What a quorum is counted over: nodes that are not offline, and offline ones that hold the candidate or answered it.
 * A node that was offered the candidate does not leave by dying; only a journaled offline of the others shrinks it.
 */
export function denominatorOf(counts: Counts): number {
  return counts.nodes - counts.offline + offeredOffline(counts)
}

/** Nodes that applied it and are not offline: one that died after applying counts as failed until it returns. */
export function appliedOf(counts: Counts): number {
  return counts.applied - counts.appliedOffline
}

/** Nodes that said no, and those that were offered it and are gone, or whose program is. */
export function failedOf(counts: Counts): number {
  return counts.rejected - counts.rejectedOffline + offeredOffline(counts) + (counts.missing ?? 0)
}
