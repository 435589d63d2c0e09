// Access rules for commands that change the declared state.

import { jobAddress } from '../../../../actors/domain/addresses.ts'
import { digestOf } from '../../../../actors/domain/canonical/digest.ts'
import { SINCE } from '../../../../actors/domain/fold-version.ts'
import type { InputRefusal } from '../../../../actors/domain/instruction.ts'
import { isSameSelector } from '../../../../actors/domain/node-labels.ts'
import { findMap } from '../../../lib/collections/find-map.ts'
import { namespacesFor, namespacesOf, rollbackNeedsApproval } from '../../governance/namespaces.ts'
import { type User, userOf } from '../../governance/user.ts'
import { contextOf, contextAt } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import {
  type DeclareBody,
  type DocumentChange,
  type GroupChange,
  replacedJobs,
  ROLLBACK_ACTION,
  SEAL_ACTION,
  UNDO_ACTION,
  type AddedReference,
} from './declare-body.ts'
import { checkGroup } from './group-rights.ts'
import { checkSelectsMachines } from './machine-rights.ts'
import { checkPaths, requireRole, needsRequest, operatorsOnly } from './role-checks.ts'
import { groupNamed } from '../state-queries.ts'
import { checkApprovals } from './approvals.ts'
import { changesWhatRuns, hasSameLayers, wasPublished } from './group-changes.ts'
import { checkNewOwner, checkPolicy, checkPolicyOwner, checkOwnedDocument } from './owner-rights.ts'
import type { FoldHooks } from './command.ts'
import { jobsInGroup } from './waits.ts'
import { type Address, kindOf, pathAfterKind } from '../../../../actors/domain/address.ts'
import { groupPaths, ownerOf } from '../../governance/access.ts'
import { approvalAdvice, rollbackAdvice } from './approval-advice.ts'

const NAMED_BY_PATH = new Set(['configset', 'rule', 'schema'])

export function checkDeclared(
  hooks: readonly FoldHooks[],
  view: StateView,
  person: User,
  body: DeclareBody,
  foldVersion: number,
): InputRefusal | undefined {
  const { sets, groups, policies, documents = [], retry, request, action } = body
  const superseded =
    body.supersede === true && foldVersion >= SINCE.supersedeNeedsRights
      ? groupsWithOthersChanges(view, person, body.job.groups)
      : []
  const replaced =
    body.supersede === true && foldVersion >= SINCE.supersedeEndsWaitingJobs
      ? othersQueuedJobGroups(view, person, body)
      : []
  // An urgent change skips what `promote` and `skip-wait` skip. A change that ignores requests skips a part of that.
  const promoted = body.job?.immediate === 'urgent' || body.job?.ignoresRequests ? body.job.groups : []
  // Resealing changes no approved value.
  if (action === SEAL_ACTION) return operatorsOnly(view, person)
  return (
    (action === UNDO_ACTION ? checkUndo(view, person, body.job.undoes ?? '') : undefined) ??
    checkReferences(view, person, body.references ?? []) ??
    findMap(sets, ({ path, declare }) => {
      const namespaces = namespacesFor(view, person, path)
      if (namespaces.length === 0) return undefined
      // The command checks the whole change request, part of which may already be applied.
      if (request !== undefined) return undefined
      if (action === UNDO_ACTION) return checkRestore(view, person, path)
      if (declare === null) return requireRole(view, namespaces, person, 'admin', path)
      if (action === ROLLBACK_ACTION && wasPublished(view, body.job, path, declare.digest))
        return checkRestore(view, person, path)
      return (
        requireRole(view, namespaces, person, 'editor', path) ??
        needsRequest(namespaces, path, () => approvalAdvice(body))
      )
    }) ??
    findMap(groups, group => checkGroupChange(view, person, group, foldVersion)) ??
    findMap(policies, policy => checkPolicy(view, person, policy)) ??
    findMap([...retry, ...superseded, ...replaced, ...promoted], group => checkGroup(view, person, group)) ??
    findMap(documents, change => checkDocument(hooks, view, person, change)) ??
    findMap(hooks, hook => hook.authorizeDeclaration?.(view, person, body)) ??
    checkApprovals(view, person, body)
  )
}

function checkRestore(view: StateView, person: User, path: string): InputRefusal | undefined {
  const namespaces = namespacesOf(view, path)
  return (
    checkPaths(view, person, [path]) ??
    (rollbackNeedsApproval(namespaces) ? needsRequest(namespaces, path, rollbackAdvice) : undefined)
  )
}

/** Undoing a job needs the right to roll back each path and each group's layers that it changed. */
export function checkUndo(view: StateView, person: User, id: string): InputRefusal | undefined {
  const { touched = [], relayered = [], specs } = contextAt(view, jobAddress(id)) ?? {}
  if (specs !== undefined && touched.length + relayered.length === 0)
    return (
      findMap([...specs.selectors, ...specs.choices], group => checkGroup(view, person, group)) ??
      findMap(specs.policies, policy => checkPolicyOwner(view, person, policy))
    )
  return (
    findMap(touched, path => checkRestore(view, person, path)) ??
    findMap(relayered, group => checkGroup(view, person, group))
  )
}

/** A kind without a rule here is restricted to operators. */
function checkDocument(
  hooks: readonly FoldHooks[],
  view: StateView,
  person: User,
  change: DocumentChange,
): InputRefusal | undefined {
  switch (change.kind) {
    case 'namespace':
    case 'schema':
      return checkAdmin(view, person, change.name)
    // A Check judges the rollouts of every policy that names it, so only operators may change an unowned one.
    case 'check':
      return checkOwnedDocument(view, person, change, () => operatorsOnly(view, person))
    default: {
      const rules = hooks.find(({ documentRules = {} }) => Object.hasOwn(documentRules, change.kind))
      return (rules?.documentRules?.[change.kind] ?? operatorsOnly)(view, person, change)
    }
  }
}

export function checkAdmin(view: StateView, person: User, path: string): InputRefusal | undefined {
  const namespaces = namespacesOf(view, path)
  return namespaces.length === 0
    ? operatorsOnly(view, person)
    : requireRole(view, namespaces, person, 'admin', path)
}

function checkGroupChange(
  view: StateView,
  person: User,
  group: GroupChange,
  foldVersion: number,
): InputRefusal | undefined {
  const before = groupNamed(view, group.name)
  const isReselected = !isSameSelector(before?.selector, group.selector)
  // Reapplying an unchanged group, as CI pipelines do, is a no-op.
  if (before !== undefined && !isReselected && hasSameLayers(before, group)) {
    const isSame = !changesWhatRuns(before, group) && digestOf(before.labels) === digestOf(group.labels)
    if (isSame || foldVersion < SINCE.groupTraitsNeedRights) return undefined
  }
  // The layers of an owned group were authorized as references. They reach no new readers while the owner and selector
  // are unchanged.
  const staysOwned = !isReselected && group.namespace !== undefined && group.namespace === before?.namespace
  return (
    (isReselected ? checkSelectsMachines(view, person, group.selector) : undefined) ??
    checkGroup(view, person, group.name) ??
    checkNewOwner(view, person, group.namespace) ??
    (staysOwned ? undefined : checkPaths(view, person, group.sets))
  )
}

/** Returns the groups that are rolling out another user's change, or in which such a change is waiting. */
function groupsWithOthersChanges(
  view: StateView,
  person: User,
  groups: readonly string[],
): readonly string[] {
  return groups.filter(name =>
    jobsInGroup(view, name).some(id => {
      const job = contextAt(view, jobAddress(id))
      return job === undefined || userOf(view, job.by).identity !== person.identity
    }),
  )
}

/** Returns the groups of other users' queued jobs that this job would supersede. */
function othersQueuedJobGroups(view: StateView, person: User, body: DeclareBody): readonly string[] {
  return replacedJobs(view, body)
    .map(record => contextOf(record))
    .filter(({ by }) => userOf(view, by).identity !== person.identity)
    .flatMap(({ groups }) => groups)
}

/** A document must not grant its author permissions that they lack on the resources that it references. */
function checkReferences(
  view: StateView,
  person: User,
  references: readonly AddedReference[],
): InputRefusal | undefined {
  if (person.isOperator) return undefined
  return findMap(references, ({ from, to, needs }) => {
    if (needs === 'order') return undefined
    const paths = governingPaths(view, person, to)
    if (needs === 'control' && paths.length === 0) {
      const message = `${from} refers to ${to}, which is in no Namespace: only an operator may add that reference`
      return { code: 'KONOR_ENGINE_DENIED', message, details: { address: to, needed: 'admin' } }
    }
    const refusal = checkPaths(view, person, paths, needs === 'viewer' ? 'viewer' : 'publisher')
    return refusal && { ...refusal, message: `${from} refers to ${to}: ${refusal.message}` }
  })
}

/** Returns the paths in Namespaces whose roles govern a resource. */
function governingPaths(view: StateView, person: User, address: Address): readonly string[] {
  const [kind, name, owner] = [kindOf(address), pathAfterKind(address), ownerOf(view, address)]
  const unowned = kind === 'group' ? groupPaths(view, name) : NAMED_BY_PATH.has(kind) ? [`/${name}`] : []
  return (owner === undefined ? unowned : [owner]).filter(
    path => namespacesFor(view, person, path).length > 0,
  )
}
