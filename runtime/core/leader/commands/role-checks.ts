// The building blocks of command authorization. Each check returns a refusal, or undefined if allowed.

import type { InputRefusal } from '../../../../actors/domain/instruction.ts'
import { findMap } from '../../../lib/collections/find-map.ts'
import {
  approvalsIn,
  isAtLeast,
  type Namespace,
  namespacePaths,
  namespacesFor,
  FALLBACK_NAMESPACE,
  roleIn,
} from '../../governance/namespaces.ts'
import { EVERYONE, type User } from '../../governance/user.ts'
import type { Role } from '../../governance/vocabulary.ts'
import type { StateView } from '../../kernel/kernel-state.ts'

/** Decides whether a user may send a command with this body. Returns undefined if allowed. */
export type AccessRule = (
  view: StateView,
  person: User,
  body: never,
  foldVersion: number,
) => InputRefusal | undefined

/** The rule for a command whose handler authorizes the caller. Add a comment that explains how wherever you use it. */
export function checkedByHandler(): undefined {
  return undefined
}

export function checkEditor(view: StateView, person: User, path: string): InputRefusal | undefined {
  return checkPaths(view, person, [path], 'editor')
}

export function checkPaths(
  view: StateView,
  person: User,
  paths: readonly string[],
  needed: Role = 'publisher',
): InputRefusal | undefined {
  return findMap(paths, path => {
    const namespaces = namespacesFor(view, person, path)
    return namespaces.length === 0 ? undefined : requireRole(view, namespaces, person, needed, path)
  })
}

export function operatorsOnly(_: StateView, { principal, isOperator }: User): InputRefusal | undefined {
  if (isOperator) return undefined
  return {
    code: 'KONOR_ENGINE_DENIED',
    message: `${principal} may not do this: it affects the whole cluster, so it requires the root key or an operator. An operator creates such a key with: konor key create NAME --operator`,
    details: { needed: 'admin' },
  }
}

/** Returns a refusal if the user lacks the required role. */
export function requireRole(
  view: StateView,
  namespaces: readonly Namespace[],
  person: User,
  needed: Role,
  path: string,
): InputRefusal | undefined {
  const role = roleIn(namespaces, person)
  if (isAtLeast(role, needed)) return undefined
  if (namespaces[0] === FALLBACK_NAMESPACE) {
    const message = `${path} is in no Namespace, and ${person.principal} needs the ${needed} role there. ${namespaceAdvice(view, person, needed, path)}`
    return { code: 'KONOR_ENGINE_DENIED', message, details: { path, needed, role: null } }
  }
  const owner = namespaces.find(({ spec }) => spec.owner !== undefined)?.spec.owner
  const has = role === undefined ? 'has no role' : `has the ${role} role`
  const hint = owner === undefined ? '' : `: ask ${owner}`
  const grant = `roles: { ${needed}: [${teamOf(person)}] } in the Namespace ${namespaces[0]?.path ?? path}`
  const lack = `${person.principal} ${has} at ${path}, but this requires ${needed}${hint}`
  return {
    code: 'KONOR_ENGINE_DENIED',
    message: `${lack}. An admin grants it with ${grant}`,
    details: { path, needed, role: role ?? null },
  }
}

/** Proposes the widest Namespace from which no other would inherit. If each has an heir, approvals must stay on. */
function namespaceAdvice(view: StateView, person: User, needed: Role, path: string): string {
  const declared = namespacePaths(view)
  const top = [...path.matchAll(/\/[^/]+/g)]
    .map(({ index, 0: segment }) => path.slice(0, index + segment.length))
    .find(prefix => !declared.some(other => other.startsWith(`${prefix}/`)))
  const spec = `{ ${top === undefined ? '' : 'approvals: 0, '}roles: { ${needed}: [${teamOf(person)}] } }`
  const manifest = `{ apiVersion: konorkestra/v1, kind: Namespace, metadata: { path: ${top ?? path} }, spec: ${spec} }`
  const team = teamOf(person) === ANY_TEAM ? `, and a key from konor key create NAME --team ${ANY_TEAM}` : ''
  return `An operator grants it with the manifest ${manifest}${team}. For every right, use konor key create NAME --operator`
}

const ANY_TEAM = 'TEAM'

function teamOf({ teams }: User): string {
  return [...teams].find(team => team !== EVERYONE) ?? ANY_TEAM
}

export function needsRequest(
  namespaces: readonly Namespace[],
  path: string,
  advice: (path: string) => string,
): InputRefusal | undefined {
  const approvals = approvalsIn(namespaces)
  if (approvals === 0) return undefined
  const of = approvals === 1 ? 'an approval' : `${approvals} approvals`
  return {
    code: 'KONOR_REQUEST_NEEDED',
    message: `a change of ${path} needs ${of}: ${advice(path)}`,
    details: { path, approvals },
  }
}
