// Builds the messages that a group sends to its rollouts and jobs.
import type { GroupOutcome } from '../vocabulary/group-plan.ts'
import type { On } from '../vocabulary/statechart.ts'
import type { GroupContext, GroupEvent } from './context.ts'
import { type EventOf, type Instruction, send } from '../vocabulary/instruction.ts'
import { groupAddress, rolloutAddress, jobAddress } from '../vocabulary/addresses.ts'

/** Rolls back the holder's rollout: the candidate's before the commit, the committed revision's after it. */
export function undoRollout({ name, candidate, committed }: GroupContext, reason: string): Instruction {
  return send(rolloutAddress(name, candidate?.revision ?? committed?.revision ?? 0), { type: 'UNDO', reason })
}

export function outcomeOf(reason: string): GroupOutcome {
  return reason === 'aborted' || reason === 'cancelled' ? 'aborted' : 'rolled-back'
}

export function toJob(job: string | null, event: EventOf<'job'>): Instruction[] {
  return job === null || job === '' ? [] : [send(jobAddress(job), event)]
}

export function endAll(
  group: string,
  waiting: GroupContext['waiting'],
  revision: number | null,
): Instruction[] {
  return waiting.flatMap(({ job, outcome, reason }) =>
    toJob(job, { type: 'GROUP_ENDED', group, revision, outcome, reason }),
  )
}

/**
 * Rolls back a job's committed revision, unless a user already did. A second rollback would restore the job's revision.
 */
export function revert(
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
