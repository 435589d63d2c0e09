import { AFTER_COMMIT_REVISIONS_MAX, type AfterCommit } from '../../../../actors/domain/desired-state.ts'
import type { PolicyOptions } from '../../../../actors/domain/policy-options.ts'
import type { Revision } from '../../../../actors/domain/revision.ts'
import type { GroupContext, GroupRevision } from '../../../../actors/group/context.ts'
import { baselinesSince, flaggedOnsets } from '../../../../actors/group/request-flags.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { isSoakingIn } from '../../../core/leader/stalled-waits.ts'
import { isReverted, lastChange } from '../../../core/leader/suspected-change.ts'

/** Returns what a group's agents need to judge requests after a commit. */
export function afterCommitOf(
  view: StateView,
  group: GroupContext,
  chain: readonly PolicyOptions[],
): AfterCommit | undefined {
  const { revisions, committed, candidate, previous, failuresAcceptedUpTo = 0 } = group
  if (committed === null) return undefined
  const last = lastChange(view, group)?.revision
  const change = revisions.find(({ revision }) => revision === last) ?? committed
  const isIntended = ({ isUrgent, ignoresRequests, revision }: GroupRevision): boolean =>
    isUrgent === true || ignoresRequests === true || revision <= failuresAcceptedUpTo
  const isCleared = (onset: Revision): boolean =>
    onset <= failuresAcceptedUpTo ||
    revisions.some(
      one => one.revision === onset && one.outcome !== 'committed' && one.outcome !== 'pending',
    ) ||
    isReverted(view, group, lastChange(view, group, onset) ?? {})
  const baselines = baselinesSince(group, change.revision).filter(({ onset }) => !isCleared(onset))
  const isSoaking = isSoakingIn(view, group)
  // A group's first values cannot be worse than before. They count as old, because a nearby job can still break them.
  const isFirst = previous === null
  return {
    revision: change.revision,
    committedAtMs: isFirst ? 0 : Math.floor(change.atMs),
    exempt: [
      ...((isFirst && isSoaking) || isIntended(change) ? [change.revision] : []),
      ...(candidate !== null && isIntended(candidate) ? [candidate.revision] : []),
    ],
    cleared: flaggedOnsets(group).filter(isCleared).slice(0, AFTER_COMMIT_REVISIONS_MAX),
    ...(baselines.length > 0 && { baselines }),
    ...(isSoaking && { soaking: true }),
    ...(chain.some(({ onRefusals }) => onRefusals === 'rollback') && { refusals: true }),
  }
}
