// A layer that has left a protected group can change without its approvals. An undo must not deliver that change.

import type { GroupContext } from '../../../../../actors/group/context.ts'
import { isSameLayering } from '../../../../../actors/domain/layering.ts'
import { changedKeys } from '../../../manifest/edit-entries.ts'
import type { GroupDocument } from '../../../manifest/manifest-document.ts'
import { affectedBy } from '../../commands/approvals.ts'
import { keysText } from '../../committed-values.ts'
import type { Preparation } from '../../preparation.ts'
import { groupNamed } from '../../state-queries.ts'
import type { PreparedApply } from '../prepare-apply.ts'
import { declaredGroups, declaredSet } from '../versions/documents-to-changes.ts'
import { agreeAt } from '../versions/patches.ts'
import { committedRevisions, entriesIn } from '../versions/ran-before.ts'

export interface ChangedLayers {
  readonly group: string
  readonly reason: string
  /** A rollback has returned the layers with their reviewed values, so only the group's declaration differs. */
  readonly isRolledBack: boolean
}

/** Returns the protected groups to which this undo would return a layer with other values than they last ran. */
export function changedLayers(
  preparation: Preparation,
  restored: readonly GroupDocument[],
  undo: PreparedApply,
): readonly ChangedLayers[] {
  const { view } = preparation
  return restored.flatMap(document => {
    const { name, sets } = document
    const group = groupNamed(view, name)
    const affected = affectedBy(view, { sets: [], groups: declaredGroups([document]), policies: [] })
    if (group === undefined || affected.size === 0) return []
    const paths = sets.filter(path => hasLeft(group, path) && hasChanged(preparation, group, path, undo))
    if (paths.length === 0) return []
    const revision = committedRevisions(group).findLast(one => isSameLayering(one, document))?.revision
    const isRolledBack = revision === group.committed?.revision
    const advice = isRolledBack
      ? 'The group runs its earlier layers. To declare them too, run konor apply -f FILE --request'
      : `To restore the values that it ran, run konor rollout undo ${name} --to ${revision}`
    const reason = `group ${name} needs approvals, and ${keysText(paths)} changed after leaving it. ${advice}`
    return { group: name, reason, isRolledBack }
  })
}

/** Approvals cover a layer for as long as the group declares or runs it. */
function hasLeft(group: GroupContext, path: string): boolean {
  const ran = committedRevisions(group).map(one => one.sets.includes(path))
  return !group.sets.includes(path) && ran.includes(false, ran.indexOf(true))
}

/** Compares the planned pin, and also the head, which a later retry would deliver. */
function hasChanged(
  preparation: Preparation,
  group: GroupContext,
  path: string,
  { from, blobs = [] }: PreparedApply,
): boolean {
  if (from === undefined) return false
  const last = committedRevisions(group).findLast(one => one.sets.includes(path))
  const ran = entriesIn(preparation, last, path) ?? {}
  const head =
    from.declared.filter(one => one.kind === 'ConfigSet').find(one => one.path === path) ??
    declaredSet(preparation, path)
  const planned = entriesIn(
    { blob: digest => blobs.find(one => one.digest === digest)?.bytes ?? preparation.blob(digest) },
    from.compiled.plan.groups.find(one => one.group === group.name),
    path,
  )
  const agree = agreeAt(preparation, path)
  return [head.entries, planned ?? ran].some(one =>
    [...changedKeys(ran, one)].some(key => !agree(key, ran, one)),
  )
}
