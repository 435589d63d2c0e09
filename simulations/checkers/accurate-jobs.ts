import { isDeepStrictEqual } from 'node:util'
import type { JobOutcome } from '../../actors/job/context.ts'
import type { JobView } from '../../runtime/core/contract/views.ts'
import type { ViewSample } from '../workload/on-call.ts'
import { timeOf } from './change-history.ts'
import { declaredJobs } from './declared-jobs.ts'
import { asViolations, type Evidence, type Violation } from './evidence.ts'
import { isPausedAfter, RolloutHistory } from './rollout-history.ts'

/** Guarantee 21: a job's state, reason and outcomes agree with the events of its groups. */
export function accurateJobs(evidence: Evidence): Violation[] {
  const history = new RolloutHistory(evidence)
  if (history.events.length === 0 || evidence.isFork) return []
  const atomic = new Set(
    declaredJobs(evidence.records).flatMap(job => (job.onFailure === 'keep' ? [] : [job.id])),
  )
  const sampled = evidence.views.flatMap(sample =>
    sample.jobs.flatMap(job =>
      [
        ...wrongProgress(history, sample, job),
        ...wrongFreeze(history, sample, job),
        ...idleLock(sample, job, atomic),
      ].map(problem => `job ${job.id} ${problem} ${timeOf(sample.atMs)}`),
    ),
  )
  const ended = evidence.jobs
    .filter(({ finishedAt, kind }) => finishedAt !== undefined && (kind === 'apply' || kind === 'retry'))
    .flatMap(job =>
      (job.supersededBy === undefined ? wrongOutcomes : wrongFollower)(history, job).map(
        problem => `job ${job.id} ${problem}`,
      ),
    )
  return asViolations(21, [...sampled.slice(0, 1), ...ended])
}

function wrongProgress(history: RolloutHistory, { seq, groups }: ViewSample, job: JobView): string[] {
  const steps = job.groups
    .flatMap(({ group }) => history.stepAt(group, seq) ?? [])
    .filter(({ start }) => start.job === job.id)
  const unnamed = steps.find(
    step =>
      !job.groups.some(({ group, revision }) => group === step.group.name && revision === step.revision),
  )
  if (unnamed !== undefined) return [`did not show revision ${unnamed.revision} of ${unnamed.group.name}`]
  const paused = steps.find(step => isPausedAfter(step, seq))
  if (paused !== undefined) {
    const isShown = job.state === 'paused' && job.reason !== undefined
    return isShown ? [] : [`did not show the pause in ${paused.group.name} with a reason`]
  }
  const mayWait = groups.some(({ state, waiting }) => state === 'paused' || waiting !== undefined)
  if (steps.length === 0 || mayWait || history.isFrozenAt(seq)) return []
  const isRunning = job.state === 'running' && job.cause?.code !== 'paused-by-user'
  return isRunning ? [] : ['was shown as paused or queued while its rollout ran']
}

/** A queued job waits for another job or for the end of a freeze, and reports which. */
function wrongFreeze(
  history: RolloutHistory,
  { seq }: ViewSample,
  { state, reason, cause }: JobView,
): string[] {
  if (cause?.code === 'frozen' && !history.isFrozenAt(seq)) return ['waited for a freeze that had ended']
  return state === 'queued' && reason === undefined && history.isFrozenAt(seq)
    ? ['was queued without a reason']
    : []
}

/** A job that keeps partial results blocks no group in which it has ended. */
function idleLock({ jobs }: ViewSample, { blockedBy }: JobView, atomic: ReadonlySet<string>): string[] {
  const holder = jobs.find(({ id }) => id === blockedBy?.job)
  if (holder === undefined || atomic.has(holder.id)) return []
  const hasStartedAll = holder.groups.every(
    ({ outcome, revision }) => outcome !== 'pending' || revision !== null,
  )
  const hasEnded = holder.groups.some(
    ({ group, outcome }) => group === blockedBy?.group && outcome !== 'pending',
  )
  return hasStartedAll && hasEnded
    ? [`waited for job ${holder.id}, which had ended in ${blockedBy?.group}`]
    : []
}

/** A job succeeds only if each of its groups committed or was unchanged. A failure names its groups and causes. */
function wrongOutcomes(history: RolloutHistory, { id, state, groups }: JobView): string[] {
  if (state === 'cancelled') return []
  const { reason = '', outcomes } = endOf(history, id)
  return [
    ...groups.flatMap(({ group, revision, outcome }) => {
      const isCommit = history
        .ofType('group.committed')
        .some(one => one.group === group && one.revision === revision)
      const isWrong =
        outcome === 'committed'
          ? !isCommit
          : outcome === 'pending' || (state === 'succeeded' && outcome !== 'unchanged')
      return isWrong ? [`is ${state}, and wrongly reports ${group} as ${outcome}`] : []
    }),
    ...outcomes
      .filter(({ outcome }) => ['rolled-back', 'aborted', 'failed'].includes(outcome))
      .filter(one => !reason.includes(one.group) || !reason.includes(one.reason ?? ''))
      .map(({ group }) => `failed, and its reason does not explain ${group}`),
  ]
}

function endOf(
  history: RolloutHistory,
  id: string,
): { readonly reason?: string; readonly outcomes: readonly JobOutcome[] } {
  const { reason, groups = [] } = Object(history.eventsOf({ id }, 'job.ended')[0]?.data)
  return { reason, outcomes: groups }
}

/** A job that another has taken over ends with that job's outcomes. */
function wrongFollower(history: RolloutHistory, { id, state, groups, supersededBy }: JobView): string[] {
  const isTakenOver = declaredJobs(history.evidence.records).some(
    one => one.id === supersededBy && one.replaces?.includes(id),
  )
  const successor = history.evidence.jobs.find(one => one.id === supersededBy)
  if (!isTakenOver || successor === undefined) return []
  const own = endOf(history, id).outcomes
  const hasAll = endOf(history, successor.id)
    .outcomes.filter(one => groups.some(({ group }) => group === one.group))
    .every(one => own.some(other => isDeepStrictEqual(one, other)))
  return state === successor.state && hasAll
    ? []
    : [`did not end like job ${successor.id}, which took it over`]
}
