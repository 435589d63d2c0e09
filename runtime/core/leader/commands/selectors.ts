// Nodes come to groups and go by labels in the record that changed a selector, or the labels of a node.

import { groupAddress, nodeAddress, subscriptionAddress } from '../../../../actors/vocabulary/addresses.ts'
import { type InputRefusal, type Instruction, tell } from '../../../../actors/vocabulary/instruction.ts'
import {
  BOUND_LABELS_MAX,
  boundAfter,
  labelsText,
  type NodeLabels,
} from '../../../../actors/vocabulary/node-labels.ts'
import { namespacesOf } from '../../governance/namespaces.ts'
import { contextOf, isDone, valueOf } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { LINK_GROUPS_MAX } from '../../../network/links/message-bounds.ts'
import { freezeOf, groupNamed } from '../lookups.ts'
import { groupsSelecting, heldBy, type NodeMoves, nodesSelected, reselecting } from '../selection.ts'
import type { DeclareBody } from './declare-body.ts'

/** Nodes that one apply may add to groups and take from them; in a larger fleet, as many as there are nodes. */
export const NODE_MOVES_MAX = 5_000

/** Why groups cannot have these selectors now. A selector acts at once, so a warning would come too late. */
export function whyNotSelect(
  view: StateView,
  { groups, documents = [] }: DeclareBody,
  moves: readonly NodeMoves[],
): InputRefusal | undefined {
  for (const { name: group, sets, selector } of reselecting(view, groups)) {
    if (selector === undefined) continue
    const { namespace } = selector
    const isDeclaredHere = documents.some(({ kind, name }) => kind === 'namespace' && name === namespace)
    // A team that is given this path later would get the values of the group.
    if (namespace !== undefined && !isDeclaredHere && namespacesOf(view, namespace)[0]?.path !== namespace) {
      const message = `group ${group} selects nodes of ${namespace}, which is not a Namespace: declare it, or correct spec.nodesOf`
      return { code: 'KONOR_ENGINE_INVALID', message, details: { group, path: namespace } }
    }
    const lost = moves.find(one => one.group === group)?.leaving.length ?? 0
    if (lost > 0 && nodesSelected(view, selector).length === 0) {
      const message =
        `the selector ${labelsText(selector)} matches no node, so group ${group} would lose the ${lost} that it selects now: ` +
        'correct the labels, or join the new nodes first. To remove all selected nodes on purpose, omit spec.nodes'
      return { code: 'KONOR_ENGINE_INVALID', message, details: { group, count: lost } }
    }
    // New nodes get what runs, before any rollout takes a path out of it, and also when that rollout fails.
    const { committed, candidate } = groupNamed(view, group) ?? {}
    const path = [...(committed?.sets ?? []), ...(candidate?.sets ?? [])].find(one => !sets.includes(one))
    if (path !== undefined) {
      const message = `group ${group} still runs ${path}, and the nodes of a new selector would get those values: roll out its spec.sets first, then change spec.nodes`
      return { code: 'KONOR_ENGINE_NOT_POSSIBLE', message, details: { group, path } }
    }
  }
  return undefined
}

/** Why the nodes cannot move like this now. */
export function whyNotMove(view: StateView, moves: readonly NodeMoves[]): InputRefusal | undefined {
  if (moves.length === 0) return undefined
  const running = moves.find(({ group }) => (groupNamed(view, group)?.committed ?? null) !== null)
  if (running !== undefined && freezeOf(view) !== null) {
    const message = `the cluster is frozen, and nodes would join or leave group ${running.group} immediately: change its spec.nodes after konor thaw`
    return { code: 'KONOR_ENGINE_NOT_POSSIBLE', message, details: { group: running.group } }
  }
  const count = moves.reduce((sum, { joining, leaving }) => sum + joining.length + leaving.length, 0)
  const max = Math.max(NODE_MOVES_MAX, view.count('node'))
  if (count > max) {
    const message = `nodes would join or leave groups ${count} times, and the limit for one apply is ${max}: apply fewer groups at once`
    return { code: 'KONOR_ENGINE_INVALID', message, details: { bound: 'NODE_MOVES_MAX', max } }
  }
  const gains = new Map<string, number>()
  for (const { joining, leaving } of moves) {
    for (const node of joining) gains.set(node, (gains.get(node) ?? 0) + 1)
    for (const node of leaving) gains.set(node, (gains.get(node) ?? 0) - 1)
  }
  return [...gains].map(([node, gain]) => whyNoRoom(view, node, gain)).find(why => why !== undefined)
}

export function moveNodes(view: StateView, moves: readonly NodeMoves[]): Instruction[] {
  return moves.flatMap(({ group, joining, leaving }) => [
    ...joining.map(node => select(view, group, node)),
    ...leaving.map(node => tell(nodeAddress(node), { type: 'LEAVE_GROUP', group })),
    // A node that is cut off from central does not hear of its loss, and would go on getting values from its peers.
    ...(leaving.length === 0 ? [] : [tell(groupAddress(group), { type: 'REKEY' })]),
  ])
}

/**
 * Binds the labels of a token to a node, which need not be there yet, and moves it to the groups that take it then.
 * `own` is the group that the same token adds: that one is the route's.
 */
export function bindLabels(
  view: StateView,
  node: string,
  token: NodeLabels,
  own: string | undefined,
): InputRefusal | Instruction[] {
  const before = livingNode(view, node)?.bound
  if (before !== undefined && before.namespace !== token.namespace) {
    const [has, wants] = [before, token].map(({ namespace }) => namespace ?? 'the cluster')
    const message = `node ${node} belongs to ${has}, but the token is for nodes of ${wants}: remove the node first`
    return { code: 'KONOR_ENGINE_NOT_POSSIBLE', message, details: { node } }
  }
  const bound = boundAfter(before, token)
  if (Object.keys(bound.labels).length > BOUND_LABELS_MAX) {
    const message = `with this token ${node} would have more than ${BOUND_LABELS_MAX} labels from tokens`
    return { code: 'KONOR_ENGINE_INVALID', message, details: { bound: 'BOUND_LABELS_MAX' } }
  }
  const taking = groupsSelecting(view, bound)
  const joining = taking.filter(group => group !== own && heldBy(view, group, node) === undefined)
  const leaving = groupsSelecting(view, before).filter(
    group => group !== own && !taking.includes(group) && heldBy(view, group, node) === 'labels',
  )
  return (
    whyNoRoom(view, node, joining.length - leaving.length + Number(own !== undefined)) ?? [
      tell(nodeAddress(node), { type: 'BIND', bound }),
      ...joining.map(group => select(view, group, node)),
      ...leaving.map(group => tell(nodeAddress(node), { type: 'LEAVE_GROUP', group })),
    ]
  )
}

/** Unlike a node that redeems a token, a selected one may be away or draining: its subscription begins like that. */
function select(view: StateView, group: string, node: string): Instruction {
  const record = view.get(nodeAddress(node))
  const state = record === undefined || isDone(record) ? {} : valueOf(record)
  const { liveness, lifecycle } = state as { readonly liveness?: string; readonly lifecycle?: string }
  const selected = {
    offline: liveness === 'offline' || liveness === 'left',
    draining: lifecycle === 'draining',
  }
  return tell(nodeAddress(node), { type: 'JOIN_GROUP', group, selected })
}

/** A welcome names all groups of a node: with more of them its agent could not link any more. */
function whyNoRoom(view: StateView, node: string, gain: number): InputRefusal | undefined {
  const named = Object.keys(livingNode(view, node)?.groups ?? {})
  if (gain <= 0 || named.length + gain <= LINK_GROUPS_MAX) return undefined
  const count = named.filter(group => view.get(subscriptionAddress(group, node)) !== undefined).length + gain
  if (count <= LINK_GROUPS_MAX) return undefined
  const message = `${node} would be in ${count} groups, and the limit for one node is ${LINK_GROUPS_MAX}`
  return { code: 'KONOR_ENGINE_INVALID', message, details: { bound: 'LINK_GROUPS_MAX', node } }
}

function livingNode(view: StateView, node: string) {
  const record = view.get(nodeAddress(node))
  return record === undefined || isDone(record) ? undefined : contextOf(record)
}
