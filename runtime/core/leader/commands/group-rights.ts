// Rights over a group follow from its owner, from the paths that it layers, and from those that its revisions hold.

import type { GroupContext, GroupRevision } from '../../../../actors/group/context.ts'
import { groupAddress } from '../../../../actors/vocabulary/addresses.ts'
import { SINCE } from '../../../../actors/vocabulary/fold-version.ts'
import type { InputRefusal } from '../../../../actors/vocabulary/instruction.ts'
import { groupPaths } from '../../governance/access.ts'
import { namespacesOf, needsApprovalToGoBack } from '../../governance/namespaces.ts'
import type { Person } from '../../governance/person.ts'
import { contextOf, isDone, isIn } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { checkPaths, firstOf, needsRequest } from './role-checks.ts'

/** Steering a group needs the publisher role at its owning Namespace, or else at every layer. */
export function checkGroup(view: StateView, person: Person, group: string): InputRefusal | undefined {
  return checkPaths(view, person, groupPaths(view, group))
}

/** A new machine gets what the group runs. After a rollback or a failed change that is not what it layers. */
export function checkNewMachines(
  view: StateView,
  person: Person,
  group: string,
  foldVersion: number,
): InputRefusal | undefined {
  const record = liveGroup(view, group)
  const ofLayers = checkGroup(view, person, group) ?? checkPaths(view, person, setsOf(view, group))
  if (ofLayers !== undefined || record === undefined || foldVersion < SINCE.formerLayersNeedRights)
    return ofLayers
  const { committed, candidate, previous } = contextOf(record)
  // A rollout that has committed can still be undone.
  const revisions = [committed, candidate, isIn(record, 'rolling') && candidate === null ? previous : null]
  const refusal = checkPaths(
    view,
    person,
    revisions.flatMap(one => one?.sets ?? []),
  )
  return (
    refusal && {
      ...refusal,
      message: `group ${group} still runs a path that is no longer in its spec.sets: ${refusal.message}`,
    }
  )
}

/** A rollback hands out the paths of its target. To stop a rollout under way hands out nothing new. */
export function checkRollback(
  view: StateView,
  person: Person,
  { group, to }: { readonly group: string; readonly to: number | null },
  foldVersion: number,
): InputRefusal | undefined {
  const former = foldVersion < SINCE.formerLayersNeedRights ? [] : setsOfTarget(view, group, to)
  const layers = setsOf(view, group)
  const needed = [...groupPaths(view, group), ...former.filter(path => !layers.includes(path))]
  const paths = [...layers, ...needed]
  return (
    checkPaths(view, person, needed) ??
    firstOf(paths, path => {
      const namespaces = namespacesOf(view, path)
      return needsApprovalToGoBack(namespaces) ? needsRequest(namespaces, path) : undefined
    })
  )
}

export function setsOf(view: StateView, group: string): readonly string[] {
  const record = liveGroup(view, group)
  return record === undefined ? [] : contextOf(record).sets
}

function setsOfTarget(view: StateView, group: string, to: number | null): readonly string[] {
  const record = liveGroup(view, group)
  if (record === undefined || (to === null && isIn(record, 'rolling'))) return []
  return rollbackTarget(contextOf(record), to)?.sets ?? []
}

/** Without a revision a rollback goes to what was committed before. */
export function rollbackTarget(
  { previous, revisions }: GroupContext,
  to: number | null,
): GroupRevision | undefined {
  return to === null ? (previous ?? undefined) : revisions.find(one => one.revision === to)
}

function liveGroup(view: StateView, group: string) {
  const record = view.get(groupAddress(group))
  return record === undefined || isDone(record) ? undefined : record
}
