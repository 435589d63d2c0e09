// Permissions on a group derive from its owner, the paths that it layers, and the paths in its revisions.

import type { GroupContext, GroupRevision } from '../../../../actors/group/context.ts'
import { groupAddress } from '../../../../actors/domain/addresses.ts'
import { SINCE } from '../../../../actors/domain/fold-version.ts'
import type { InputRefusal } from '../../../../actors/domain/instruction.ts'
import { findMap } from '../../../lib/collections/find-map.ts'
import { groupPaths } from '../../governance/access.ts'
import { namespacesOf, rollbackNeedsApproval } from '../../governance/namespaces.ts'
import type { User } from '../../governance/user.ts'
import { contextOf, isInState, liveAt, liveContextAt } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { checkPaths, needsRequest } from './role-checks.ts'
import { rollbackAdvice } from './approval-advice.ts'

/** Controlling a group requires the publisher role in its owning Namespace or, without an owner, at every layer. */
export function checkGroup(view: StateView, person: User, group: string): InputRefusal | undefined {
  return checkPaths(view, person, groupPaths(view, group))
}

/**
 * A new node receives what the group runs. After a rollback or a failed change, that can differ from the group's
 * layers.
 */
export function checkNewMachines(
  view: StateView,
  person: User,
  group: string,
  foldVersion: number,
): InputRefusal | undefined {
  const record = liveAt(view, groupAddress(group))
  const ofLayers = checkGroup(view, person, group) ?? checkPaths(view, person, setsOf(view, group))
  if (ofLayers !== undefined || record === undefined || foldVersion < SINCE.formerLayersNeedRights)
    return ofLayers
  const { committed, candidate, previous } = contextOf(record)
  // A committed rollout can still be rolled back.
  const revisions = [
    committed,
    candidate,
    isInState(record, 'rolling') && candidate === null ? previous : null,
  ]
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

/** A rollback exposes the paths of its target revision. Stopping a rollout in progress exposes nothing new. */
export function checkRollback(
  view: StateView,
  person: User,
  { group, to }: { readonly group: string; readonly to: number | null },
  foldVersion: number,
): InputRefusal | undefined {
  const former = foldVersion < SINCE.formerLayersNeedRights ? [] : setsOfTarget(view, group, to)
  const layers = setsOf(view, group)
  const needed = [...groupPaths(view, group), ...former.filter(path => !layers.includes(path))]
  const paths = [...layers, ...needed]
  return (
    checkPaths(view, person, needed) ??
    findMap(paths, path => {
      const namespaces = namespacesOf(view, path)
      return rollbackNeedsApproval(namespaces) ? needsRequest(namespaces, path, rollbackAdvice) : undefined
    })
  )
}

export function setsOf(view: StateView, group: string): readonly string[] {
  return liveContextAt(view, groupAddress(group))?.sets ?? []
}

function setsOfTarget(view: StateView, group: string, to: number | null): readonly string[] {
  const record = liveAt(view, groupAddress(group))
  if (record === undefined || (to === null && isInState(record, 'rolling'))) return []
  return rollbackTarget(contextOf(record), to)?.sets ?? []
}

/** Defaults to the previously committed revision. */
export function rollbackTarget(
  { previous, revisions }: GroupContext,
  to: number | null,
): GroupRevision | undefined {
  return to === null ? (previous ?? undefined) : revisions.find(one => one.revision === to)
}
