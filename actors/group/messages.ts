// Builds the messages that a group sends to its rollouts and jobs.
import type { GroupOutcome } from '../domain/group-plan.ts'
import type { On, Stamped } from '../domain/statechart.ts'
import { SINCE } from '../domain/fold-version.ts'
import { storedText } from '../domain/stored-text.ts'
import type { GroupContext, GroupEvent } from './context.ts'
import { startsPaused } from './pauses.ts'
import type { Digest } from '../domain/canonical/digest.ts'
import { bundleDigests } from '../domain/layering.ts'
import { type EventOf, type Instruction, send, spawn } from '../domain/instruction.ts'
import { groupAddress, policyRunAddress, rolloutAddress, jobAddress } from '../domain/addresses.ts'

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
  { rejected = 0, unanswered = 0, at }: Partial<On<GroupEvent, 'ROLLOUT_SETTLED'>> & Stamped,
): Instruction[] {
  const { restoreRejected, restoreUnanswered } = storedText(at)
  const isFailed = at.fold >= SINCE.rollbackNeedsEvidence && (rejected > 0 || unanswered > 0)
  const reason = rejected > 0 ? restoreRejected(rejected) : restoreUnanswered(unanswered)
  const ends = waiting.map(one =>
    isFailed && one.outcome === 'committed' ? { ...one, outcome: 'failed' as const, reason } : one,
  )
  return reportToWaitingJobs(name, ends, committed?.revision ?? null)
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

export function spawnRollout(
  { name, candidate, nodes, offline, programs }: GroupContext,
  event: On<GroupEvent, 'ROLL'>,
): readonly Instruction[] {
  const { plan, job, kind, passesFreeze, isPaused } = event
  const rollout = spawn(rolloutAddress(name, candidate?.revision ?? 0), {
    group: name,
    revision: candidate?.revision ?? 0,
    digest: plan.digest,
    ...(plan.variants && { bundles: bundleDigests(plan) }),
    ...(plan.firstWave && { firstWave: plan.firstWave }),
    ...(passesFreeze && { passesFreeze }),
    ...(startsPaused(event) && { awaitsResume: true }),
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
  { name, committed, nodes, offline, programs, waiting }: GroupContext,
  { excused }: Pick<On<GroupEvent, 'ROLLOUT_UNDONE'>, 'excused' | 'at'>,
): Instruction {
  const settleMs = waiting.findLast(one => one.settleMs !== undefined)?.settleMs
  return spawn(rolloutAddress(name, committed?.revision ?? 0), {
    group: name,
    revision: committed?.revision ?? 0,
    digest: committed?.digest ?? ('' as Digest),
    ...(committed?.variants && { bundles: bundleDigests(committed) }),
    ...(settleMs !== undefined && { settleMs }),
    ...(excused && { excused }),
    kind: 'restore',
    job: committed?.job ?? '',
    policy: null,
    nodes,
    offline,
    ...(programs === undefined ? {} : { programs: { ...programs } }),
  })
}
