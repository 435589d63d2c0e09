// A write can end unfinished jobs. An undo stops those that it rolls back in part.

import { jobAddress } from '../../../../actors/domain/addresses.ts'
import { readerOf } from '../../../core/governance/reader.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { contextOf } from '../../../core/kernel/actor-record.ts'
import { replacedJobs, rollingGroups } from '../../../core/leader/commands/declare-body.ts'
import { waitsOf } from '../../../core/leader/commands/waits.ts'
import { groupNamed } from '../../../core/leader/state-queries.ts'
import { declarationOf } from '../../../core/leader/input-of.ts'
import type { Prepared } from '../../../core/leader/preparation.ts'
import { jobsChanging } from '../../../core/leader/job-scope.ts'

/** Returns the jobs that a write stops, except the one that its caller asked to undo. */
export function stoppedJobs(view: StateView, { input }: Prepared): readonly string[] {
  if (input.route !== 'declare') return []
  const { undone = [], job } = declarationOf(input)
  // The undo returns no value to a job that lost it to the undone one, and a job must not arrive in part.
  const narrowed = (job.undoes === undefined ? [] : job.touched)
    .flatMap(path => jobsChanging(view, path))
    .filter(({ narrowedBy }) => narrowedBy === job.undoes)
  return [...new Set([...undone, ...narrowed.map(({ id }) => id)])].filter(id => id !== job.undoes)
}

/** Returns the jobs that `supersede` ends: those that roll out or wait in its groups, and overwritten queued ones. */
export function supersededJobs(view: StateView, { input }: Prepared): readonly string[] {
  const body = input.route === 'declare' ? declarationOf(input) : undefined
  if (body?.supersede !== true) return []
  const { groups } = body.job
  const rolling = rollingGroups(view, groups).flatMap(name => {
    const { candidate } = groupNamed(view, name) ?? {}
    return candidate ? [candidate.job, ...(candidate.carries ?? [])] : []
  })
  const waiting = groups
    .flatMap(name => waitsOf(view, name))
    .filter(({ restoresAs }) => restoresAs === undefined)
  const queued = replacedJobs(view, body).map(record => contextOf(record).id)
  return [...new Set([...rolling, ...waiting.map(({ job }) => job), ...queued])]
}

/** A preview and its write return the same warnings. */
export function stoppedJobWarnings(
  view: StateView,
  principal: string,
  prepared: Prepared | undefined,
): readonly string[] {
  return (prepared ? stoppedJobs(view, prepared) : []).map(id =>
    readerOf(view, principal).mayList(jobAddress(id))
      ? `this change stops job ${id}, and rolls back its running rollouts. If that job has other changes, they stay declared: run konor job undo ${id} to remove them, or konor rollout retry GROUP to roll them out`
      : 'this change stops a job that you cannot view, and rolls back its running rollouts',
  )
}

/** Only a preview needs these warnings, because an accepted job lists the jobs that it replaces. */
export function replacedJobWarnings(
  view: StateView,
  principal: string,
  prepared: Prepared,
): readonly string[] {
  const { input } = prepared
  const { replaces = [], undoes } = input.route === 'declare' ? declarationOf(input).job : {}
  const reader = readerOf(view, principal)
  const nameOf = (id: string): string =>
    reader.mayList(jobAddress(id)) ? `job ${id}` : 'a job that you cannot view'
  return [
    ...replaces
      .filter(id => id !== undoes)
      .map(id => `this change replaces ${nameOf(id)}, which has not finished`),
    ...supersededJobs(view, prepared).map(
      id =>
        `this change supersedes ${nameOf(id)}: it stops that job in the groups that they share, and rolls back its running rollouts there`,
    ),
  ]
}
