import { type GroupPhase, isInProgress } from '../../../core/contract/group-status.ts'
import type { JobProgress } from '../../../core/contract/overview-views.ts'
import type { StateReads } from '../../../core/contract/reads.ts'
import type { GroupView } from '../../../core/contract/views.ts'
import { ALL } from './group-cases.ts'

/**
 * Returns each job that is on its way to a group once, with its most relevant group. It omits a job that needs a
 * decision in all of its open groups, because `collectNeeds` reports it. A group has statuses for only its first few
 * waiting jobs, so `moving` can exceed the number of items.
 */
export function jobsInProgress(
  reads: StateReads,
  groups: readonly GroupView[],
): { readonly moving: number; readonly items: readonly JobProgress[] } {
  const byJob = Map.groupBy(groups.flatMap(progressIn), ({ id }) => id)
  const items = [...byJob.values()]
    .filter(all => all.some(({ status }) => isInProgress(status)))
    .flatMap(all => all.toSorted(byRelevance).slice(0, 1))
  const unlisted = reads
    .jobs(ALL, { isOpen: true, except: new Set(byJob.keys()) })
    .items.filter(
      job => job.supersededBy === undefined && job.groups.some(({ outcome }) => outcome === 'pending'),
    )
  return { moving: items.length + unlisted.length, items: interleaved(items) }
}

function progressIn(group: GroupView): readonly JobProgress[] {
  return (group.statuses ?? [])
    .filter(({ subject }) => subject === 'rollout' || subject === 'pending')
    .flatMap(status => (status.job === undefined ? [] : { id: status.job, group, status }))
}

/** A wait for an upstream group is last, because that group explains it. */
const PHASE_RANKS: Partial<Record<GroupPhase, number>> = {
  'rolling-back': 1,
  rolling: 2,
  soaking: 3,
  'awaiting-upstream': 5,
}
const OTHER_RANK = 4

function rankOf({ status }: JobProgress): number {
  return status.needsPerson === true ? 0 : (PHASE_RANKS[status.phase] ?? OTHER_RANK)
}

/** Job IDs increase with time. Among the groups of one job, the soak that ends next is first. */
function byRelevance(one: JobProgress, other: JobProgress): number {
  const dueMs = ({ status: { subject, until } }: JobProgress): number =>
    subject === 'pending' && until !== undefined ? Date.parse(until) : 0
  return rankOf(one) - rankOf(other) || one.id.localeCompare(other.id) || dueMs(one) - dueMs(other)
}

/** After the jobs that need a decision, the groups take turns, so that one busy group cannot hide the others. */
function interleaved(items: readonly JobProgress[]): readonly JobProgress[] {
  return [...Map.groupBy(items.toSorted(byRelevance), ({ group }) => group.name).values()]
    .flatMap(queue => queue.map((item, at) => ({ item, turn: item.status.needsPerson === true ? 0 : at })))
    .sort((one, other) => one.turn - other.turn || byRelevance(one.item, other.item))
    .map(({ item }) => item)
}
