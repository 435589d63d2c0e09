// Counts the nodes whose agents have flagged a process, because its requests are clearly worse than before a change.

import type { CountedNode } from '../domain/counts.ts'
import { FOLD_VERSION, SINCE } from '../domain/fold-version.ts'
import { failureRateOf, type FlagBaseline, REQUEST_PROCESSES_MAX } from '../domain/request-counts.ts'
import type { Revision } from '../domain/revision.ts'
import { failingNodes, type Onsets, withOutcome } from '../domain/service-tally.ts'
import type { On } from '../domain/statechart.ts'
import { openRoutes } from './broken-routes.ts'
import type { GroupContext, GroupEvent } from './context.ts'

/** Maximum number of flagged urgent revisions that a group remembers beyond its history. */
const URGENT_ONSETS_MAX = 16

type Counters = Pick<GroupContext, 'requests'>

export function flaggedOnsets({ requests }: Counters): readonly Revision[] {
  return Object.keys(requests?.flagged ?? {}).map(Number)
}

export function isUrgentOnset({ revisions, urgentOnsets = [] }: GroupContext, onset: Revision): boolean {
  return (
    urgentOnsets.includes(onset) || revisions.some(({ revision, isUrgent }) => revision === onset && isUrgent)
  )
}

/** A maintenance page can outlast the group's history of revisions. */
export function keepUrgentOnsets(
  context: GroupContext,
  { after, at }: On<GroupEvent, 'SUB_CHANGED'>,
): Pick<GroupContext, 'urgentOnsets'> {
  const { urgentOnsets = [] } = context
  const onset = after?.requests
  if (at.fold < SINCE.urgentFlagsLast || typeof onset !== 'number') return {}
  if (urgentOnsets.includes(onset) || !isUrgentOnset(context, onset)) return {}
  return { urgentOnsets: [onset, ...urgentOnsets].slice(0, URGENT_ONSETS_MAX) }
}

/** Returns the flags that can stall a soak. The failures after an urgent change may be intended. */
export function stallingFlags(context: GroupContext, fold: number = FOLD_VERSION): Onsets {
  const { nodes = 0, flagged = {} } = context.requests ?? {}
  if (fold < SINCE.soaksJudgeServices) return { nodes, flagged }
  const dated: Record<Revision, number> = {}
  for (const onset of flaggedOnsets(context).filter(one => !isUrgentOnset(context, one))) {
    const older = context.failedBefore?.flagged[onset] ?? 0
    if (older > 0) dated[onset - 1] = (dated[onset - 1] ?? 0) + older
    dated[onset] = (flagged[onset] ?? 0) - older
  }
  return { nodes, flagged: dated }
}

/** An agent also flags a rise from 98 % to 100 %. For a soak, that node was failing before the change. */
export function recountFailedBefore(
  { services, failedBefore }: GroupContext,
  before: CountedNode | null,
  after: CountedNode | null,
): Pick<GroupContext, 'failedBefore'> {
  const [was, is] = [before, after].map(node => {
    if (node?.offline !== false || (node.active ?? 0) < (services?.from ?? Infinity)) return undefined
    return node.baselines?.every(({ count }) => failureRateOf(count) > 0.5) ? node.requests : undefined
  })
  return was === is ? {} : { failedBefore: withOutcome(failedBefore, was, is) }
}

/**
 * Whether at least a third of the nodes with requests are flagged. One bad host must not stall a large group.
 * @param from nodes with an earlier onset are left out, if they are at most a third.
 */
export function failsRequests(flags: Onsets, from: Revision = 0): boolean {
  const flagged = failingNodes(flags, from)
  const old = failingNodes(flags) - flagged
  return 3 * old > flags.nodes || (flagged > 0 && 3 * flagged >= flags.nodes - old)
}

/** Keeps the baselines of a node's flags, because a deploy may replace every node that has one. */
export function keepBaselines(
  context: GroupContext,
  { before, after, at }: On<GroupEvent, 'SUB_CHANGED'>,
): Pick<GroupContext, 'baselines'> {
  const reported = [before, after].flatMap(node =>
    node === null || node.offline ? [] : (node.baselines ?? []),
  )
  if (reported.length === 0) return {}
  let baselines = context.baselines ?? []
  for (const one of reported) {
    const known = baselines.find(({ process }) => process === one.process)
    const isSuperseded =
      at.fold >= SINCE.urgentFlagsLast &&
      known &&
      known.onset < one.onset &&
      isUrgentOnset(context, known.onset)
    // A baseline stays while its onset is flagged, because each new one is sent to every node.
    const kept =
      known && !isSuperseded && [one.onset, ...flaggedOnsets(context)].includes(known.onset) ? known : one
    baselines = [{ ...kept, seenOn: context.lastRevision }, ...baselines.filter(other => other !== known)]
  }
  return { baselines: baselines.slice(0, REQUEST_PROCESSES_MAX) }
}

/** Returns the baselines of the flags that have existed since a change, in a stable order. */
export function baselinesSince(context: GroupContext, change: Revision): readonly FlagBaseline[] {
  return (context.baselines ?? [])
    .filter(({ onset, seenOn }) => seenOn >= change || flaggedOnsets(context).includes(onset))
    .map(({ process, onset, count }) => ({ process, onset, count }))
    .sort((a, b) => (a.process < b.process ? -1 : 1))
}

export function acceptedFailures(
  context: GroupContext,
  { acceptsFailures }: On<GroupEvent, 'RETRY'>,
): Pick<GroupContext, 'failuresAcceptedUpTo'> {
  return acceptsFailures && context.committed !== null && hasCommittedFlag(context)
    ? { failuresAcceptedUpTo: context.committed.revision }
    : {}
}

export function hasCommittedFlag(context: GroupContext): boolean {
  const onsets = [...flaggedOnsets(context), ...openRoutes(context).map(({ revision }) => revision)]
  return onsets.some(onset => onset <= (context.committed?.revision ?? 0))
}
