// Access rules for a Policy, Check, Offer or Source. If it has an owning Namespace, only that Namespace's publishers
// may change it.

import { type Address, addressNamed, documentAddress } from '../../../../actors/domain/address.ts'
import { policyAddress } from '../../../../actors/domain/addresses.ts'
import type { InputRefusal } from '../../../../actors/domain/instruction.ts'
import { isPreset } from '../../../../actors/domain/policy-presets.ts'
import { referencedPolicies } from '../../../../policies/resolve-policy.ts'
import { findMap } from '../../../lib/collections/find-map.ts'
import { hasOwnership, ownerOf } from '../../governance/access.ts'
import { type User, userOf } from '../../governance/user.ts'
import { contextAt, contextOf, isDone } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { declaredPolicy, groupsUsing, usersOfPolicies } from '../state-queries.ts'
import { changesPolicy, type DocumentChange, type PolicyChange } from './declare-body.ts'
import { checkGroup } from './group-rights.ts'
import { checkPaths, operatorsOnly } from './role-checks.ts'

type MaybeRefusal = InputRefusal | undefined

/** Checks the caller's role in the owning Namespace. Falls back to `unowned` if there is no owner. */
function checkOwner(
  view: StateView,
  person: User,
  address: Address,
  unowned: () => MaybeRefusal,
): MaybeRefusal {
  const owner = ownerOf(view, address)
  return owner === undefined ? unowned() : checkPaths(view, person, [owner])
}

/** Only a publisher of a Namespace can make it the owner of a document. */
export function checkNewOwner(view: StateView, person: User, owner: string | undefined): MaybeRefusal {
  return owner === undefined ? undefined : checkPaths(view, person, [owner])
}

export function checkPolicy(view: StateView, person: User, policy: PolicyChange): MaybeRefusal {
  if (!changesPolicy(view, policy)) return undefined
  const isNew = declaredPolicy(view, policy.name) === undefined
  const isNewAndOwned = isNew && policy.namespace !== undefined
  return (
    (isNew && isPreset(policy.name) ? checkBuiltInUsers(view, person, policy.name) : undefined) ??
    (isNewAndOwned ? undefined : checkPolicyOwner(view, person, policy.name)) ??
    checkNewOwner(view, person, policy.namespace)
  )
}

/**
 * A new Policy with a built-in name changes every group and policy that names the built-in one. Older journals have no
 * such users, because a name had to be declared before its use.
 */
function checkBuiltInUsers(view: StateView, person: User, name: string): MaybeRefusal {
  const chained = view
    .list('policy')
    .filter(one => !isDone(one) && referencedPolicies(contextOf(one).with).includes(name))
  const refusal =
    findMap(groupsUsing(view, name), group => checkGroup(view, person, group.name)) ??
    findMap(chained, one => checkPolicyOwner(view, person, contextOf(one).name))
  const message = `a Policy named ${name} would replace the built-in policy that other teams use: choose another name`
  return refusal && { code: 'KONOR_ENGINE_DENIED', message, details: { needed: 'admin' } }
}

export function checkPolicyDeletion(
  view: StateView,
  person: User,
  { policy }: { readonly policy: string },
): MaybeRefusal {
  return hasOwnership(view) ? checkPolicyOwner(view, person, policy) : undefined
}

/** Without an owner, a policy belongs to the groups and offers that use it. An unused one belongs to its author. */
export function checkPolicyOwner(view: StateView, person: User, name: string): MaybeRefusal {
  return checkOwner(view, person, policyAddress(name), () => {
    const { groups, offers } = usersOfPolicies(view, [name])
    const ofGroups = findMap(groups, group => checkGroup(view, person, group))
    if (ofGroups !== undefined || !hasOwnership(view) || person.isOperator) return ofGroups
    if (groups.length + offers.length > 0) return findMap(offers, offer => checkOffer(view, person, offer))
    const author = declaredPolicy(view, name)?.by
    const isOwn = author === undefined || userOf(view, author).identity === person.identity
    if (isOwn && !person.isStrict) return undefined
    const who = person.isStrict ? 'an operator' : `${author} or an operator`
    const message = `policy ${name} has no owner and is unused, so only ${who} may change it: set metadata.namespace to give it an owner`
    return { code: 'KONOR_ENGINE_DENIED', message, details: { needed: 'admin' } }
  })
}

/** An offer is code that runners execute with cloud credentials. */
export function checkOffer(view: StateView, person: User, name: string): MaybeRefusal {
  const address = addressNamed('offer', name)
  return checkOwner(view, person, address, () => {
    const team = contextAt(view, address)?.spec['owner']
    return typeof team === 'string' && person.teams.has(team) ? undefined : operatorsOnly(view, person)
  })
}

/** Authorizes a change to a document that a Namespace can own. `unowned` decides if the document has no owner. */
export function checkOwnedDocument(
  view: StateView,
  person: User,
  { kind, name, declare }: DocumentChange,
  unowned: () => MaybeRefusal,
): MaybeRefusal {
  const address = documentAddress(kind, name)
  const isNew = contextAt(view, address)?.head.deleted !== false
  if (isNew && declare?.namespace !== undefined) return checkNewOwner(view, person, declare.namespace)
  return checkOwner(view, person, address, unowned) ?? checkNewOwner(view, person, declare?.namespace)
}
