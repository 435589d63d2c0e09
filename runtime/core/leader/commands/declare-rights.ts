// Access rules for commands that change what is declared.

import { addressNamed } from '../../../../actors/vocabulary/address.ts'
import { groupAddress, jobAddress, stackAddress } from '../../../../actors/vocabulary/addresses.ts'
import { digestOf } from '../../../../actors/vocabulary/canonical/digest.ts'
import { SINCE } from '../../../../actors/vocabulary/fold-version.ts'
import type { InputRefusal } from '../../../../actors/vocabulary/instruction.ts'
import { isSameSelector } from '../../../../actors/vocabulary/node-labels.ts'
import {
  approvalsIn,
  isAtLeast,
  namespacePaths,
  namespacesOf,
  needsApprovalToGoBack,
  roleIn,
  rulesAt,
} from '../../governance/namespaces.ts'
import { type Person, personOf } from '../../governance/person.ts'
import { contextAt, contextOf } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import {
  type DeclareBody,
  type DocumentChange,
  type GroupChange,
  type PlacedOrder,
  replacedJobs,
  ROLLBACK_ACTION,
  rollingGroups,
  SEAL_ACTION,
} from './declare-body.ts'
import { checkGroup, setsOf } from './group-rights.ts'
import { checkSelectsMachines } from './machine-rights.ts'
import { quotaAt } from './quotas.ts'
import { checkEditor, checkPaths, firstOf, lacks, needsRequest, operatorsOnly } from './role-checks.ts'
import { groupNamed } from '../lookups.ts'
import { SYNC_KIND } from '../synced.ts'
import { checkApprovals } from './approvals.ts'
import { changesWhatRuns, hasSameLayers, wasPublished } from './group-changes.ts'
import { checkCheckOrOffer, checkNewOwner, checkPolicy } from './owner-rights.ts'
import { checkReferences } from './reference-rights.ts'

export function checkDeclared(
  view: StateView,
  person: Person,
  body: DeclareBody,
  foldVersion: number,
): InputRefusal | undefined {
  const { sets, groups, policies, documents = [], retry, request, action } = body
  const superseded =
    body.supersede === true && foldVersion >= SINCE.supersedeNeedsRights
      ? othersRollouts(view, person, body.job.groups)
      : []
  const replaced =
    body.supersede === true && foldVersion >= SINCE.supersedeEndsWaitingJobs
      ? othersWaiting(view, person, body)
      : []
  // Nothing that others agreed to changes by it.
  if (action === SEAL_ACTION) return operatorsOnly(view, person)
  return (
    checkReferences(view, person, body.references ?? []) ??
    firstOf(sets, ({ path, declare }) => {
      const namespaces = namespacesOf(view, path)
      if (namespaces.length === 0) return undefined
      // The route looks at the whole request, of which a part may be there already.
      if (request !== undefined) return undefined
      if (declare === null) return lacks(namespaces, person, 'admin', path)
      if (action === ROLLBACK_ACTION && wasPublished(view, path, declare.digest))
        return (
          lacks(namespaces, person, 'publisher', path) ??
          (needsApprovalToGoBack(namespaces) ? needsRequest(namespaces, path) : undefined)
        )
      return lacks(namespaces, person, 'editor', path) ?? needsRequest(namespaces, path)
    }) ??
    firstOf(groups, group => checkGroupChange(view, person, group, foldVersion)) ??
    firstOf(policies, policy => checkPolicy(view, person, policy)) ??
    firstOf([...retry, ...superseded, ...replaced], group => checkGroup(view, person, group)) ??
    firstOf(documents, change => checkDocument(view, person, change)) ??
    firstOf(documents, change => checkQuota(view, person, change) ?? checkLabels(view, person, change)) ??
    firstOf(body.orders ?? [], placed => checkOrder(view, person, placed)) ??
    checkApprovals(view, person, body)
  )
}

/** A kind that has no rule here is for operators. */
function checkDocument(view: StateView, person: Person, change: DocumentChange): InputRefusal | undefined {
  switch (change.kind) {
    case 'namespace':
    case 'schema':
      return checkAdmin(view, person, change.name)
    case 'rule':
      return checkRule(view, person, change.name)
    case 'check':
    case 'offer':
      return checkCheckOrOffer(view, person, change)
    // `checkOrder` decides about a deployment, and `checkSources` about a Source. Only a Source writes its sync record.
    case 'deployment':
    case 'source':
    case SYNC_KIND:
      return undefined
    default:
      return operatorsOnly(view, person)
  }
}

function checkAdmin(view: StateView, person: Person, path: string): InputRefusal | undefined {
  const namespaces = namespacesOf(view, path)
  return namespaces.length === 0 ? operatorsOnly(view, person) : lacks(namespaces, person, 'admin', path)
}

/** A namespace above may name a rule that lies below it. Then the admins below must not weaken that rule. */
function checkRule(view: StateView, person: Person, path: string): InputRefusal | undefined {
  const above = rulesAt(view, path).flatMap(({ rule, namespace }) => (rule === path ? [namespace] : []))
  return firstOf([path, ...above], at => checkAdmin(view, person, at))
}

/** A quota binds the admins of its namespace too, so it is set from the namespace above. */
function checkQuota(view: StateView, person: Person, { kind, name, declare }: DocumentChange) {
  if (kind !== 'namespace' || digestOf(quotaAt(view, name) ?? {}) === digestOf(declare?.spec['quota'] ?? {}))
    return undefined
  const above = namespacesOf(view, name.slice(0, name.lastIndexOf('/')))
  if (person.isOperator || isAtLeast(roleIn(above, person), 'admin')) return undefined
  const message = `${person.principal} may not change the quota of ${name}: this requires an admin of a parent Namespace, or an operator`
  return { code: 'KONOR_ENGINE_DENIED', message, details: { path: name, needed: 'admin' } } as const
}

/** Rules read the labels of namespaces, so these are for the admins of every namespace above that names a rule. */
function checkLabels(view: StateView, person: Person, { kind, name, declare }: DocumentChange) {
  const before = contextAt(view, addressNamed('namespace', name))
  const labels = before === undefined || before.head.deleted ? {} : before.labels
  if (kind !== 'namespace' || digestOf(labels) === digestOf(declare?.labels ?? {})) return undefined
  const refusal = firstOf(rulesAt(view, name), ({ namespace }) => checkAdmin(view, person, namespace))
  return refusal && { ...refusal, message: `rules depend on the labels of ${name}: ${refusal.message}` }
}

/** One wrong letter in a path must not lead past every quota and rule. */
function checkPlace(view: StateView, person: Person, path: string): InputRefusal | undefined {
  const isFree = namespacesOf(view, path).length === 0 && view.get(stackAddress(path)) === undefined
  if (!isFree || person.isOperator) return undefined
  const hasLimits = (at: string): boolean => quotaAt(view, at) !== undefined || rulesAt(view, at).length > 0
  if (!namespacePaths(view).some(hasLimits)) return undefined
  const message = `${path} is in no Namespace, and this cluster has quotas or rules: deploy below a path that konor whoami lists`
  return { code: 'KONOR_ENGINE_DENIED', message, details: { path } }
}

/** Approvals are given later, to its plan. Its outputs add keys to the groups that it is for. */
export function checkOrder(
  view: StateView,
  person: Person,
  { path, order }: PlacedOrder,
): InputRefusal | undefined {
  const declared = contextAt(view, stackAddress(path))?.declared
  const before = declared?.spec.for ?? []
  // A state or a release name decides which existing resources the runner's credentials act on.
  const isAdoption =
    order.state !== undefined || (order.flags?.adopt ?? declared?.flags?.adopt) !== declared?.flags?.adopt
  const mayAddKeys = (set: string): boolean => {
    const namespaces = namespacesOf(view, set)
    return approvalsIn(namespaces) === 0 && checkEditor(view, person, set) === undefined
  }
  const added = order.to === 'change' ? (order.spec.for ?? []).filter(group => !before.includes(group)) : []
  return (
    (order.isForgetting || isAdoption ? checkPaths(view, person, [path]) : checkEditor(view, person, path)) ??
    checkPlace(view, person, path) ??
    firstOf(added, group =>
      setsOf(view, group).some(mayAddKeys) ? undefined : checkGroup(view, person, group),
    )
  )
}

function checkGroupChange(
  view: StateView,
  person: Person,
  group: GroupChange,
  foldVersion: number,
): InputRefusal | undefined {
  const before = groupNamed(view, group.name)
  const isReselected = !isSameSelector(before?.selector, group.selector)
  // A pipeline that repeats its manifests changes nothing of the group.
  if (before !== undefined && !isReselected && hasSameLayers(before, group)) {
    const isSame = !changesWhatRuns(before, group) && digestOf(before.labels) === digestOf(group.labels)
    if (isSame || foldVersion < SINCE.groupTraitsNeedRights) return undefined
  }
  // The layers of an owned group were authorized as references. They reach nobody new while owner and selector stay.
  const staysOwned = !isReselected && group.namespace !== undefined && group.namespace === before?.namespace
  return (
    (isReselected ? checkSelectsMachines(view, person, group.selector) : undefined) ??
    checkGroup(view, person, group.name) ??
    checkNewOwner(view, person, group.namespace) ??
    (staysOwned ? undefined : checkPaths(view, person, group.sets))
  )
}

/** Groups in which a change of somebody else is being rolled out. */
function othersRollouts(view: StateView, person: Person, groups: readonly string[]): readonly string[] {
  return rollingGroups(view, groups).filter(name => {
    const record = view.get(groupAddress(name))
    const holder = record === undefined ? null : contextOf(record).holder
    const job = holder === null ? undefined : view.get(jobAddress(holder))
    return job === undefined || personOf(view, contextOf(job).by).identity !== person.identity
  })
}

/** The groups of jobs of somebody else that wait, and that would be over. */
function othersWaiting(view: StateView, person: Person, body: DeclareBody): readonly string[] {
  return replacedJobs(view, body)
    .map(record => contextOf(record))
    .filter(({ by }) => personOf(view, by).identity !== person.identity)
    .flatMap(({ groups }) => groups)
}
