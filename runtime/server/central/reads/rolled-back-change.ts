// Finds the change that a group rolled back, with its outcome and reason.

import { jobAddress } from '../../../../actors/domain/addresses.ts'
import type { GroupContext, GroupRevision } from '../../../../actors/group/context.ts'
import { isFailure, outcomeIn } from '../../../../actors/job/context.ts'
import { causeField } from '../../../core/contract/cause.ts'
import type { RolledBackView } from '../../../core/contract/views.ts'
import { type ActorRecord, contextOf, isDone, isInState } from '../../../core/kernel/actor-record.ts'
import type { ActorIndex, StateView } from '../../../core/kernel/kernel-state.ts'
import { stateText } from './lookup.ts'
import { revisionCause } from './rollout-view.ts'

/**
 * Returns the group's newest change if it was rolled back or ended before its rollout. Returns undefined if it is
 * committed or in progress. An undo counts as a change, so it supersedes the change that it reverts.
 */
export function rolledBackChange(
  view: StateView,
  group: GroupContext,
  isHeld: boolean,
): RolledBackView | undefined {
  const [newest] = group.revisions
  // Most groups have no failed change.
  if (!isHeld && newest?.kind !== 'restore' && !isUndone(newest)) return undefined
  const job = newestJob(view, group.name)
  return job === undefined ? changeFromRevisions(group) : failureOfJob(view, group, job)
}

/** Returns how the job of a held change failed in the group, even if later jobs have committed. */
export function heldChange(view: StateView, group: GroupContext, id: string): RolledBackView | undefined {
  const job = view.get(jobAddress(id))
  const end = job && outcomeIn(contextOf(job).outcomes, group.name)
  return job && end && isFailure(end.outcome) ? failureOfJob(view, group, job) : undefined
}

function failureOfJob(
  view: StateView,
  group: GroupContext,
  job: ActorRecord<'job'>,
): RolledBackView | undefined {
  const { id, outcomes, reason: why } = contextOf(job)
  const end = outcomes.find(one => one.group === group.name)
  if (!isDone(job) || end?.outcome === 'committed') return undefined
  const revision = group.revisions.find(one => one.job === id && one.kind !== 'restore')?.revision
  const isCancelled = end === undefined && stateText(job) === 'cancelled'
  // A cancelled job's reason is what it waited for, not why it ended.
  const reason = isCancelled ? null : (end?.reason ?? why)
  return {
    job: id,
    outcome: isCancelled ? 'aborted' : (end?.outcome ?? 'failed'),
    ...(revision === undefined ? {} : { revision }),
    ...(reason === null ? {} : { reason }),
    ...causeField(revisionCause(view, group.name, revision, reason)),
  }
}

/** Every step of an open job updates the index, so a job with more groups has one key until it ends. */
const INDEXED_GROUPS_MAX = 20
const WIDE_AND_OPEN = ''

const BY_CHANGED_GROUP: ActorIndex<'job'> = {
  kind: 'job',
  keysOf(record) {
    const { groups, outcomes } = contextOf(record)
    if (!isDone(record)) return groups.length > INDEXED_GROUPS_MAX ? [WIDE_AND_OPEN] : groups
    const ends = new Map(outcomes.map(({ group, outcome }) => [group, outcome]))
    const fallback = isInState(record, 'succeeded') ? 'unchanged' : 'failed'
    return groups.filter(group => (ends.get(group) ?? fallback) !== 'unchanged')
  },
}

/** Returns the group's most recently accepted job, ignoring jobs that changed nothing in it. */
function newestJob(view: StateView, group: string): ActorRecord<'job'> | undefined {
  let newest: ActorRecord<'job'> | undefined
  for (const record of [group, WIDE_AND_OPEN].flatMap(key => view.listUnder(BY_CHANGED_GROUP, key))) {
    const { groups, outcomes, createdSeq } = contextOf(record)
    if (newest !== undefined && createdSeq <= contextOf(newest).createdSeq) continue
    if (isDone(record) || (groups.includes(group) && outcomeIn(outcomes, group)?.outcome !== 'unchanged'))
      newest = record
  }
  return newest
}

/** Derives the result from the revisions after the group's jobs are evicted. */
function changeFromRevisions({ revisions }: GroupContext): RolledBackView | undefined {
  const last = revisions.find(({ kind }) => kind !== 'restore')
  if (last === undefined || !isUndone(last)) return undefined
  return { job: last.job, outcome: last.outcome, revision: last.revision }
}

function isUndone(revision: GroupRevision | undefined): boolean {
  return revision?.outcome === 'rolled-back' || revision?.outcome === 'aborted'
}
