import { addressNamed } from '../../../actors/vocabulary/address.ts'
import { contextOf, isIn } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import { isStrict } from './access.ts'
import type { Person } from './person.ts'
import { type NamespaceSpec, type Role, ROLES } from './vocabulary.ts'

export interface Namespace {
  readonly path: string
  readonly spec: NamespaceSpec
}

/** With strict access, a path in no Namespace is in this one. Nobody has a role in it. */
export const OUTSIDE: Namespace = { path: '/', spec: { approvals: 0 } }

/**
 * The namespaces that a path is in, the nearest first, up to one that inherits nothing. Those of `instead` are as they
 * say there.
 */
export function namespacesOf(
  view: StateView,
  path: string,
  instead: ReadonlyMap<string, NamespaceSpec> = new Map(),
): readonly Namespace[] {
  const found: Namespace[] = []
  const hasAny = view.count('namespace') + instead.size > 0
  for (let at = hasAny ? path : ''; at !== ''; at = at.slice(0, at.lastIndexOf('/'))) {
    const spec = instead.get(at) ?? declaredAt(view, at)
    if (spec === undefined) continue
    found.push({ path: at, spec })
    if (spec.inherit === false) break
  }
  return found.length === 0 && isStrict(view) ? [OUTSIDE] : found
}

/** The rules at a path, each with the namespace that names it, from the top. `inherit: false` sheds none. */
export function rulesAt(
  view: StateView,
  path: string,
  instead: ReadonlyMap<string, NamespaceSpec> = new Map(),
): readonly { readonly rule: string; readonly namespace: string }[] {
  const found: { readonly rule: string; readonly namespace: string }[] = []
  for (let at = path; at !== ''; at = at.slice(0, at.lastIndexOf('/'))) {
    const { rules = [] } = instead.get(at) ?? declaredAt(view, at) ?? {}
    found.unshift(...rules.map(rule => ({ rule, namespace: at })))
  }
  return found
}

function declaredAt(view: StateView, path: string): NamespaceSpec | undefined {
  const record = view.get(addressNamed('namespace', path))
  if (record === undefined || isIn(record, 'deleted')) return undefined
  return contextOf(record).spec as unknown as NamespaceSpec
}

/** Where namespaces are declared now. */
export function namespacePaths(view: StateView): readonly string[] {
  return view
    .list('namespace')
    .filter(record => !isIn(record, 'deleted'))
    .map(record => contextOf(record).name)
}

/** The highest role that a person has in any of these namespaces. */
export function roleIn(namespaces: readonly Namespace[], person: Person): Role | undefined {
  if (person.isOperator || namespaces.some(({ path }) => path === person.adminOf)) return 'admin'
  const has = (role: Role): boolean =>
    namespaces.some(({ spec }) => spec.roles?.[role]?.some(team => person.teams.has(team)))
  const role = ROLES.findLast(has)
  return role !== undefined && person.isReader ? 'viewer' : role
}

export function isAtLeast(role: Role | undefined, needed: Role): boolean {
  return role !== undefined && ROLES.indexOf(role) >= ROLES.indexOf(needed)
}

/** Approvals that a change needs: as the nearest namespace says that says anything, otherwise one. */
export function approvalsIn(namespaces: readonly Namespace[]): number {
  if (namespaces.length === 0) return 0
  return namespaces.find(({ spec }) => spec.approvals !== undefined)?.spec.approvals ?? 1
}

/** Whether to go back is a change like any other. */
export function needsApprovalToGoBack(namespaces: readonly Namespace[]): boolean {
  return namespaces.find(({ spec }) => spec.rollback !== undefined)?.spec.rollback === 'approval'
}

/** The path of the schema that a ConfigSet has to fit: of the nearest namespace that names one for it. */
export function schemaPathFor(namespaces: readonly Namespace[], path: string): string | undefined {
  for (const { path: at, spec } of namespaces) {
    const { schema } = spec
    if (typeof schema === 'string') return schema
    const named = schema?.[path.slice(at.length + 1)]
    if (named !== undefined) return named
  }
  return undefined
}
