import { addressNamed } from '../../../actors/domain/address.ts'
import { contextOf, isInState } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import { isStrict, declaredDocuments } from './access.ts'
import type { User } from './user.ts'
import { type NamespaceSpec, type Role, ROLES } from './vocabulary.ts'

export interface Namespace {
  readonly path: string
  readonly spec: NamespaceSpec
}

/** With strict access, this Namespace contains every path that no other does. It grants no roles. */
export const FALLBACK_NAMESPACE: Namespace = { path: '/', spec: { approvals: 0 } }

/**
 * Returns the Namespaces that contain a path, nearest first, up to one with `inherit: false`. Specs in `overrides`
 * replace the stored ones.
 */
export function namespacesOf(
  view: StateView,
  path: string,
  overrides: ReadonlyMap<string, NamespaceSpec> = new Map(),
): readonly Namespace[] {
  const found: Namespace[] = []
  const hasAny = view.count('namespace') + overrides.size > 0
  for (let at = hasAny ? path : ''; at !== ''; at = at.slice(0, at.lastIndexOf('/'))) {
    const spec = overrides.get(at) ?? declaredAt(view, at)
    if (spec === undefined) continue
    found.push({ path: at, spec })
    if (spec.inherit === false) break
  }
  return found.length === 0 && isStrict(view) ? [FALLBACK_NAMESPACE] : found
}

/** Returns the Namespaces that decide what a user may do at a path. Without any, the user may do everything. */
export function namespacesFor(view: StateView, person: User, path: string): readonly Namespace[] {
  const found = namespacesOf(view, path)
  return found.length === 0 && person.isStrict ? [FALLBACK_NAMESPACE] : found
}

/**
 * Returns the rules at a path with the Namespace that names each, outermost first. `inherit: false` does not exclude
 * rules.
 */
export function rulesAt(
  view: StateView,
  path: string,
  overrides: ReadonlyMap<string, NamespaceSpec> = new Map(),
): readonly { readonly rule: string; readonly namespace: string }[] {
  const found: { readonly rule: string; readonly namespace: string }[] = []
  for (let at = path; at !== ''; at = at.slice(0, at.lastIndexOf('/'))) {
    const { rules = [] } = overrides.get(at) ?? declaredAt(view, at) ?? {}
    found.unshift(...rules.map(rule => ({ rule, namespace: at })))
  }
  return found
}

function declaredAt(view: StateView, path: string): NamespaceSpec | undefined {
  const record = view.get(addressNamed('namespace', path))
  if (record === undefined || isInState(record, 'deleted')) return undefined
  return contextOf(record).spec as unknown as NamespaceSpec
}

/** Returns the paths of all declared Namespaces. */
export function namespacePaths(view: StateView): readonly string[] {
  return declaredDocuments(view, 'namespace').map(({ name }) => name)
}

/** Whether the user has a role in every Namespace. One that inherits from a checked parent needs no check. */
export function hasRoleEverywhere(view: StateView, person: User, needed: Role): boolean {
  const checked = new Set<string>()
  return declaredDocuments(view, 'namespace').every(({ name, spec }) => {
    const { inherit } = spec as unknown as NamespaceSpec
    if (inherit !== false && checked.has(name.slice(0, name.lastIndexOf('/')))) checked.add(name)
    else if (isAtLeast(roleIn(namespacesOf(view, name), person), needed)) checked.add(name)
    return checked.has(name)
  })
}

/** Returns the user's highest role in any of these Namespaces. */
export function roleIn(namespaces: readonly Namespace[], person: User): Role | undefined {
  if (person.isOperator || namespaces.some(({ path }) => path === person.adminOf)) return 'admin'
  const has = (role: Role): boolean =>
    namespaces.some(({ spec }) => spec.roles?.[role]?.some(team => person.teams.has(team)))
  const role = ROLES.findLast(has)
  return role !== undefined && person.isReader ? 'viewer' : role
}

export function isAtLeast(role: Role | undefined, needed: Role): boolean {
  return role !== undefined && ROLES.indexOf(role) >= ROLES.indexOf(needed)
}

/**
 * Returns the number of approvals that a change requires. The nearest Namespace that sets it wins, and the default is
 * one.
 */
export function approvalsIn(namespaces: readonly Namespace[]): number {
  if (namespaces.length === 0) return 0
  return namespaces.find(({ spec }) => spec.approvals !== undefined)?.spec.approvals ?? 1
}

/** Returns true if a rollback requires approvals like any other change. */
export function rollbackNeedsApproval(namespaces: readonly Namespace[]): boolean {
  return namespaces.find(({ spec }) => spec.rollback !== undefined)?.spec.rollback === 'approval'
}
