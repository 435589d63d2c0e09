// Counts the nodes whose agents have flagged a process, because its requests are clearly worse than before a change.

import { type FlagBaseline, REQUEST_PROCESSES_MAX } from '../domain/request-counts.ts'
import type { Revision } from '../domain/revision.ts'
import type { On } from '../domain/statechart.ts'
import { openRoutes } from './broken-routes.ts'
import type { GroupContext, GroupEvent } from './context.ts'

type Counters = Pick<GroupContext, 'requests'>

export function flaggedOnsets({ requests }: Counters): readonly Revision[] {
  return Object.keys(requests?.flagged ?? {}).map(Number)
}

/** Whether at least a third of the nodes with requests are flagged. One bad host must not stall a large group. */
export function failsRequests({ requests }: Counters): boolean {
  const flagged = Object.values(requests?.flagged ?? {}).reduce((sum, count) => sum + count, 0)
  return flagged > 0 && 3 * flagged >= (requests?.nodes ?? 0)
}

/** Keeps the baselines of a node's flags, because a deploy may replace every node that has one. */
export function keepBaselines(
  context: GroupContext,
  { before, after }: On<GroupEvent, 'SUB_CHANGED'>,
): Pick<GroupContext, 'baselines'> {
  const reported = [before, after].flatMap(node =>
    node === null || node.offline ? [] : (node.baselines ?? []),
  )
  if (reported.length === 0) return {}
  let baselines = context.baselines ?? []
  for (const one of reported) {
    const known = baselines.find(({ process }) => process === one.process)
    // A baseline stays while its onset is flagged, because each new one is sent to every node.
    const kept = known && [one.onset, ...flaggedOnsets(context)].includes(known.onset) ? known : one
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
