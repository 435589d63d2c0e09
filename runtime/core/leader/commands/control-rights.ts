// Access rules for commands that act on existing rollouts, jobs, nodes, tokens and deployments.

import { jobAddress, nodeAddress, tokenAddress } from '../../../../actors/domain/addresses.ts'
import type { InputRefusal } from '../../../../actors/domain/instruction.ts'
import type { TokenContext } from '../../../../actors/token/statechart.ts'
import { hasRoleEverywhere } from '../../governance/namespaces.ts'
import type { User } from '../../governance/user.ts'
import { contextAt, contextOf } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { checkGroup, checkNewMachines } from './group-rights.ts'
import { tokenLabelsOf, checkOwnsMachines } from './machine-rights.ts'
import { checkEditor, checkPaths, operatorsOnly } from './role-checks.ts'

import { checkDeletionApproved } from './approvals.ts'
import { findMap } from '../../../lib/collections/find-map.ts'

type MaybeRefusal = InputRefusal | undefined

export function checkNamedGroup(
  view: StateView,
  person: User,
  { group }: { readonly group: string },
): MaybeRefusal {
  return checkGroup(view, person, group)
}

export function checkGroupDeletion(
  view: StateView,
  person: User,
  { group }: { readonly group: string },
): MaybeRefusal {
  return checkGroup(view, person, group) ?? checkDeletionApproved(view, person, group)
}

export function checkCancel(view: StateView, person: User, { job }: { readonly job: string }): MaybeRefusal {
  const { groups = [], stacks = [] } = contextAt(view, jobAddress(job)) ?? {}
  return (
    findMap(groups, group => checkGroup(view, person, group)) ??
    findMap(stacks, path => checkEditor(view, person, path))
  )
}

export function checkReveal(
  view: StateView,
  person: User,
  { path }: { readonly path: string },
): MaybeRefusal {
  return checkPaths(view, person, [path])
}

export function checkNewToken(
  view: StateView,
  person: User,
  token: TokenContext,
  foldVersion: number,
): MaybeRefusal {
  return (
    checkToken(view, person, token) ??
    (token.group === undefined ? undefined : checkNewMachines(view, person, token.group, foldVersion))
  )
}

export function checkTokenRevocation(
  view: StateView,
  person: User,
  { id }: { readonly id: string },
): MaybeRefusal {
  const record = view.get(tokenAddress(id))
  return record === undefined ? undefined : checkToken(view, person, contextOf(record))
}

function checkToken(view: StateView, person: User, { group, binds }: TokenContext): MaybeRefusal {
  const refusal = checkOwnsMachines(view, person, binds)
  return refusal ?? (group === undefined ? undefined : checkGroup(view, person, group))
}

export function checkNode(view: StateView, person: User, { node }: { readonly node: string }): MaybeRefusal {
  const bound = tokenLabelsOf(view, node)
  if (bound !== undefined) return checkOwnsMachines(view, person, bound)
  const groups = Object.keys(contextAt(view, nodeAddress(node))?.groups ?? {})
  if (groups.length === 0 && person.isStrict) return operatorsOnly(view, person)
  return findMap(groups, group => checkGroup(view, person, group))
}

/** A freeze stops the rollouts of every team. */
export function checkEveryGroup(view: StateView, person: User): MaybeRefusal {
  if (person.isStrict) return operatorsOnly(view, person)
  if (hasRoleEverywhere(view, person, 'publisher')) return undefined
  return findMap(view.list('group'), record => checkGroup(view, person, contextOf(record).name))
}
