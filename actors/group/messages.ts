// Builds the messages that a group sends to its rollouts and jobs.
import { failureBudgetOf, type GroupOutcome } from '../domain/group-plan.ts'
import type { On, Stamped } from '../domain/statechart.ts'
import { SINCE } from '../domain/fold-version.ts'
import { storedText } from '../domain/stored-text.ts'
import type { GroupContext, GroupEvent } from './context.ts'
import { partialServicesField } from './broken-services.ts'
import { startsPaused } from './pauses.ts'
import type { Digest } from '../domain/canonical/digest.ts'
import { bundleDigests } from '../domain/layering.ts'
import { type EventOf, type Instruction, send, spawn } from '../domain/instruction.ts'
import {
  groupAddress,
  policyRunAddress,
  rolloutAddress,
  jobAddress,
  lockAddress,
} from '../domain/addresses.ts'

/** Rolls back the holder's rollout: the candidate's before the commit, the committed revision's after it. */
export function undoRollout({ name, candidate, committed }: GroupContext, reason: string): Instruction {
  return send(rolloutAddress(name, candidate?.revision ?? committed?.revision ?? 0), { type: 'UNDO', reason })
}

export function withdrawRollout(
  { name, candidate, committed }: GroupContext,
  { reason }: On<GroupEvent, 'WITHDRAW' | 'LEAVE_BATCH'>,
): Instruction {
  const revision = candidate?.revision ?? committed?.revision ?? 0
  return send(rolloutAddress(name, revision), { type: 'WITHDRAW', reason })
}

export function outcomeOf(reason: string): GroupOutcome {
  return reason === 'aborted' || reason === 'cancelled' ? 'aborted' : 'rolled-back'
}

export function sendToJob(job: string | null, event: EventOf<'job'>): Instruction[] {
  return job === null || job === '' ? [] : [send(jobAddress(job), event)]
}

export function reportToWaitingJobs(
  group: string,
  waiting: GroupContext['waiting'],
  revision: number | null,
): Instruction[] {
  return waiting.flatMap(({ job, outcome, reason, split }) =>
    sendToJob(
      job,
      split !== undefined
        ? { type: 'GROUP_WITHDRAWN', group }
        : { type: 'GROUP_ENDED', group, revision, outcome, reason },
    ),
  )
}

/** Reports to the jobs that waited for restored content. A requested rollback fails if a live node did not apply it. */
export function reportRestoreResult(
  { name, waiting, committed }: GroupContext,
  {
    rejected = 0,
    unanswered = 0,
    isTolerated,
    paused,
    at,
  }: Partial<On<GroupEvent, 'ROLLOUT_SETTLED'>> & Stamped,
): Instruction[] {
  const { restoreRejected, restoreUnanswered } = storedText(at)
  const isFailed = at.fold >= SINCE.rollbackNeedsEvidence && (rejected > 0 || unanswered > 0) && !isTolerated
  const reason = rejected > 0 ? restoreRejected(rejected) : restoreUnanswered(unanswered)
  const ends = waiting.map(one =>
    isFailed && one.outcome === 'committed' ? { ...one, outcome: 'failed' as const, reason } : one,
  )
  return [
    ...waiting.flatMap(({ job, split }) => (split === undefined ? reportPausedNodes(name, job, paused) : [])),
    ...reportToWaitingJobs(name, ends, committed?.revision ?? null),
  ]
}

export function reportCommitted(
  { name, holder, committed }: GroupContext,
  { paused }: On<GroupEvent, 'ROLLOUT_SETTLED'>,
): Instruction[] {
  const revision = committed?.revision ?? null
  return [
    ...reportPausedNodes(name, holder, paused),
    ...sendToJob(holder, { type: 'GROUP_ENDED', group: name, revision, outcome: 'committed', reason: null }),
  ]
}

function reportPausedNodes(group: string, job: string | null, nodes?: readonly string[]): Instruction[] {
  return nodes === undefined ? [] : sendToJob(job, { type: 'WORKLOADS_PAUSED', group, nodes })
}

/**
 * Rolls back a job's committed revision, unless a user already did. A second rollback would restore the job's revision.
 */
export function rollBackJobRevision(
  { name, committed }: GroupContext,
  { job, revision }: On<GroupEvent, 'REVERT'>,
): Instruction {
  if (committed?.restores === undefined || committed.restores >= revision)
    return send(groupAddress(name), { type: 'ROLLBACK', job, to: null, outcome: 'rolled-back' })
  return send(jobAddress(job), {
    type: 'GROUP_ENDED',
    group: name,
    revision: committed.revision,
    outcome: 'rolled-back',
    reason: null,
  })
}

export function spawnRollout(context: GroupContext, event: On<GroupEvent, 'ROLL'>): readonly Instruction[] {
  const { name, candidate, nodes, offline, programs } = context
  const { plan, job, kind, passesFreeze, isPaused } = event
  const rollout = spawn(rolloutAddress(name, candidate?.revision ?? 0), {
    group: name,
    revision: candidate?.revision ?? 0,
    digest: plan.digest,
    ...(plan.variants && { bundles: bundleDigests(plan) }),
    ...(plan.firstWave && { firstWave: plan.firstWave }),
    ...(passesFreeze && { passesFreeze }),
    ...(startsPaused(event) && { awaitsResume: true }),
    ...(event.isUrgent && event.at.fold >= SINCE.mitigationsArrive && { isMitigation: true }),
    ...(event.isUrgent && partialServicesField(context, candidate?.revision ?? 0, event.at)),
    kind,
    job,
    policy: plan.policy,
    nodes,
    offline,
    ...(programs === undefined ? {} : { programs: { ...programs } }),
  })
  // Before fold version 21, the policy starts and is then paused.
  return isPaused && !startsPaused(event)
    ? [rollout, send(policyRunAddress(name, candidate?.revision ?? 0), { type: 'PAUSE' })]
    : [rollout]
}

export function spawnRestoreRollout(
  context: GroupContext,
  { excused, at }: Pick<On<GroupEvent, 'ROLLOUT_UNDONE'>, 'excused' | 'at'>,
): Instruction {
  const { name, committed, nodes, offline, programs, waiting } = context
  const undo = waiting.findLast(one => one.undo !== undefined)?.undo
  const settleMs = waiting.findLast(one => one.settleMs !== undefined)?.settleMs
  return spawn(rolloutAddress(name, committed?.revision ?? 0), {
    group: name,
    revision: committed?.revision ?? 0,
    digest: committed?.digest ?? ('' as Digest),
    ...(committed?.variants && { bundles: bundleDigests(committed) }),
    ...(settleMs !== undefined && { settleMs }),
    ...(at.fold >= SINCE.mitigationsArrive ? { isMitigation: true } : excused && { excused }),
    ...partialServicesField(context, committed?.revision ?? 0, at),
    ...(undo && { undo: { from: firstUndoneRevision(context), failureBudget: undo.failureBudget } }),
    kind: 'restore',
    job: committed?.job ?? '',
    policy: null,
    nodes,
    offline,
    ...(programs === undefined ? {} : { programs: { ...programs } }),
  })
}

/** Returns the first revision that may have had the values which the waiting undos remove. */
function firstUndoneRevision({ revisions, committed, waiting }: GroupContext): number {
  const jobs = new Set(waiting.map(({ undo }) => undo?.job))
  const own = revisions.findLast(({ job, carries = [] }) => [job, ...carries].some(id => jobs.has(id)))
  const same = revisions
    .slice(1)
    .find(
      ({ digest, kind, outcome }) =>
        digest === committed?.digest && kind !== 'restore' && outcome === 'committed',
    )
  return same === undefined ? (own?.revision ?? 0) : Math.min(same.revision + 1, own?.revision ?? Infinity)
}

/** Returns the entry of a job that waits for restored content. */
export function waitingJob(event: On<GroupEvent, 'RESTORE' | 'ROLLBACK'>): GroupContext['waiting'][number] {
  const { job, outcome, settleMs, at } = event
  const undo =
    event.type === 'RESTORE'
      ? { failureBudget: failureBudgetOf(event.plan.policy), ...(event.undoes && { job: event.undoes }) }
      : { failureBudget: event.failureBudget ?? 0 }
  const isJudged = outcome === 'committed' && at.fold >= SINCE.mitigationsArrive
  return { job, outcome, reason: null, ...(settleMs && { settleMs }), ...(isJudged && { undo }) }
}

/** A rolled-back urgent change has nothing left to protect, so its correction need not wait for the rollback. */
export function yieldLock(
  { name, holder, revisions }: GroupContext,
  { revision, at }: On<GroupEvent, 'ROLLOUT_UNDONE'>,
): readonly Instruction[] {
  const isUrgent = revisions.some(one => one.revision === revision && one.isUrgent)
  return holder !== null && isUrgent && at.fold >= SINCE.mitigationsArrive
    ? [send(lockAddress(`group/${name}`), { type: 'YIELD', job: holder })]
    : []
}
