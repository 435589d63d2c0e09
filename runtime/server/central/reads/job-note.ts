// What a job's state does not show. A note names jobs, groups and nodes, and never a value.

import type { GroupRevision } from '../../../../actors/group/context.ts'
import type { JobContext } from '../../../../actors/job/context.ts'
import { jobAddress } from '../../../../actors/vocabulary/addresses.ts'
import { contextAt, contextOf, isIn } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { keysText } from '../../../core/leader/committed-values.ts'
import { groupNamed } from '../../../core/leader/state-queries.ts'

export function jobNote(view: StateView, job: JobContext): string | undefined {
  const isUndo = job.finishedAtMs !== null && (job.kind === 'rollback' || job.immediate === 'undo')
  const notes = [
    replacedNote(view, job),
    ...(isUndo ? [candidateNote(view, job), laggingNote(view, job)] : []),
  ]
  return notes.filter(note => note !== undefined).join('. ') || undefined
}

function replacedNote(view: StateView, { id, supersededBy, narrowedBy }: JobContext): string | undefined {
  const successor = supersededBy === null ? undefined : contextAt(view, jobAddress(supersededBy))
  if (successor?.replaces?.includes(id) === true)
    return `job ${successor.id} replaced a value of this job, and this job has the outcome of that job`
  if (successor?.immediate === 'undo') return `job ${successor.id} undid this job before it finished`
  return (
    narrowedBy &&
    `job ${narrowedBy} replaced a value of this job, and this job delivers only its other changes`
  )
}

/** A rollback during a rollout stops the candidate, and leaves the committed change in place. */
function candidateNote(view: StateView, job: JobContext): string | undefined {
  const [end] = job.outcomes
  if (job.kind !== 'rollback' || end?.outcome !== 'committed') return undefined
  const revisions = groupNamed(view, end.group)?.revisions ?? []
  const last = revisions.find(({ revision }) => revision === end.revision)
  const stopped =
    last?.outcome === 'committed' ? revisions.find(one => one.revision === last.revision - 1) : last
  if (stopped === undefined || stopped.outcome === 'committed') return undefined
  const running = revisions.find(one => one.revision < stopped.revision && one.outcome === 'committed')
  if (running === undefined || (last?.outcome === 'committed' && last.restores !== running.revision))
    return undefined
  const origin = originOf(revisions, running)
  const remedy =
    origin.kind === 'apply' || origin.kind === 'retry'
      ? `: to undo that too, run konor job undo ${origin.job}`
      : ''
  return `this only stopped revision ${stopped.revision} of job ${stopped.job}. ${end.group} still runs the values of revision ${origin.revision}${remedy}`
}

/** Returns the revision that first had a restored revision's content. */
function originOf(revisions: readonly GroupRevision[], one: GroupRevision): GroupRevision {
  const source = revisions.find(({ revision }) => revision === one.restores)
  return source === undefined ? one : originOf(revisions, source)
}

/** Rollouts do not count offline and draining nodes, so an undo can end without them. */
function laggingNote(view: StateView, { outcomes }: JobContext): string | undefined {
  const lagging = outcomes.flatMap(({ group, revision }) => {
    const { committed, revisions = [] } = groupNamed(view, group) ?? {}
    if (revision === null || committed?.revision !== revision) return []
    const isUndone = (active: number | null): boolean =>
      active !== null &&
      revisions.find(one => one.revision === active)?.digest !== committed.digest &&
      active < revision
    return view
      .listBelow(`sub/${group}/`)
      .filter(record => isUndone(contextOf(record).active))
      .map(record => {
        const { node, offline } = contextOf(record)
        return isIn(record, 'draining') ? `${node} (draining)` : offline ? `${node} (offline)` : node
      })
  })
  return lagging.length === 0
    ? undefined
    : `these nodes may still run the undone values: ${keysText([...new Set(lagging)])}`
}
