// Approvals cover a group's values, selector and policy, regardless of which document is edited.

import { type Address, addressNamed, kindOf, pathAfterKind } from '../../../../actors/domain/address.ts'
import { groupAddress, policyAddress, deploymentStateAddress } from '../../../../actors/domain/addresses.ts'
import type { InputRefusal } from '../../../../actors/domain/instruction.ts'
import { isSameSelector } from '../../../../actors/domain/node-labels.ts'
import { checksNamedBy } from '../../../../policies/kit/check-options.ts'
import { findMap } from '../../../lib/collections/find-map.ts'
import { hasOwnership, ownerOf } from '../../governance/access.ts'
import {
  approvalsIn,
  type Namespace,
  namespacesOf,
  rollbackNeedsApproval,
} from '../../governance/namespaces.ts'
import type { User } from '../../governance/user.ts'
import type { NamespaceSpec } from '../../governance/vocabulary.ts'
import { contextAt, liveContexts } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { groupNamed, groupsLayering, pathsOf, usersOfPolicies } from '../state-queries.ts'
import {
  changesPolicy,
  type DeclareBody,
  type PlacedOrder,
  ROLLBACK_ACTION,
  UNDO_ACTION,
} from './declare-body.ts'
import { changesWhatRuns, wasPublished } from './group-changes.ts'
import { nodesIn } from './in-use.ts'
import { checkPaths } from './role-checks.ts'
import { APPLY_BY_REQUEST, approvalAdvice } from './approval-advice.ts'

type MaybeRefusal = InputRefusal | undefined
type Changes = Pick<DeclareBody, 'sets' | 'groups' | 'policies' | 'documents' | 'references'>

/** Maps the path of each Namespace that requires approvals to one of its affected groups or documents. */
type AffectedByNamespace = ReadonlyMap<string, Address>

/** Returns the Namespaces that must approve these changes, because their documents or groups are affected. */
export function affectedBy(view: StateView, changes: Changes): AffectedByNamespace {
  const { sets, groups, documents = [], references = [] } = changes
  const policies = changes.policies.filter(policy => changesPolicy(view, policy)).map(({ name }) => name)
  const checks = documents.filter(({ kind }) => kind === 'check').map(({ name }) => name)
  const users = usersOfPolicies(view, [...policies, ...policiesUsingChecks(view, checks)])
  const respecified = groups.filter(group => changesWhatRuns(groupNamed(view, group.name), group))
  const reached = new Set([
    ...sets.flatMap(({ path }) => groupsLayering(view, path).map(({ name }) => name)),
    ...respecified.map(({ name }) => name),
    ...users.groups,
    // Runners execute the code of the offers that name them.
    ...references.flatMap(({ to, needs }) =>
      needs === 'control' && kindOf(to) === 'group' ? pathAfterKind(to) : [],
    ),
  ])
  const owned = [
    ...policies.map(policyAddress),
    ...users.offers.map(name => addressNamed('offer', name)),
    ...documents.map(({ kind, name }) => addressNamed(kind, name)),
  ]
  return protectedNamespaces(view, [
    ...[...reached].map(name => [groupAddress(name), pathsOfGroup(view, name)] as const),
    ...respecified.map(({ name, sets, namespace }) => [groupAddress(name), [...sets, namespace]] as const),
    ...owned.map(address => [address, [ownerOf(view, address)]] as const),
    // A new Policy or Check has no effect until it is used. A new Offer can be deployed immediately.
    ...documents
      .filter(({ kind }) => kind === 'offer')
      .map(({ name, declare }) => [addressNamed('offer', name), [declare?.namespace]] as const),
  ])
}

function pathsOfGroup(view: StateView, name: string): readonly (string | undefined)[] {
  const group = groupNamed(view, name)
  return group === undefined ? [] : [group.namespace, ...pathsOf(group)]
}

export function policiesUsingChecks(view: StateView, checks: readonly string[]): readonly string[] {
  if (checks.length === 0) return []
  return liveContexts(view.list('policy'))
    .filter(one => checksNamedBy(one.with).some(name => checks.includes(name)))
    .map(one => one.name)
}

function protectedNamespaces(
  view: StateView,
  subjects: readonly (readonly [Address, readonly (string | undefined)[]])[],
): AffectedByNamespace {
  const affected = new Map<string, Address>()
  const seen = new Set<string>()
  for (const [subject, paths] of subjects)
    for (const path of paths) {
      if (path === undefined || seen.has(path)) continue
      seen.add(path)
      const namespaces = namespacesOf(view, path)
      if (namespaces[0] !== undefined && approvalsIn(namespaces) > 0)
        affected.set(namespaces[0].path, subject)
    }
  return affected
}

/** Operators are exempt from these rules, because they can change the Namespaces that require approvals. */
function isExempt(view: StateView, person: User): boolean {
  return person.isOperator || !hasOwnership(view)
}

/** Denies a direct change that requires a change request. `whyPublishRefused` counts the approvals of a request. */
export function checkApprovals(view: StateView, person: User, body: DeclareBody): MaybeRefusal {
  if (isExempt(view, person) || body.request !== undefined) return undefined
  const isRollback =
    body.action === UNDO_ACTION ||
    (body.action === ROLLBACK_ACTION &&
      body.sets.every(
        ({ path, declare }) => declare !== null && wasPublished(view, body.job, path, declare.digest),
      ))
  return (
    findMap([...affectedBy(view, body)], ([path, subject]) => {
      const isInstant = isRollback && !rollbackNeedsApproval(namespacesOf(view, path))
      if (isInstant && checkPaths(view, person, [path]) === undefined) return undefined
      const how = isInstant
        ? `an undo without approvals needs the publisher role at ${path}`
        : approvalAdvice(body)
      return requestNeeded(view, path, `this changes ${subject}`, how)
    }) ??
    (body.action === UNDO_ACTION ? checkRestoredSpecs(view, body) : undefined) ??
    findMap(body.orders ?? [], order => checkOutputs(view, order)) ??
    checkNotLowered(view, body)
  )
}

/** An instant rollback covers values and layers. A selector or a policy needs the approvals of a direct change. */
function checkRestoredSpecs(view: StateView, { groups, policies }: DeclareBody): MaybeRefusal {
  const changed = groups.filter(({ name, policy, selector }) => {
    const before = groupNamed(view, name)
    return before?.policy !== policy || !isSameSelector(before.selector, selector)
  })
  return findMap([...affectedBy(view, { sets: [], groups: changed, policies })], ([path, subject]) =>
    requestNeeded(view, path, `this changes ${subject}`, APPLY_BY_REQUEST),
  )
}

/** Deleting a group removes its configuration from its nodes. */
export function checkDeletionApproved(view: StateView, person: User, group: string): MaybeRefusal {
  if (isExempt(view, person) || nodesIn(view, group).length === 0) return undefined
  const [path] = protectedNamespaces(view, [[groupAddress(group), pathsOfGroup(view, group)]]).keys()
  const how = 'remove its nodes first, or ask an operator'
  return path === undefined ? undefined : requestNeeded(view, path, `group ${group} has nodes`, how)
}

/** A deployment's outputs are values of the groups that layer them, so the same users must approve its plans. */
export function checkOutputs(view: StateView, { path, order }: PlacedOrder): MaybeRefusal {
  const before = contextAt(view, deploymentStateAddress(path))?.declared.spec.for ?? []
  const wanted = order.to === 'change' ? (order.spec.for ?? []) : []
  const groups = [...before, ...wanted, ...groupsLayering(view, path).map(({ name }) => name)]
  const own = namespacesOf(view, path)
  const affected = protectedNamespaces(
    view,
    groups.map(name => [groupAddress(name), pathsOfGroup(view, name)]),
  )
  return findMap([...affected], ([at, subject]) => {
    const theirs = namespacesOf(view, at)
    const isRelated = own.some(one => one.path === at) || theirs.some(one => one.path === own[0]?.path)
    if (isRelated && approvalsIn(own) >= approvalsIn(theirs)) return undefined
    return requestNeeded(
      view,
      at,
      `the outputs of ${path} change ${subject}`,
      `deploy it below ${at}, or ask an operator`,
    )
  })
}

/** Otherwise an admin could turn approvals off, change a value and turn them on again. */
function checkNotLowered(view: StateView, { documents = [] }: DeclareBody): MaybeRefusal {
  const changes = documents.filter(({ kind }) => kind === 'namespace')
  const instead = new Map(
    changes.flatMap(({ name, declare }) =>
      declare === null ? [] : [[name, declare.spec as NamespaceSpec] as const],
    ),
  )
  return findMap(changes, ({ name, declare }) => {
    const before = namespacesOf(view, name)
    const after = namespacesOf(view, declare === null ? name.slice(0, name.lastIndexOf('/')) : name, instead)
    if (
      approvalsIn(after) >= approvalsIn(before) &&
      approvalsForRollback(after) >= approvalsForRollback(before)
    )
      return undefined
    const message = `this would lower the approvals that changes or rollbacks need at ${name}: only an operator may do that`
    return { code: 'KONOR_ENGINE_DENIED', message, details: { path: name, needed: 'admin' } }
  })
}

function approvalsForRollback(namespaces: readonly Namespace[]): number {
  return rollbackNeedsApproval(namespaces) ? approvalsIn(namespaces) : 0
}

function requestNeeded(view: StateView, path: string, what: string, how: string): InputRefusal {
  const approvals = approvalsIn(namespacesOf(view, path))
  const count = approvals === 1 ? 'an approval' : `${approvals} approvals`
  const message = `${what}, and ${path} requires ${count} for that: ${how}`
  return { code: 'KONOR_REQUEST_NEEDED', message, details: { path, approvals } }
}
