/*
 * A job's rollout also carries the jobs that queue behind it. If a process rejects that batch, each job runs alone:
 *
 *     revision  job  values                    result
 *     3         a    pool=2 mode=typo ttl=2    rejected, so the batch is split
 *     5         a    pool=2                    committed
 *     6         b    pool=2 mode=typo          rejected
 *     8         c    pool=2 ttl=2              committed, even if the document of c repeats mode=typo
 *
 * After an abort, a timeout or a lost node, the carried jobs share the outcome of the batch instead.
 */
import type { Pin } from '../../../../../actors/domain/revision.ts'
import type { GroupRevision } from '../../../../../actors/group/context.ts'
import type { JobContext, JobOutcome, JobPlan } from '../../../../../actors/job/context.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import { changedKeys } from '../../../manifest/edit-entries.ts'
import type { Entries } from '../../../manifest/manifest-document.ts'
import { pinnedEntries } from '../../committed-values.ts'
import {
  batchWith,
  type Change,
  changeOfJob,
  entriesOfVersion,
  includesUnnamed,
  layersOfJob,
  names,
  pathsOfJob,
  versionsAt,
} from '../../job-scope.ts'
import type { Preparation } from '../../preparation.ts'
import { groupNamed } from '../../state-queries.ts'

type SharedOutcome = JobOutcome & { readonly job: string }
type Accepted = Pick<JobContext, 'id' | 'createdSeq'>

/** Returns whether another job's rollout in a group may deliver a job, once it waits for nothing else. */
export function mayBeCarried(view: StateView, job: JobContext, group: string): boolean {
  // These values must still wait at the gate, or for the job ahead.
  if ((job.plan?.gated ?? job.behind ?? job.next) !== undefined) return false
  return !layersOfJob(job).includes(group) && !mustRunAlone(view, job, group)
}

/**
 * Implements `Delivery.carries` for a new job. Its first plan includes the open jobs of its own paths that will arrive
 * before it. A job that waits for upstream groups may arrive later, or never.
 */
export function carriesJobsAhead(view: StateView, paths: ReadonlyMap<string, Change>) {
  return (job: JobContext, group: string): boolean => {
    const { sets = [], committed, after } = groupNamed(view, group) ?? {}
    if ((after ?? job.plan?.order) !== undefined || !mayBeCarried(view, job, group)) return false
    return pathsOfJob(job).every(path =>
      committed?.pins[path] === undefined ? !sets.includes(path) : paths.has(path),
    )
  }
}

export function mustRunAlone(view: StateView, job: JobContext, group: string): boolean {
  // An immediate job would interrupt its carrier. A retry has values that have failed before.
  if (job.immediate !== undefined || job.kind === 'retry') return true
  // The requests of other jobs must still be judged, and those of this job must not.
  if (job.ignoresRequests) return true
  // `rollback-all` rolls back the job's own revisions, so those must have all of its values and no others.
  if (job.onFailure === 'rollback-all' && job.groups.length > 1) return true
  return revisionsSinceFailedBatch(view, job, group).some(
    one => isFailedBatch(one) && (one.job === job.id || (one.carries?.includes(job.id) ?? true)),
  )
}

function isFailedBatch({ batch }: GroupRevision): boolean {
  return batch === 'split' || batch === 'stopped'
}

/** Returns a job's outcomes in the groups in which a batch has committed all its values. */
export function carriedOutcomes(preparation: Preparation, job: JobContext): readonly JobOutcome[] {
  return job.groups.flatMap((group): JobOutcome[] => {
    const { revision = 0, outcome } = batchWith(preparation.view, job.id, group) ?? {}
    if (outcome !== 'committed') return []
    if (missingValues(preparation, job, group).length === 0)
      return [{ group, revision, outcome, reason: null }]
    // A user can roll the batch back before the job gets its locks. The job must not deliver its values again.
    const rollback = groupNamed(preparation.view, group)?.revisions.find(
      one => one.kind === 'rollback' && one.revision > revision && (one.restores ?? Infinity) < revision,
    )
    return rollback
      ? [{ group, revision: rollback.revision, outcome: 'rolled-back', reason: 'rolled-back' }]
      : []
  })
}

/** Returns the first batch that started and failed while a job was open, and all later revisions. */
function revisionsSinceFailedBatch(view: StateView, job: Accepted, group: string): readonly GroupRevision[] {
  const revisions = groupNamed(view, group)?.revisions ?? []
  const index = revisions.findLastIndex(one => isFailedBatch(one) && (one.decidedSeq ?? 0) >= job.createdSeq)
  return revisions.slice(0, index + 1)
}

/** Returns the revisions whose values a job must not repeat: a stopped batch, or the failed retries of a split one. */
export function failedNeighbors(view: StateView, job: Accepted, group: string): readonly GroupRevision[] {
  return revisionsSinceFailedBatch(view, job, group).filter(
    ({ outcome, batch, isWithdrawn }) =>
      (outcome === 'rolled-back' || outcome === 'aborted') && batch !== 'split' && isWithdrawn !== true,
  )
}

/** Whether a pin has the head's value of a key. */
export function hasValue(
  preparation: Preparation,
  pin: Pin | undefined,
  head: Entries,
  key: string,
): boolean {
  return pin !== undefined && !changedKeys(pinnedEntries(preparation, pin), head).has(key)
}

/** Returns the job's values that a group lacks. Those that its documents only repeat count if it names no key. */
export function missingValues(preparation: Preparation, job: JobContext, group: string) {
  const { view } = preparation
  const pins = groupNamed(view, group)?.committed?.pins ?? {}
  const parts = pathsOfJob(job).flatMap(path =>
    pins[path] ? [{ path, pin: pins[path], change: changeOfJob(preparation, job, path) }] : [],
  )
  const isRepeat = parts.every(({ change }) => change.keys?.size === 0)
  return parts.flatMap(({ path, pin, change }) => {
    const head = entriesOfVersion(preparation, versionsAt(view, path)[0])
    return [...changedKeys(pinnedEntries(preparation, pin), head)]
      .filter(key => (isRepeat ? includesUnnamed(change, head, key) : names(change, key)))
      .map(key => ({ path, head, key }))
  })
}

/** Returns a job's outcome in a group in which all its values have already failed with its neighbors. */
export function sharedFailure(
  preparation: Preparation,
  job: JobContext,
  group: string,
): SharedOutcome | undefined {
  const failed = failedNeighbors(preparation.view, job, group)
  if (failed.length === 0 || job.immediate !== undefined || layersOfJob(job).includes(group)) return undefined
  const attempts = missingValues(preparation, job, group).map(({ path, head, key }) =>
    failed.find(({ pins }) => hasValue(preparation, pins[path], head, key)),
  )
  const [first] = attempts
  if (first === undefined || attempts.includes(undefined)) return undefined
  return sharedWith(preparation.view, group, first)
}

/** Returns the outcomes that a job takes from other jobs, which tried its content after it was accepted. */
export function sharedOutcomes(
  preparation: Preparation,
  plan: JobPlan,
  job: JobContext,
): readonly SharedOutcome[] {
  if (job.immediate !== undefined) return []
  const digests = new Map(plan.groups.map(({ group, digest }) => [group, digest]))
  return job.groups.flatMap(
    group =>
      sharedFailure(preparation, job, group) ??
      sharedAttempt(preparation.view, job, group, digests.get(group)) ??
      [],
  )
}

function sharedAttempt(
  view: StateView,
  job: Accepted,
  group: string,
  digest: string | undefined,
): SharedOutcome | undefined {
  const { attempt, committed } = groupNamed(view, group) ?? {}
  if (!attempt || attempt.job === job.id || attempt.digest !== digest) return undefined
  if (attempt.seq < job.createdSeq || attempt.outcome === 'pending') return undefined
  if (attempt.outcome !== 'committed') return sharedWith(view, group, attempt)
  // This job has nothing to change or roll back, unless a user or a failed sibling has rolled the commit back.
  const outcome = committed?.digest === digest ? 'unchanged' : 'rolled-back'
  return sharedWith(view, group, { job: attempt.job, outcome })
}

function sharedWith(
  view: StateView,
  group: string,
  { job, outcome }: Pick<SharedOutcome, 'job' | 'outcome'>,
): SharedOutcome {
  const revision = groupNamed(view, group)?.lastRevision ?? null
  return { group, revision, outcome, reason: `shared with ${job}`, job }
}
