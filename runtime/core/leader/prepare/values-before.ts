// What groups ran before a job, which is what an undo of that job restores.

import type { GroupContext, GroupRevision } from '../../../../actors/group/context.ts'
import type { JobContext } from '../../../../actors/job/context.ts'
import { jobAddress } from '../../../../actors/domain/addresses.ts'
import { contextAt } from '../../kernel/actor-record.ts'
import { includesVersion } from '../../../../actors/domain/revision.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import type { Entries } from '../../manifest/manifest-document.ts'
import { pinnedEntries } from '../committed-values.ts'
import { entriesOfVersion, versionOfJob, versionsAt } from '../job-scope.ts'
import type { Preparation } from '../preparation.ts'
import { groupNamed, groupsLayering } from '../state-queries.ts'

/** Newest first. The previous revision outlives the list. */
function committedRevisions({ revisions, previous, committed }: GroupContext): readonly GroupRevision[] {
  const listed = revisions.filter(({ outcome }) => outcome === 'committed')
  const evicted = [committed, previous].flatMap(one =>
    one === null || revisions.some(({ revision }) => revision === one.revision) ? [] : [one],
  )
  return [...listed, ...evicted]
}

/** Returns the revision that a group ran when a job's rollout committed there, or the one that it still runs. */
export function revisionBefore(view: StateView, job: JobContext, name: string): GroupRevision | undefined {
  const group = groupNamed(view, name)
  const all = group === undefined ? [] : committedRevisions(group)
  // A replaced job's change commits under its successor.
  const ids = new Set([job.id])
  for (let next = job; next.supersededBy !== null && !ids.has(next.supersededBy);) {
    ids.add(next.supersededBy)
    next = contextAt(view, jobAddress(next.supersededBy)) ?? next
  }
  const first = all.findLast(one => ids.has(one.job) && one.kind !== 'restore')
  return all.find(({ revision }) => first === undefined || revision < first.revision)
}

/**
 * Returns the entries of a path before a job's version. If its groups ran different ones, the oldest win, because the
 * newer ones had not passed every group. Without groups, they are the entries of the version before. Returns undefined
 * if that is no longer known.
 */
export function entriesBefore(preparation: Preparation, job: JobContext, path: string): Entries | undefined {
  const { view } = preparation
  const own = versionOfJob(view, job.id, path)
  if (own === undefined) return undefined
  const [oldest] = groupsLayering(view, path)
    .flatMap(
      group =>
        committedRevisions(group).find(({ pins }) => !includesVersion(pins[path], own.version))?.pins[path] ??
        [],
    )
    .sort((a, b) => a.version - b.version)
  if (oldest !== undefined) return pinnedEntries(preparation, oldest)
  const before = versionsAt(view, path).find(({ version }) => version === own.version - 1)
  return before === undefined && own.version > 1 ? undefined : entriesOfVersion(preparation, before)
}
