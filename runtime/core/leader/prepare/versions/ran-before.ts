// What one group ran before a job. Only its committed revisions are evidence of that, and version numbers are not.

import type { GroupContext, GroupRevision } from '../../../../../actors/group/context.ts'
import { jobAddress } from '../../../../../actors/domain/addresses.ts'
import type { JobContext } from '../../../../../actors/job/context.ts'
import { isSameLayering, type Layered } from '../../../../../actors/domain/layering.ts'
import { contextAt } from '../../../kernel/actor-record.ts'
import type { Entries } from '../../../manifest/manifest-document.ts'
import { pinnedEntries } from '../../committed-values.ts'
import type { Preparation } from '../../preparation.ts'
import { agreeAt, type Patch } from './patches.ts'

/** A job's change of a group's layers. */
type LayerChange = Pick<Patch, 'job' | 'atMs'>

export interface RanBefore {
  readonly isReceived: boolean
  /**
   * The revision before the one that first had the change. If the group never received the change, this is its revision
   * when the job was accepted. Undefined if the group's retained history begins later.
   */
  readonly revision: GroupRevision | undefined
}

/**
 * Returns what a group had committed before a change. It finds the change by its values, because a successor, a batch
 * or a retry may have delivered it.
 */
export function ranBefore(
  preparation: Preparation,
  group: GroupContext,
  change: Patch | LayerChange,
): RanBefore {
  const createdSeq = contextAt(preparation.view, jobAddress(change.job))?.createdSeq
  const history = committedRevisions(group)
  const start = history.findIndex(({ decidedSeq, atMs }) =>
    decidedSeq === undefined || createdSeq === undefined ? atMs >= change.atMs : decidedSeq >= createdSeq,
  )
  if (start < 0) return { isReceived: false, revision: history.at(-1) }
  const first = history.findIndex((one, index) => {
    const before = history[index - 1]
    const isRollback = one.kind === 'restore' || (one.kind === 'rollback' && one.job !== change.job)
    return index >= start && !(isRollback && before) && adds(preparation, change, before, one)
  })
  return { isReceived: first >= 0, revision: history[(first < 0 ? start : first) - 1] }
}

/** Returns the layers that a group has without a job. */
export function layersBefore(
  preparation: Preparation,
  group: GroupContext,
  job: JobContext,
): Layered | undefined {
  const { isReceived, revision } = ranBefore(preparation, group, { job: job.id, atMs: job.createdAtMs })
  return isReceived ? revision : (group.committed ?? undefined)
}

function adds(
  preparation: Preparation,
  change: Patch | LayerChange,
  before: GroupRevision | undefined,
  after: GroupRevision,
): boolean {
  if (!('path' in change)) return before === undefined || !isSameLayering(before, after)
  const { path, keys, entries } = change
  if (before?.pins[path]?.digest === after.pins[path]?.digest) return false
  const [was, is] = [before, after].map(one => entriesIn(preparation, one, path))
  const agree = agreeAt(preparation, path)
  return is !== undefined && keys.some(key => agree(key, is, entries) && !(was && agree(key, was, entries)))
}

/** Oldest first. The committed and previous revisions outlive the list. */
export function committedRevisions({
  revisions,
  previous,
  committed,
}: GroupContext): readonly GroupRevision[] {
  const evicted = [previous, committed].flatMap(one =>
    one === null || revisions.some(({ revision }) => revision === one.revision) ? [] : [one],
  )
  return [...evicted, ...revisions.filter(({ outcome }) => outcome === 'committed').toReversed()]
}

/** Returns a revision's entries of a path, or undefined if it lacks that layer. */
export function entriesIn(
  preparation: Pick<Preparation, 'blob'>,
  revision: Pick<GroupRevision, 'pins'> | null | undefined,
  path: string,
): Entries | undefined {
  const pin = revision?.pins[path]
  return pin && pinnedEntries(preparation, pin)
}
