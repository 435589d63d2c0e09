// The group's side of a revision that also carries the changes of queued jobs.
import { waitAddress } from '../domain/addresses.ts'
import { type Instruction, send } from '../domain/instruction.ts'
import type { On } from '../domain/statechart.ts'
import type { GroupContext, GroupEvent, GroupRevision } from './context.ts'

type Undone = On<GroupEvent, 'ROLLOUT_UNDONE'>

/** Whether a rollout ended only to make way for something else. No user or policy decided against its content. */
export function isDisplacement(reason: string): boolean {
  return /^(?:overtaken$|sibling-failed$|(?:superseded|interrupted) by job )/.test(reason)
}

/** Returns the `batch` field of a revision that is rolled back. */
export function batchAfter(
  { batch }: GroupRevision,
  { reason, isRejected }: Undone,
): Pick<GroupRevision, 'batch'> {
  if (batch === undefined || isDisplacement(reason)) return {}
  return { batch: isRejected ? 'split' : 'stopped' }
}

/** Marks the holder of a batch that was just split. It plans the group again instead of failing. */
export function splitField({ revisions }: GroupContext, { revision }: Undone): { split?: number } {
  return revisions.find(one => one.revision === revision)?.batch === 'split' ? { split: revision } : {}
}

export function awaitsRetry({ waiting }: GroupContext, { job }: On<GroupEvent, 'UNDO'>): boolean {
  return waiting.some(one => one.job === job && one.split !== undefined)
}

/** Fails a job that is stopped between the rejection of its batch and its retry. */
export function cancelRetry(
  { waiting, revisions }: GroupContext,
  { job, reason }: On<GroupEvent, 'UNDO'>,
): Partial<GroupContext> {
  const stopped = isDisplacement(reason) ? undefined : waiting.find(one => one.job === job)?.split
  return {
    waiting: waiting.map(one =>
      one.job === job ? { job: one.job, outcome: one.outcome, reason: one.reason } : one,
    ),
    revisions: revisions.map(one => (one.revision === stopped ? { ...one, batch: 'stopped' } : one)),
  }
}

export function isCarried({ candidate, holder }: GroupContext, { job }: { readonly job: string }): boolean {
  return holder !== null && candidate?.carries?.includes(job) === true
}

/** A carried job without a wait has not started. It finds the result when it compiles its plan. */
export const batchInstructions = {
  notifyCarriedJobs: ({ name, candidate }: GroupContext): readonly Instruction[] =>
    (candidate?.carries ?? []).map(job => send(waitAddress(`${name}/${job}`), { type: 'CARRIED' })),
  reportToCarriedJobs: ({ name, committed }: GroupContext): readonly Instruction[] =>
    committed?.carries?.map(job =>
      send(waitAddress(`${name}/${job}`), { type: 'DELIVERED', revision: committed.revision }),
    ) ?? [],
}
