/*
 * Keeps a group's record of request flags. These functions are part of the fold.
 *
 * - An agent *flags* a process whose requests are clearly worse than before a change.
 * - The *onset* of a flag is the revision of that change. A node counts once, under the onset of its oldest flag.
 * - The *baseline* of a flag is the count of the process's requests before the onset.
 *
 * A function that returns fields of the context returns `{}` to leave them as they are.
 */

import type { CountedNode } from '../domain/counts.ts'
import { FOLD_VERSION, SINCE } from '../domain/fold-version.ts'
import { failureRateOf, type FlagBaseline, REQUEST_PROCESSES_MAX } from '../domain/request-counts.ts'
import type { Revision } from '../domain/revision.ts'
import { failingNodes, type Onsets, type Outcome, withOutcome } from '../domain/service-tally.ts'
import type { On } from '../domain/statechart.ts'
import { openRoutes } from './broken-routes.ts'
import type { GroupContext, GroupEvent } from './context.ts'

/** Maximum number of flagged urgent revisions that a group remembers beyond its history. */
const URGENT_ONSETS_MAX = 16

type NodeChanged = On<GroupEvent, 'SUB_CHANGED'>
type StoredBaseline = NonNullable<GroupContext['baselines']>[number]

// Onsets

/** Returns the onsets that at least one node has now, oldest first. */
export function flaggedOnsets({ requests }: Pick<GroupContext, 'requests'>): readonly Revision[] {
  return Object.keys(requests?.flagged ?? {}).map(Number)
}

function isFlaggedOnset(context: GroupContext, onset: Revision): boolean {
  return flaggedOnsets(context).includes(onset)
}

/** Whether the onset was an urgent change, according to the group's history or to `keepUrgentOnsets`. */
export function isUrgentOnset({ revisions, urgentOnsets = [] }: GroupContext, onset: Revision): boolean {
  const isInHistory = revisions.some(({ revision, isUrgent }) => revision === onset && isUrgent)
  return isInHistory || urgentOnsets.includes(onset)
}

/** Records a node's onset if it is urgent, because a maintenance page can outlast the group's history of revisions. */
export function keepUrgentOnsets(
  context: GroupContext,
  { after, at }: NodeChanged,
): Pick<GroupContext, 'urgentOnsets'> {
  if (at.fold < SINCE.urgentFlagsLast) return {}
  const onset = after?.requests
  const isFlagged = typeof onset === 'number'
  if (!isFlagged || !isUrgentOnset(context, onset)) return {}
  const { urgentOnsets = [] } = context
  if (urgentOnsets.includes(onset)) return {}
  return { urgentOnsets: [onset, ...urgentOnsets].slice(0, URGENT_ONSETS_MAX) }
}

// Soaks

/**
 * Whether enough nodes are flagged to stall a soak: a third of the nodes with requests. One bad host must not stall a
 * large group.
 *
 * @param from a node with an earlier onset has an old flag. Such nodes are left out, if they are at most a third.
 * @example Of 9 nodes, 3 have an old flag. Two new flags then suffice, because they are a third of the other 6.
 */
export function failsRequests(flags: Onsets, from: Revision = 0): boolean {
  const newlyFlagged = failingNodes(flags, from)
  const flaggedEarlier = failingNodes(flags) - newlyFlagged
  if (3 * flaggedEarlier > flags.nodes) return true
  const judgedNodes = flags.nodes - flaggedEarlier
  return newlyFlagged > 0 && 3 * newlyFlagged >= judgedNodes
}

/**
 * Returns the flags that can stall a soak. They differ from `context.requests` in two ways:
 *
 * - Urgent onsets are left out, because the failures after an urgent change may be intended.
 * - The nodes in `failedBefore` count under the revision before their onset, so `failsRequests` takes them as old.
 *
 * @example Onset 7 has three nodes, and one of them failed before. The result has `{ 6: 1, 7: 2 }`.
 */
export function stallingFlags(context: GroupContext, fold: number = FOLD_VERSION): Onsets {
  const { nodes = 0, flagged = {} } = context.requests ?? {}
  if (fold < SINCE.soaksJudgeServices) return { nodes, flagged }
  const stalling: Record<Revision, number> = {}
  const add = (onset: Revision, count: number): void => {
    stalling[onset] = (stalling[onset] ?? 0) + count
  }
  for (const onset of flaggedOnsets(context)) {
    if (isUrgentOnset(context, onset)) continue
    const failedBefore = context.failedBefore?.flagged[onset] ?? 0
    if (failedBefore > 0) add(onset - 1, failedBefore)
    // An onset keeps its key even with a count of 0, because `run-time.ts` reads the keys.
    add(onset, (flagged[onset] ?? 0) - failedBefore)
  }
  return { nodes, flagged: stalling }
}

/** An agent also flags a rise from 98 % to 100 %. For a soak, that node was failing before the change. */
export function recountFailedBefore(
  context: GroupContext,
  before: CountedNode | null,
  after: CountedNode | null,
): Pick<GroupContext, 'failedBefore'> {
  const was = outcomeIfFailedBefore(context, before)
  const is = outcomeIfFailedBefore(context, after)
  return was === is ? {} : { failedBefore: withOutcome(context.failedBefore, was, is) }
}

/** Returns what a node adds to `failedBefore`, or undefined if it does not count there. */
function outcomeIfFailedBefore({ services }: GroupContext, node: CountedNode | null): Outcome | undefined {
  if (!isOnline(node) || node.baselines === undefined) return undefined
  // The count covers the same nodes as the tally of services.
  if (services === undefined || (node.active ?? 0) < services.from) return undefined
  const failedMostRequests = node.baselines.every(({ count }) => failureRateOf(count) > 0.5)
  return failedMostRequests ? node.requests : undefined
}

function isOnline(node: CountedNode | null): node is CountedNode {
  return node !== null && !node.offline
}

// Baselines

/**
 * Stores one baseline for each flagged process, because a deploy may replace every node that has one. The process that
 * was reported last comes first, so the limit evicts the one that was not reported for the longest time.
 */
export function keepBaselines(
  context: GroupContext,
  { before, after, at }: NodeChanged,
): Pick<GroupContext, 'baselines'> {
  const reports = [before, after].filter(isOnline).flatMap(node => node.baselines ?? [])
  if (reports.length === 0) return {}
  let baselines: readonly StoredBaseline[] = context.baselines ?? []
  for (const reported of reports) {
    const stored = baselines.find(({ process }) => process === reported.process)
    const others = baselines.filter(one => one !== stored)
    const kept = stored === undefined ? reported : baselineToKeep(context, stored, reported, at.fold)
    baselines = [{ ...kept, seenOn: context.lastRevision }, ...others]
  }
  return { baselines: baselines.slice(0, REQUEST_PROCESSES_MAX) }
}

/** Chooses between two baselines of one process. The first rule that applies decides. */
function baselineToKeep(
  context: GroupContext,
  stored: FlagBaseline,
  reported: FlagBaseline,
  fold: number,
): FlagBaseline {
  if (reported.onset === stored.onset) return stored
  // The failures after an urgent change may be intended, so the baseline of a later flag replaces its own.
  const followsUrgent = reported.onset > stored.onset && isUrgentOnset(context, stored.onset)
  if (followsUrgent && fold >= SINCE.urgentFlagsLast) return reported
  // A baseline stays while its onset is flagged, because each new one is sent to every node.
  return isFlaggedOnset(context, stored.onset) ? stored : reported
}

/** Returns the baselines of the flags that exist now or were reported since a change, ordered by process. */
export function baselinesSince(context: GroupContext, change: Revision): readonly FlagBaseline[] {
  return (context.baselines ?? [])
    .filter(({ onset, seenOn }) => seenOn >= change || isFlaggedOnset(context, onset))
    .map(({ process, onset, count }) => ({ process, onset, count }))
    .sort((a, b) => (a.process < b.process ? -1 : 1))
}

// Intended failures

/** Whether a flag or a broken route began with the committed revision or an earlier one. */
export function hasCommittedFlag(context: GroupContext): boolean {
  const committed = context.committed?.revision ?? 0
  const routeOnsets = openRoutes(context).map(({ revision }) => revision)
  return [...flaggedOnsets(context), ...routeOnsets].some(onset => onset <= committed)
}

/** A retry with `--ignore-requests` accepts the failures of the committed changes, if they have any. */
export function acceptedFailures(
  context: GroupContext,
  { acceptsFailures }: On<GroupEvent, 'RETRY'>,
): Pick<GroupContext, 'failuresAcceptedUpTo'> {
  if (!acceptsFailures || context.committed === null || !hasCommittedFlag(context)) return {}
  return { failuresAcceptedUpTo: context.committed.revision }
}
