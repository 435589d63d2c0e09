// What follows when a revision fails that also carries the changes of queued jobs.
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
