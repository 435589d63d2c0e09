import { type Address, kindOf, restOf } from '../../../../actors/vocabulary/address.ts'
import type { InputRefusal } from '../../../../actors/vocabulary/instruction.ts'
import { firstOf } from '../../../lib/ports/first-of.ts'
import { groupPaths, ownerOf } from '../../governance/access.ts'
import { namespacesOf } from '../../governance/namespaces.ts'
import type { Person } from '../../governance/person.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import type { AddedReference } from './declare-body.ts'
import { checkPaths } from './role-checks.ts'

const NAMED_BY_PATH = new Set(['configset', 'rule', 'schema'])

/** A document must not grant its author permissions that they lack on the resources that it references. */
export function checkReferences(
  view: StateView,
  person: Person,
  references: readonly AddedReference[],
): InputRefusal | undefined {
  if (person.isOperator) return undefined
  return firstOf(references, ({ from, to, needs }) => {
    if (needs === 'order') return undefined
    const paths = governingPaths(view, to)
    if (needs === 'control' && paths.length === 0) {
      const message = `${from} refers to ${to}, which is in no Namespace: only an operator may add that reference`
      return { code: 'KONOR_ENGINE_DENIED', message, details: { address: to, needed: 'admin' } }
    }
    const refusal = checkPaths(view, person, paths, needs === 'viewer' ? 'viewer' : 'publisher')
    return refusal && { ...refusal, message: `${from} refers to ${to}: ${refusal.message}` }
  })
}

/** Returns the paths in Namespaces whose roles govern a resource. */
function governingPaths(view: StateView, address: Address): readonly string[] {
  const [kind, name, owner] = [kindOf(address), restOf(address), ownerOf(view, address)]
  const unowned = kind === 'group' ? groupPaths(view, name) : NAMED_BY_PATH.has(kind) ? [`/${name}`] : []
  return (owner === undefined ? unowned : [owner]).filter(path => namespacesOf(view, path).length > 0)
}
