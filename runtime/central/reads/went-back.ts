import type { GroupContext, GroupRevision } from '../../../actors/group/context.ts'
import type { WentBackView } from '../../control/views.ts'
import { type ActorRecord, contextOf, isDone } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { stateText } from './state-text.ts'

/**
 * The newest change for a group, where the group does not run it: it went back, or ended before it was rolled out.
 * Undefined where it stays, or is under way. An undo is a change like any other: after it the one that it took back is
 * not the newest any more.
 */
export function wentBack(view: StateView, group: GroupContext, isHeld: boolean): WentBackView | undefined {
  const [newest] = group.revisions
  // Most groups have had no trouble, and jobs are many.
  if (!isHeld && newest?.kind !== 'restore' && !isUndone(newest)) return undefined
  const job = newestJob(view, group.name)
  if (job === undefined) return forgotten(group)
  const { id, outcomes, reason: why } = contextOf(job)
  const end = outcomes.find(one => one.group === group.name)
  if (!isDone(job) || end?.outcome === 'committed') return undefined
  const revision = group.revisions.find(one => one.job === id && one.kind !== 'restore')?.revision
  const isCancelled = end === undefined && stateText(job) === 'cancelled'
  // What a cancelled job waited for is not why it ended.
  const reason = isCancelled ? null : (end?.reason ?? why)
  return {
    job: id,
    outcome: isCancelled ? 'aborted' : (end?.outcome ?? 'failed'),
    ...(revision === undefined ? {} : { revision }),
    ...(reason === null ? {} : { reason }),
  }
}

/** The job for a group that was accepted last, without those that had nothing to change there. */
function newestJob(view: StateView, group: string): ActorRecord<'job'> | undefined {
  let newest: ActorRecord<'job'> | undefined
  let newestSeq = -1
  for (const record of view.list('job')) {
    const { groups, outcomes, createdSeq } = contextOf(record)
    if (createdSeq <= newestSeq || !groups.includes(group)) continue
    const end = outcomes.find(one => one.group === group)
    if (end?.outcome === 'unchanged' || (end === undefined && stateText(record) === 'succeeded')) continue
    newest = record
    newestSeq = createdSeq
  }
  return newest
}

/** What the revisions still tell when the jobs of a group are forgotten. */
function forgotten({ revisions }: GroupContext): WentBackView | undefined {
  const last = revisions.find(({ kind }) => kind !== 'restore')
  if (last === undefined || !isUndone(last)) return undefined
  return { job: last.job, outcome: last.outcome, revision: last.revision }
}

function isUndone(revision: GroupRevision | undefined): boolean {
  return revision?.outcome === 'rolled-back' || revision?.outcome === 'aborted'
}
