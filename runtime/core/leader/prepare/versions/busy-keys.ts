/*
 * A key that is written faster than it rolls out must still arrive, so replacements have a bound. For one caller:
 *
 *     write   effect
 *     n=1     starts
 *     n=2..4  each replaces the job before it
 *     n=5     queues behind the job of n=4, which keeps its value although the head has moved
 *     n=6     takes over the job of n=5, and starts when the job of n=4 has ended
 */
import { isBeforeRollout, type JobContext, type JobInput } from '../../../../../actors/job/context.ts'
import { lockOf } from '../../../../../actors/job/locks.ts'
import {
  groupAddress,
  jobAddress,
  lockAddress,
  policyRunAddress,
} from '../../../../../actors/domain/addresses.ts'
import { contextAt, contextOf, isInState, liveAt } from '../../../kernel/actor-record.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import { changedKeys } from '../../../manifest/edit-entries.ts'
import type { Entries } from '../../../manifest/manifest-document.ts'
import { NO_ENTRIES_DIGEST } from '../../../planner/observed.ts'
import { awaitsUser } from '../../awaits-user.ts'
import type { DeclareBody } from '../../commands/declare-body.ts'
import { waitRecordsOf } from '../../commands/waits.ts'
import { pinnedEntries, sameAt, valueIn } from '../../committed-values.ts'
import { changeOfJob, names, pathsOfJob, versionsAt } from '../../job-scope.ts'
import type { Preparation } from '../../preparation.ts'
import { freezeOf, isWaitPaused } from '../../state-queries.ts'

/** Maximum number of replacements in a row before further writes by the same callers queue. */
export const REPLACEMENTS_MAX = 3
/** Maximum number of callers that a streak records. The most recent are retained. */
const CALLERS_KEPT_MAX = 64

/** Returns whether an ordinary write by this principal queues behind a job instead of replacing it. */
export function mustFinishFirst(view: StateView, job: JobContext, principal: string): boolean {
  const { streak } = job
  if (streak === undefined || streak.count < REPLACEMENTS_MAX) return false
  // A job that has lost a value may need the write in order to pass the gate.
  return streak.callers.includes(principal) && job.narrowedBy === undefined && !waitsForUser(view, job)
}

/**
 * Returns whether an urgent job has started its only wave in every group. A write that replaced some of its keys now
 * would make the others wait for that write's waves and soak.
 */
export function isUrgentUnderWay(view: StateView, job: JobContext): boolean {
  const hasStarted = job.outcomes.length > 0 && !job.outcomes.some(isBeforeRollout)
  return job.immediate === 'urgent' && hasStarted && !waitsForUser(view, job)
}

/** Returns the `streak` of a job that replaces these jobs. A job that queued behind another has none to continue. */
export function streakField(replaced: readonly JobContext[], principal: string): Pick<JobInput, 'streak'> {
  const earlier = replaced.filter(({ behind }) => behind === undefined).map(({ streak }) => streak)
  if (earlier.length === 0) return {}
  const count = 1 + Math.max(...earlier.map(one => one?.count ?? 0))
  const callers = new Set([principal, ...earlier.flatMap(one => one?.callers ?? [])])
  return { streak: { count, callers: [...callers].slice(0, CALLERS_KEPT_MAX) } }
}

function waitsForUser(view: StateView, { id, groups }: JobContext): boolean {
  if (freezeOf(view) !== null) return true
  return groups.some(name => {
    if (waitRecordsOf(view, name).some(wait => contextOf(wait).job === id && isWaitPaused(wait))) return true
    const lock = contextAt(view, lockAddress(lockOf(name)))
    return lock !== undefined && (lock.holder === id || lock.queue.includes(id)) && isHalted(view, name)
  })
}

function isHalted(view: StateView, name: string): boolean {
  const group = liveAt(view, groupAddress(name))
  const candidate = group && contextOf(group).candidate
  if (!group || !candidate) return false
  const run = view.get(policyRunAddress(name, candidate.revision))
  return isInState(group, 'rolling', 'paused') || (run !== undefined && awaitsUser(run))
}

/** Returns the versions that hold each job's values, before a queued write overwrites those in the heads. */
export function jobsAhead(view: StateView, jobs: readonly JobContext[]): NonNullable<DeclareBody['ahead']> {
  return jobs.map(job => ({
    job: job.id,
    ownVersions:
      job.ownVersions ??
      pathsOfJob(job).flatMap(path => {
        const versions = versionsAt(view, path)
        const own = versions.find(one => one.job === job.id) ?? versions[0]
        if (own === undefined) return []
        return [{ path, version: own.version, digest: own.deleted ? NO_ENTRIES_DIGEST : own.digest }]
      }),
  }))
}

/** Returns a job's keys that have a queued write's value in `head`, and the entries with the job's own values. */
export function overwrittenValues(
  preparation: Preparation,
  job: JobContext,
  path: string,
  head: Entries,
): { readonly keys: readonly string[]; readonly entries: Entries } {
  const own = job.ownVersions?.find(one => one.path === path)
  if (own === undefined) return { keys: [], entries: head }
  const [entries, change] = [pinnedEntries(preparation, own), changeOfJob(preparation, job, path)]
  const isSame = sameAt(preparation.seals, path)
  const keys = [...changedKeys(entries, head)].filter(
    key => names(change, key) && !isSame(key, valueIn(entries, key), valueIn(head, key)),
  )
  return { keys, entries }
}

export function queueWarnings(
  view: StateView,
  { behind: [job] = [] }: Pick<JobInput, 'behind'>,
): readonly string[] {
  if (job === undefined) return []
  const why =
    contextAt(view, jobAddress(job))?.immediate === 'urgent'
      ? 'it is urgent and has other values'
      : `${REPLACEMENTS_MAX} writes in a row have already replaced that rollout`
  return [
    `this change queues behind job ${job}, which still delivers its own value, because ${why}. ` +
      'To stop it and start now, write the change with --supersede',
  ]
}
