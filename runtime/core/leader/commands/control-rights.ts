// Access rules for commands that act on existing rollouts, jobs, nodes, tokens and deployments.

import { jobAddress, nodeAddress, tokenAddress } from '../../../../actors/vocabulary/addresses.ts'
import type { InputRefusal } from '../../../../actors/vocabulary/instruction.ts'
import type { TokenContext } from '../../../../actors/token/statechart.ts'
import type { Person } from '../../governance/person.ts'
import { contextAt, contextOf } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { checkGroup, checkNewMachines } from './group-rights.ts'
import { boundTo, checkOwnsMachines } from './machine-rights.ts'
import { checkEditor, checkPaths, operatorsOnly } from './role-checks.ts'

import { checkDeletionApproved } from './approvals.ts'
import { isStrict } from '../../governance/access.ts'
import { firstOf } from '../../../lib/ports/first-of.ts'

type Refused = InputRefusal | undefined

export function checkNamedGroup(
  view: StateView,
  person: Person,
  { group }: { readonly group: string },
): Refused {
  return checkGroup(view, person, group)
}

export function checkGroupDeletion(
  view: StateView,
  person: Person,
  { group }: { readonly group: string },
): Refused {
  return checkGroup(view, person, group) ?? checkDeletionApproved(view, person, group)
}

export function checkCancel(view: StateView, person: Person, { job }: { readonly job: string }): Refused {
  const { groups = [], stacks = [] } = contextAt(view, jobAddress(job)) ?? {}
  return (
    firstOf(groups, group => checkGroup(view, person, group)) ??
    firstOf(stacks, path => checkEditor(view, person, path))
  )
}

export function checkReveal(view: StateView, person: Person, { path }: { readonly path: string }): Refused {
  return checkPaths(view, person, [path])
}

export function checkNewToken(
  view: StateView,
  person: Person,
  token: TokenContext,
  foldVersion: number,
): Refused {
  return (
    checkToken(view, person, token) ??
    (token.group === undefined ? undefined : checkNewMachines(view, person, token.group, foldVersion))
  )
}

export function checkTokenRevocation(
  view: StateView,
  person: Person,
  { id }: { readonly id: string },
): Refused {
  const record = view.get(tokenAddress(id))
  return record === undefined ? undefined : checkToken(view, person, contextOf(record))
}

function checkToken(view: StateView, person: Person, { group, binds }: TokenContext): Refused {
  const refusal = checkOwnsMachines(view, person, binds)
  return refusal ?? (group === undefined ? undefined : checkGroup(view, person, group))
}

export function checkNode(view: StateView, person: Person, { node }: { readonly node: string }): Refused {
  const bound = boundTo(view, node)
  if (bound !== undefined) return checkOwnsMachines(view, person, bound)
  const groups = Object.keys(contextAt(view, nodeAddress(node))?.groups ?? {})
  if (groups.length === 0 && isStrict(view)) return operatorsOnly(view, person)
  return firstOf(groups, group => checkGroup(view, person, group))
}

/** A freeze stops the rollouts of every team. */
export function checkEveryGroup(view: StateView, person: Person): Refused {
  if (isStrict(view)) return operatorsOnly(view, person)
  return firstOf(view.list('group'), record => checkGroup(view, person, contextOf(record).name))
}
