import { AFTER_COMMIT_REVISIONS_MAX, type AfterCommit } from '../../../../actors/domain/desired-state.ts'
import type { PolicyOptions } from '../../../../actors/domain/policy-options.ts'
import type { Revision } from '../../../../actors/domain/revision.ts'
import type { GroupContext, GroupRevision } from '../../../../actors/group/context.ts'
import { baselinesSince, flaggedOnsets, isUrgentOnset } from '../../../../actors/group/request-flags.ts'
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
  const isIntended = ({ ignoresRequests, revision }: GroupRevision): boolean =>
    ignoresRequests === true || revision <= failuresAcceptedUpTo || isSuperseded(group, revision)
  const isCleared = (onset: Revision): boolean =>
    onset <= failuresAcceptedUpTo ||
    revisions.some(
      one => one.revision === onset && one.outcome !== 'committed' && one.outcome !== 'pending',
    ) ||
    isReverted(view, group, lastChange(view, group, onset) ?? {})
  const open = baselinesSince(group, change.revision).filter(({ onset }) => !isCleared(onset))
  const baselines = open.filter(({ onset }) => !isSuperseded(group, onset))
  const supersededBaselines = open.filter(({ onset }) => isSuperseded(group, onset))
  const superseded = [...new Set([change.revision, ...flaggedOnsets(group)])]
    .filter(onset => isSuperseded(group, onset) && !isCleared(onset))
    .slice(0, AFTER_COMMIT_REVISIONS_MAX)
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
    cleared: flaggedOnsets(group)
      .filter(onset => isCleared(onset) || superseded.includes(onset))
      .slice(0, AFTER_COMMIT_REVISIONS_MAX),
    ...(superseded.length > 0 && { superseded }),
    ...(baselines.length > 0 && { baselines }),
    ...(supersededBaselines.length > 0 && { supersededBaselines }),
    ...(isSoaking && { soaking: true }),
    ...(chain.some(({ onRefusals }) => onRefusals === 'rollback') && { refusals: true }),
  }
}

/**
 * A process reports one flag, and that of an urgent change only warns. It would hide the failures of a later change
 * from soaks and alerts. The next ordinary change is therefore compared with the urgent one's failures.
 */
function isSuperseded(group: GroupContext, onset: Revision): boolean {
  return (
    isUrgentOnset(group, onset) &&
    group.revisions.some(
      ({ revision, kind, isUrgent }) =>
        revision > onset && !isUrgent && (kind === 'apply' || kind === 'retry'),
    )
  )
}
