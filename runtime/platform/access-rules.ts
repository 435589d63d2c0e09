// RBAC rules for the platform's documents and commands.
import type { InputRefusal } from '../../actors/domain/instruction.ts'
import { checkOwnedDocument, checkOffer } from '../core/leader/commands/owner-rights.ts'
import { checkedByHandler, checkEditor, checkPaths } from '../core/leader/commands/role-checks.ts'
import { SYNC_KIND } from '../core/governance/sync-state.ts'
import type { StateView } from '../core/kernel/kernel-state.ts'
import type { User } from '../core/governance/user.ts'
import type { DeclareBody, DocumentChange, PlacedOrder } from '../core/leader/commands/declare-body.ts'
import {
  rulesAt,
  namespacesOf,
  isAtLeast,
  roleIn,
  namespacePaths,
  approvalsIn,
} from '../core/governance/namespaces.ts'
import { checkAdmin } from '../core/leader/commands/declare-rights.ts'
import { digestOf } from '../../actors/domain/canonical/digest.ts'
import { findMap } from '../lib/collections/find-map.ts'
import { quotaAt } from './deployments/quotas.ts'
import { contextAt } from '../core/kernel/actor-record.ts'
import { addressNamed, documentAddress } from '../../actors/domain/address.ts'
import { deploymentStateAddress } from '../../actors/domain/addresses.ts'
import { setsOf, checkGroup } from '../core/leader/commands/group-rights.ts'
import { SINCE } from '../../actors/domain/fold-version.ts'
import { checkOutputs } from '../core/leader/commands/approvals.ts'
import { ownerOf } from '../core/governance/access.ts'
import type { DocumentRule } from '../core/leader/commands/command.ts'

type AccessResult = InputRefusal | undefined

export const DOCUMENT_RULES: Readonly<Record<string, DocumentRule>> = {
  rule: (view, person, { name }) => checkRule(view, person, name),
  offer: (view, person, change) =>
    checkOwnedDocument(view, person, change, () => checkOffer(view, person, change.name)),
  // `checkOrder` authorizes a Deployment, and `checkSources` a Source. Only a Source writes its sync record.
  deployment: checkedByHandler,
  source: checkedByHandler,
  [SYNC_KIND]: checkedByHandler,
}

export function checkDeclaration(
  view: StateView,
  person: User,
  { documents = [], orders = [] }: DeclareBody,
): AccessResult {
  return (
    findMap(documents, change => checkQuota(view, person, change) ?? checkLabels(view, person, change)) ??
    findMap(orders, placed => checkOrder(view, person, placed))
  )
}

/** A parent Namespace may reference a rule below it. The admins of the child must not be able to weaken that rule. */
function checkRule(view: StateView, person: User, path: string): InputRefusal | undefined {
  const above = rulesAt(view, path).flatMap(({ rule, namespace }) => (rule === path ? [namespace] : []))
  return findMap([path, ...above], at => checkAdmin(view, person, at))
}

/** A quota also binds the admins of its Namespace, so only admins of a parent Namespace can set it. */
function checkQuota(view: StateView, person: User, { kind, name, declare }: DocumentChange) {
  if (kind !== 'namespace' || digestOf(quotaAt(view, name) ?? {}) === digestOf(declare?.spec['quota'] ?? {}))
    return undefined
  const above = namespacesOf(view, name.slice(0, name.lastIndexOf('/')))
  if (person.isOperator || isAtLeast(roleIn(above, person), 'admin')) return undefined
  const message = `${person.principal} may not change the quota of ${name}: this requires an admin of a parent Namespace, or an operator`
  return { code: 'KONOR_ENGINE_DENIED', message, details: { path: name, needed: 'admin' } } as const
}

/**
 * Rules read Namespace labels, so a label change requires the admin role in every parent Namespace that references a
 * rule.
 */
function checkLabels(view: StateView, person: User, { kind, name, declare }: DocumentChange) {
  const before = contextAt(view, addressNamed('namespace', name))
  const labels = before === undefined || before.head.deleted ? {} : before.labels
  if (kind !== 'namespace' || digestOf(labels) === digestOf(declare?.labels ?? {})) return undefined
  const refusal = findMap(rulesAt(view, name), ({ namespace }) => checkAdmin(view, person, namespace))
  return refusal && { ...refusal, message: `rules depend on the labels of ${name}: ${refusal.message}` }
}

/** A typo in a path must not bypass every quota and rule. */
function checkInNamespace(view: StateView, person: User, path: string): InputRefusal | undefined {
  const isFree = namespacesOf(view, path).length === 0 && view.get(deploymentStateAddress(path)) === undefined
  if (!isFree || person.isOperator) return undefined
  const hasLimits = (at: string): boolean => quotaAt(view, at) !== undefined || rulesAt(view, at).length > 0
  if (!namespacePaths(view).some(hasLimits)) return undefined
  const message = `${path} is in no Namespace, and this cluster has quotas or rules: deploy below a path that konor whoami lists`
  return { code: 'KONOR_ENGINE_DENIED', message, details: { path } }
}

/**
 * Authorizes a deployment operation, whose outputs add keys to its target groups. Approvals apply later, to its plan.
 */
export function checkOrder(
  view: StateView,
  person: User,
  { path, order }: PlacedOrder,
): InputRefusal | undefined {
  const declared = contextAt(view, deploymentStateAddress(path))?.declared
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
    checkInNamespace(view, person, path) ??
    findMap(added, group =>
      setsOf(view, group).some(mayAddKeys) ? undefined : checkGroup(view, person, group),
    )
  )
}

export function checkControlDeployment(
  view: StateView,
  person: User,
  { path, action }: { readonly path: string; readonly action: string },
  foldVersion: number,
): AccessResult {
  if (action === 'abort') return checkEditor(view, person, path)
  const order = contextAt(view, deploymentStateAddress(path))?.order ?? null
  const isExempt = order === null || person.isOperator || foldVersion < SINCE.outputsNeedOperator
  return checkPaths(view, person, [path]) ?? (isExempt ? undefined : checkOutputs(view, { path, order }))
}

export function checkUpgrade(
  view: StateView,
  person: User,
  { offer }: { readonly offer: string },
): AccessResult {
  const refusal = checkOffer(view, person, offer)
  if (ownerOf(view, addressNamed('offer', offer)) !== undefined) return refusal
  const owner = contextAt(view, addressNamed('offer', offer))?.spec['owner']
  const who =
    typeof owner === 'string'
      ? `its owner, team ${owner}`
      : 'the root key or an operator, because it has no owner'
  const message = `${person.principal} may not control the upgrades of ${offer}: this requires ${who}`
  return refusal && { ...refusal, message }
}

/** The preceding dry run authorized the whole operation. This rule covers a role that was revoked since. */
export function checkPreview(view: StateView, person: User, { path }: { readonly path: string }) {
  return checkEditor(view, person, path)
}

/**
 * A Source reads files on central and acts as an admin of its owning Namespace. That Namespace's admins may delete it
 * and change its branch and interval, but not its location.
 */
export function ownsSourceChange(view: StateView, person: User, { name, declare }: DocumentChange): boolean {
  const address = documentAddress('source', name)
  const owner = ownerOf(view, address)
  if (owner === undefined || checkPaths(view, person, [owner], 'admin') !== undefined) return false
  const place = (spec: NonNullable<DocumentChange['declare']>['spec']): string =>
    digestOf({ ...spec, branch: null, interval: null })
  return (
    declare === null ||
    (declare.namespace === owner && place(declare.spec) === place(contextAt(view, address)?.spec ?? {}))
  )
}
