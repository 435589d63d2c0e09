import type { CborValue } from './canonical/cbor-value.ts'
import type { Digest } from './canonical/digest.ts'
import { SINCE } from './fold-version.ts'
import { isRetired, type NodeCondition } from './node-condition.ts'
import { works } from './process-health.ts'
import type { GroupReport, ProcessReport, Progress, ProgressPhase } from './report.ts'
import type { FlagBaseline } from './request-counts.ts'
import type { Revision } from './revision.ts'

/**
 * The progress of a group's nodes with one revision. It contains only counters, so that a rollout to 10,000 nodes
 * copies twelve numbers instead of a map. Each `…Offline` counter is a subset of its phase. Nodes in no phase counter
 * are pending.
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
  /** Live nodes that have the revision, but whose missing process prevents an acknowledgement. */
  readonly missing?: number
  /** Nodes with a known process that reads the group. */
  readonly known?: number
  /**
   * Live nodes with a process that has not yet run the revision for a whole bake. A policy with waves receives 0 once
   * enough nodes have finished one.
   */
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

/** The fields of a subscription that rollouts count. */
export interface CountedNode {
  readonly offline: boolean
  readonly active: Revision | null
  /** Digest of the active revision. Null if the agent reported none. */
  readonly digest: Digest | null
  readonly progress: Progress | null
  /** Whether the processes that read the group are running. Absent until the agent reports it. */
  readonly programs?: ProcessPresence | undefined
  /** What the node's processes must still deliver for the revision in `progress`. Absent if nothing is outstanding. */
  readonly owes?: Outstanding | undefined
  /** The revision that runs on the node, as `runningRevision` defines it. */
  readonly runs?: Revision | undefined
  /** The last revision for which the agent reported a whole bake. A later restart does not clear it. */
  readonly baked?: Revision | undefined
  /** The onset of the node's oldest flag, or `counted` if it serves requests and has no flag. */
  readonly requests?: Revision | 'counted' | undefined
  /** The baselines of the node's flags. Since fold version 29. */
  readonly baselines?: readonly FlagBaseline[] | undefined
  /** The onset of the node's newest fault, or `counted` if it has a service and no fault. Since fold version 28. */
  readonly service?: Revision | 'counted' | undefined
  /** Absent until the first report since fold version 26. */
  readonly condition?: NodeCondition | undefined
}

/**
 * Returns the active revision if it runs: a process has applied it, and every process works. Soaks and
 * promotions count this time. A bake needs it without interruption, which the agent measures.
 */
export function runningRevision(
  {
    active,
    progress,
    processes,
    programs,
  }: Pick<GroupReport, 'active' | 'progress' | 'processes' | 'programs'>,
  fold: number,
): Revision | undefined {
  if (active === null || (progress?.revision === active && progress.phase !== 'applied')) return undefined
  // A stored report may have only a process count.
  if (programs === undefined) return processes > 0 ? active : undefined
  const legacyWorks = (one: ProcessReport): boolean => one.state === 'running' && one.unhealthy !== true
  const isUp = programs.every(
    one => (fold < SINCE.soaksNeedHalf ? legacyWorks(one) : works(one)) || isRetired(one, active),
  )
  return isUp && processes > 0 && programs.some(({ revision }) => revision === active) ? active : undefined
}

export function requestStatusOf(processes: readonly ProcessReport[] = []): CountedNode['requests'] {
  const onsets = processes.flatMap(({ failingSince }) => failingSince ?? [])
  if (onsets.length > 0) return Math.min(...onsets)
  return processes.some(({ requests }) => requests === 'counted') ? 'counted' : undefined
}

export function baselinesOf(processes: readonly ProcessReport[] = []): CountedNode['baselines'] {
  const entries = processes.flatMap(({ process, failingSince: onset, baseline }) =>
    onset === undefined || baseline === undefined
      ? []
      : [[process, { process, onset, count: { ...baseline } }] as const],
  )
  return entries.length === 0 ? undefined : [...new Map(entries).values()]
}

export type Outstanding = 'acknowledgement' | 'uptime'

export function outstandingOf({
  progress,
  processes,
  programs,
}: Pick<GroupReport, 'progress' | 'processes' | 'programs'>): Outstanding | undefined {
  if (progress === null || progress.phase === 'rejected' || progress.phase === 'staged') return undefined
  if (progress.phase === 'applied')
    return programs?.some(({ baking }) => baking === true) ? 'uptime' : undefined
  // A stored report may have only a process count.
  const isBehind = programs?.some(
    ({ state, revision }) => state === 'running' && revision !== progress.revision,
  )
  return processes > 0 && isBehind !== false ? 'acknowledgement' : undefined
}

/**
 * `missing` means that a previous or expected process is gone or cannot receive changes. `none` means that no process
 * is known.
 */
export type ProcessPresence = 'running' | 'missing' | 'none'

/**
 * @param countsListed Whether a process listed as running counts without a connection. A process stays listed briefly
 * after it disconnects, and its node must stay in the quorum meanwhile. False before fold version 7.
 */
export function processPresence(
  { processes, programs = [] }: Pick<GroupReport, 'processes' | 'programs'>,
  countsListed = true,
): ProcessPresence {
  if (programs.some(({ state }) => state === 'gone' || state === 'stale')) return 'missing'
  return processes > 0 || (countsListed && programs.some(({ state }) => state === 'running'))
    ? 'running'
    : 'none'
}

/** A revision number with its digest. After a restore from backup, the same number may refer to different content. */
export interface RevisionRef {
  readonly revision: Revision
  readonly digest: Digest
  /** The digests that nodes report for a revision with overrides. */
  readonly bundles?: readonly Digest[]
}

/**
 * Returns a node's phase for a revision. The phase is `pending` if the node has not received the revision or reports
 * another one. A node with a missing process never counts as `applied`.
 */
export function phaseFor(node: CountedNode, wanted: RevisionRef): ProgressPhase | 'pending' {
  const { active, digest, progress } = node
  if (progress === null || progress.revision !== wanted.revision) return 'pending'
  const hasOtherContent =
    active === wanted.revision &&
    digest !== null &&
    !(wanted.bundles?.includes(digest) ?? digest === wanted.digest)
  if (hasOtherContent) return 'pending'
  return isMissing(node) ? 'activated' : progress.phase
}

/** The agent has applied the revision, but a process is missing. */
function isMissing({ progress, programs }: CountedNode): boolean {
  return programs === 'missing' && progress?.phase === 'applied'
}

/**
 * Returns the counts after a subscription's status changed. Null means that the node was not, or is no longer,
 * counted.
 */
export function recount(
  counts: Counts,
  wanted: RevisionRef,
  before: CountedNode | null,
  after: CountedNode | null,
): Counts {
  const next = { ...counts }
  if (before !== null) add(next, wanted, before, -1)
  if (after !== null) add(next, wanted, after, 1)
  return next
}

/**
 * Like `recount`, but excludes nodes on which no process reads the group. A node that has not reported yet is
 * included.
 */
export function recountProcesses(
  counts: Counts,
  wanted: RevisionRef,
  before: CountedNode | null,
  after: CountedNode | null,
): Counts {
  const [was, is] = [before, after].map(one => (one?.programs === 'none' ? null : one))
  return recount(counts, wanted, was ?? null, is ?? null)
}

function add(
  counts: { -readonly [name in keyof Counts]: number },
  wanted: RevisionRef,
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

/** Counts nodes that have the revision or rejected it. */
export function countHavingRevision(counts: Counts): number {
  return counts.staged + counts.activated + counts.applied + counts.rejected
}

/**
 * Counts offline nodes that were offered the revision. They stay in the denominator as failures until they reconnect.
 */
export function offeredOffline(counts: Counts): number {
  const { stagingOffline, stagedOffline, activatedOffline, appliedOffline, rejectedOffline } = counts
  return stagingOffline + stagedOffline + activatedOffline + appliedOffline + rejectedOffline
}

/**
 * Returns the quorum denominator: all nodes that are not offline, plus offline nodes that received or responded to the
 * candidate. A node that was offered the candidate stays counted when it crashes. Other nodes drop out only when the
 * journal records them as offline.
 */
export function denominatorOf(counts: Counts): number {
  return counts.nodes - counts.offline + offeredOffline(counts)
}

/**
 * Counts live nodes that applied the revision. A node that went offline afterwards counts as failed until it
 * reconnects.
 */
export function appliedOf(counts: Counts): number {
  return counts.applied - counts.appliedOffline
}

/** Counts nodes that rejected the revision, and nodes that were offered it but are offline or miss a process. */
export function failedOf(counts: Counts): number {
  return counts.rejected - counts.rejectedOffline + offeredOffline(counts) + (counts.missing ?? 0)
}

/** Returns how many nodes may fail before a rollback. The budget is a number, or a percentage of the offered nodes. */
export function budgetOf(offered: Counts, budget: CborValue): number {
  if (typeof budget !== 'string') return Number(budget)
  return Math.floor((offered.nodes * Number.parseInt(budget, 10)) / 100)
}
