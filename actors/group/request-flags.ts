// Counts the nodes whose agents have flagged a process, because its requests are clearly worse than before a change.

import type { Revision } from '../domain/revision.ts'
import type { On } from '../domain/statechart.ts'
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

export function acceptedFailures(
  context: GroupContext,
  { acceptsFailures }: On<GroupEvent, 'RETRY'>,
): Pick<GroupContext, 'failuresAcceptedUpTo'> {
  return acceptsFailures && context.committed !== null && hasCommittedFlag(context)
    ? { failuresAcceptedUpTo: context.committed.revision }
    : {}
}

export function hasCommittedFlag(context: GroupContext): boolean {
  return flaggedOnsets(context).some(onset => onset <= (context.committed?.revision ?? 0))
}
