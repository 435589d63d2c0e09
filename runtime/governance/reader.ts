import { type Address, hasKind } from '../../actors/vocabulary/address.ts'
import { kindOf, restOf } from '../../actors/vocabulary/address.ts'
import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import { isPath } from '../../actors/vocabulary/names.ts'
import { contextOf } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import { isAtLeast, namespacePaths, namespacesOf, roleIn } from './namespaces.ts'
import { type Person, personOf } from './person.ts'
import { requestPaths } from './request-paths.ts'
import type { Reader, Role, RoleAt } from './vocabulary.ts'

const SEES_ALL: Reader = { seesAll: true, may: () => true, isKept: () => false }
/** Kinds whose addresses end with a path. */
const AT_PATHS = new Set(['configset', 'namespace', 'schema'])

export function readerOf(view: StateView, principal: string): Reader {
  const governed = namespacePaths(view)
  if (governed.length === 0) return SEES_ALL
  const person = personOf(view, principal)
  const may = (role: Role, path: string): boolean => {
    const namespaces = namespacesOf(view, path)
    return namespaces.length === 0 || isAtLeast(roleIn(namespaces, person), role)
  }
  if (person.isOperator) return SEES_ALL
  const isKept = (data: CborValue | undefined): boolean => {
    if (typeof data === 'string') {
      const address = data as Address
      if (hasKind(address, 'proposal')) return !maySeeRequest(view, address, person, may)
      const path = AT_PATHS.has(kindOf(address)) ? `/${restOf(address)}` : data
      return isPath(path) && !may('viewer', path)
    }
    if (typeof data !== 'object' || data === null || data instanceof Uint8Array) return false
    return Object.entries(data).some(([key, value]) => isKept(key) || isKept(value as CborValue))
  }
  return { seesAll: governed.every(path => may('viewer', path)), may, isKept }
}

/**
 * Requests are for their authors, for people who may edit all that they change, and for those who publish a part of it:
 * these have a say. Of a request of no path no role says who else may see it.
 */
function maySeeRequest(
  view: StateView,
  address: Address<'proposal'>,
  person: Person,
  may: Reader['may'],
): boolean {
  const request = view.get(address)
  if (request === undefined) return false
  const { authors, base } = contextOf(request)
  const paths = requestPaths(view, { base })
  if (authors.some(by => personOf(view, by).identity === person.identity)) return true
  if (paths.length === 0) return false
  const governed = paths.filter(path => namespacesOf(view, path).length > 0)
  return governed.every(path => may('editor', path)) || governed.some(path => may('publisher', path))
}

/** Where somebody has a role; `/` is everywhere that no namespace says otherwise. */
export function rolesOf(view: StateView, principal: string, isReader: boolean): readonly RoleAt[] {
  const governed = namespacePaths(view)
  const person = personOf(view, principal)
  const everywhere: RoleAt = { path: '/', role: isReader ? 'viewer' : 'admin' }
  if (governed.length === 0 || person.isOperator) return [everywhere]
  return governed.flatMap(path => {
    const role = roleIn(namespacesOf(view, path), person)
    return role === undefined ? [] : [{ path, role }]
  })
}
