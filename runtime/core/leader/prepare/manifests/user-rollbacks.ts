// `rollout undo`, an abort and a cancellation change no ConfigSet, so the last manifest cannot reveal them.

import { jobAddress } from '../../../../../actors/domain/addresses.ts'
import type { GroupContext, GroupRevision } from '../../../../../actors/group/context.ts'
import { type JobContext, outcomeIn } from '../../../../../actors/job/context.ts'
import { contextAt, isInState } from '../../../kernel/actor-record.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import type { Entries } from '../../../manifest/manifest-document.ts'
import { pinnedEntries } from '../../committed-values.ts'
import { parseCause } from '../../parse-cause.ts'
import type { Preparation } from '../../preparation.ts'
import { groupNamed, groupsLayering } from '../../state-queries.ts'
import { heldChange } from '../versions/baseline.ts'
import { declaredSet } from '../versions/documents-to-changes.ts'
import { agreeAt, finalJob, writersByKey } from '../versions/patches.ts'

/** The declared values of one path that a user rolled back in one group. */
export interface UserRollback {
  readonly group: string
  /** The job that the values belong to. A batch has one rollback for each of its jobs. */
  readonly job: string
  readonly keys: readonly string[]
  readonly running: Entries
}

export function userRollbacks(preparation: Preparation, path: string): readonly UserRollback[] {
  const { view } = preparation
  const [head, agree] = [declaredSet(preparation, path), agreeAt(preparation, path)]
  return groupsLayering(view, path).flatMap(group => {
    const pin = group.committed?.pins[path]
    if (pin === undefined || pin.digest === head.digest) return []
    const held = [...(heldChange(preparation, group, path).keys ?? [])]
    const writers = writersByKey(preparation, path, held, head.entries)
    const discarded = discardedRevisions(view, group)
    const stoppedJob = (key: string): string | undefined => {
      const owner = finalJob(view, writers.get(key))
      // An older revision agrees only by chance, as when it predates a key that the writer removed.
      const writtenSeq = contextAt(view, jobAddress(writers.get(key) ?? ''))?.createdSeq ?? 0
      const revision = discarded.find(
        ({ pins: { [path]: one }, decidedSeq = Infinity }) =>
          one && decidedSeq >= writtenSeq && agree(key, pinnedEntries(preparation, one), head.entries),
      )
      const isOwn =
        owner && (revision ? revision.carries?.includes(owner.id) : wasStopped(view, owner, group.name))
      return isOwn ? owner.id : revision?.job
    }
    const jobs = held.map(stoppedJob)
    return [...new Set(jobs)]
      .filter(job => job !== undefined)
      .map(job => ({
        group: group.name,
        job,
        keys: held.filter((_, index) => jobs[index] === job),
        running: pinnedEntries(preparation, pin),
      }))
  })
}

/** Whether a user aborted, canceled or rolled back a job. An evicted job is assumed to be one of these. */
export function wasStoppedByUser(view: StateView, id: string): boolean {
  const job = finalJob(view, id)
  if (job === undefined || job.groups.some(group => wasStopped(view, job, group))) return true
  return job.groups
    .flatMap(name => groupNamed(view, name) ?? [])
    .flatMap(group => discardedRevisions(view, group))
    .some(one => one.job === job.id || one.carries?.includes(job.id))
}

/** A job that a user stops in a queue or a soak leaves no revision in the group. */
function wasStopped(view: StateView, { id, outcomes }: JobContext, group: string): boolean {
  const record = view.get(jobAddress(id))
  if (outcomes.length === 0) return record !== undefined && isInState(record, 'cancelled')
  const code = parseCause(outcomeIn(outcomes, group)?.reason)?.code
  return code === 'aborted' || code === 'cancelled'
}

function discardedRevisions(view: StateView, { name, revisions }: GroupContext): readonly GroupRevision[] {
  return revisions.flatMap((one, index) => {
    // An undo removes single keys, as the ConfigSet shows. The revision before it may be that of any other job.
    if (one.kind === 'rollback' && contextAt(view, jobAddress(one.job))?.kind === 'apply') return []
    if (one.kind === 'rollback')
      return revisions.find(({ outcome }, at) => at > index && outcome === 'committed') ?? []
    if (one.outcome === 'committed' || one.isWithdrawn === true) return []
    const { reason } = outcomeIn(contextAt(view, jobAddress(one.job))?.outcomes ?? [], name) ?? {}
    return one.outcome === 'aborted' || parseCause(reason)?.code === 'rolled-back' ? one : []
  })
}
