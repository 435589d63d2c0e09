// Nodes that are selected by label belong to a Namespace. Its admins add and remove them, and its publishers assign
// groups to them.

import { nodeAddress } from '../../../../actors/domain/addresses.ts'
import type { InputRefusal } from '../../../../actors/domain/instruction.ts'
import type { NodeLabels } from '../../../../actors/domain/node-labels.ts'
import { isAtLeast, namespacePaths, namespacesOf, roleIn } from '../../governance/namespaces.ts'
import type { User } from '../../governance/user.ts'
import { contextAt } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'

/** Maximum number of Namespaces that a denial suggests. */
const SUGGESTIONS_MAX = 3

/** A node receives the values of every group that selects it, from any team, so only the owners may add one. */
export function checkOwnsMachines(view: StateView, person: User, machines: NodeLabels | undefined) {
  return machines && check(view, person, machines, 'admin', 'add or remove', '--namespace')
}

export function checkSelectsMachines(view: StateView, person: User, selector: NodeLabels | undefined) {
  return selector && check(view, person, selector, 'publisher', 'select', 'spec.nodesOf:')
}

/** Returns the node's token labels, which determine its owner, or undefined if it has none. */
export function tokenLabelsOf(view: StateView, node: string): NodeLabels | undefined {
  return contextAt(view, nodeAddress(node))?.bound
}

function check(
  view: StateView,
  person: User,
  { namespace }: NodeLabels,
  needed: 'admin' | 'publisher',
  action: string,
  option: string,
): InputRefusal | undefined {
  const may = (path: string): boolean => isAtLeast(roleIn(namespacesOf(view, path), person), needed)
  if (person.isOperator || (namespace !== undefined && may(namespace))) return undefined
  const why =
    namespace === undefined
      ? 'the cluster: this requires the root key or an operator'
      : `${namespace}: this requires the ${needed} role there`
  const own = namespacePaths(view).filter(may).slice(0, SUGGESTIONS_MAX)
  const instead = own.length === 0 ? '' : `. For your own nodes, use ${option} ${own.join(' or ')}`
  const message = `${person.principal} may not ${action} nodes of ${why}${instead}`
  return { code: 'KONOR_ENGINE_DENIED', message, details: { path: namespace ?? '/', needed } }
}
