// Nodes join and leave groups by label, in the same record that changes a selector or a node's labels.

import { groupAddress, nodeAddress, subscriptionAddress } from '../../../../actors/domain/addresses.ts'
import { type InputRefusal, type Instruction, send } from '../../../../actors/domain/instruction.ts'
import {
  BOUND_LABELS_MAX,
  mergeTokenLabels,
  labelsText,
  type NodeLabels,
} from '../../../../actors/domain/node-labels.ts'
import { namespacesOf } from '../../governance/namespaces.ts'
import { contextOf, isDone, stateValueOf, isInState, liveContextAt } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { LINK_GROUPS_MAX } from '../../../../actors/domain/message-bounds.ts'
import { freezeOf, groupNamed } from '../state-queries.ts'
import {
  groupsSelecting,
  joinedVia,
  type NodeMoves,
  nodesSelected,
  groupsWithChangedSelector,
} from '../selection.ts'
import type { DeclareBody } from './declare-body.ts'
import { peerScopeOf } from '../peer-scope.ts'
import type { RevisionContent } from '../../../../actors/domain/group-plan.ts'
import { bundleFor } from '../../../../actors/domain/layering.ts'

/** Maximum number of group joins and leaves in one apply. In a larger fleet, the limit is the node count. */
const NODE_MOVES_MAX = 5_000

/**
 * Returns why the groups cannot have these selectors now. A selector takes effect immediately, so a warning would be
 * too late.
 */
export function whySelectorRefused(
  view: StateView,
  { job, groups, documents = [] }: Pick<DeclareBody, 'job' | 'groups' | 'documents'>,
  moves: readonly NodeMoves[],
): InputRefusal | undefined {
  for (const { name: group, sets, selector } of groupsWithChangedSelector(view, groups)) {
    if (selector === undefined) continue
    const { namespace } = selector
    const isDeclaredHere = documents.some(({ kind, name }) => kind === 'namespace' && name === namespace)
    // A team that later gets this path would receive the group's values.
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
    // An undo commits its layers in this record.
    if (job.undoes !== undefined && job.relayered.includes(group) && job.needsNewPlan !== true) continue
    // New nodes receive the running revision before any rollout removes a path from it, and also if that rollout
    // fails.
    const { committed, candidate } = groupNamed(view, group) ?? {}
    const path = [...(committed?.sets ?? []), ...(candidate?.sets ?? [])].find(one => !sets.includes(one))
    if (path !== undefined) {
      const message = `group ${group} still runs ${path}, and the nodes of a new selector would get those values: roll out its spec.sets first, then change spec.nodes`
      return { code: 'KONOR_ENGINE_NOT_POSSIBLE', message, details: { group, path } }
    }
  }
  return undefined
}

/** Returns why these node moves are not allowed now. An undo passes a freeze. */
export function whyMoveRefused(
  view: StateView,
  moves: readonly NodeMoves[],
  job: DeclareBody['job'],
): InputRefusal | undefined {
  if (moves.length === 0) return undefined
  const running = moves.find(({ group }) => (groupNamed(view, group)?.committed ?? null) !== null)
  if (running !== undefined && freezeOf(view) !== null && job.undoes === undefined) {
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
  return [...gains].map(([node, gain]) => checkGroupLimit(view, node, gain)).find(why => why !== undefined)
}

export function moveNodes(view: StateView, moves: readonly NodeMoves[]): Instruction[] {
  return moves.flatMap(({ group, joining, leaving }) => [
    ...joining.map(node => select(view, group, node)),
    ...leaving.map(node => send(nodeAddress(node), { type: 'LEAVE_GROUP', group })),
    // A node that is partitioned from central does not learn of its removal. Rekey so that it cannot get values from
    // its peers.
    ...(leaving.length === 0 ? [] : [send(groupAddress(group), { type: 'REKEY' })]),
  ])
}

/**
 * Binds a token's labels to a node, which may not exist yet, and moves the node to the groups that now select it.
 * `own` is the group that the token itself adds, which `redeemCommand` handles.
 */
export function bindLabels(
  view: StateView,
  node: string,
  token: NodeLabels,
  own: string | undefined,
): InputRefusal | Instruction[] {
  const before = liveContextAt(view, nodeAddress(node))?.bound
  if (before !== undefined && before.namespace !== token.namespace) {
    const [has, wants] = [before, token].map(({ namespace }) => namespace ?? 'the cluster')
    const message = `node ${node} belongs to ${has}, but the token is for nodes of ${wants}: remove the node first`
    return { code: 'KONOR_ENGINE_NOT_POSSIBLE', message, details: { node } }
  }
  const bound = mergeTokenLabels(before, token)
  if (Object.keys(bound.labels).length > BOUND_LABELS_MAX) {
    const message = `with this token ${node} would have more than ${BOUND_LABELS_MAX} labels from tokens`
    return { code: 'KONOR_ENGINE_INVALID', message, details: { bound: 'BOUND_LABELS_MAX' } }
  }
  const selecting = groupsSelecting(view, bound)
  const joining = selecting.filter(group => group !== own && joinedVia(view, group, node) === undefined)
  const leaving = groupsSelecting(view, before).filter(
    group => group !== own && !selecting.includes(group) && joinedVia(view, group, node) === 'labels',
  )
  const variantChanges = changeVariants(view, node, bound, leaving)
  if ('code' in variantChanges) return variantChanges
  return (
    checkGroupLimit(view, node, joining.length - leaving.length + Number(own !== undefined)) ?? [
      send(nodeAddress(node), { type: 'BIND', bound }),
      ...joining.map(group => select(view, group, node)),
      ...leaving.map(group => send(nodeAddress(node), { type: 'LEAVE_GROUP', group })),
      ...variantChanges,
    ]
  )
}

/**
 * Gives a node its new variant in the groups that it stays in. That needs a new revision number, which a group cannot
 * issue during a rollout. The agent then redeems its token again later.
 */
function changeVariants(
  view: StateView,
  node: string,
  bound: NodeLabels,
  leaving: readonly string[],
): InputRefusal | Instruction[] {
  const known = liveContextAt(view, nodeAddress(node))
  // A node that has never connected has no bundle and no peer key.
  if (known === undefined || known.version === '') return []
  const instructions: Instruction[] = []
  for (const name of Object.keys(known.groups).sort()) {
    const record = view.get(groupAddress(name))
    if (record === undefined || leaving.includes(name) || joinedVia(view, name, node) === undefined) continue
    const group = contextOf(record)
    if (peerScopeOf(group, known.bound) === peerScopeOf(group, bound)) continue
    instructions.push(send(record.address, { type: 'REKEY' }))
    const differs = (one: RevisionContent | null): boolean =>
      one !== null && bundleFor(one, known.bound).digest !== bundleFor(one, bound).digest
    if (!differs(group.committed) && !differs(group.candidate)) continue
    const isFrozen = freezeOf(view) !== null
    if (isFrozen || isInState(record, 'rolling')) {
      const message = `this token changes the overrides of node ${node} in group ${name}, which must wait until the rollout or the freeze ends`
      return {
        code: isFrozen ? 'KONOR_ENGINE_FROZEN' : 'KONOR_LINK_BUSY',
        message,
        details: { group: name, node },
      }
    }
    instructions.push(send(record.address, { type: 'REISSUE' }))
  }
  return instructions
}

/**
 * Unlike a node that redeems a token, a selected node may be offline or draining. Its subscription starts in that
 * state.
 */
function select(view: StateView, group: string, node: string): Instruction {
  const record = view.get(nodeAddress(node))
  const state = record === undefined || isDone(record) ? {} : stateValueOf(record)
  const { liveness, lifecycle } = state as { readonly liveness?: string; readonly lifecycle?: string }
  const selected = {
    offline: liveness === 'offline' || liveness === 'left',
    draining: lifecycle === 'draining',
  }
  return send(nodeAddress(node), { type: 'JOIN_GROUP', group, selected })
}

/** The welcome message lists all of a node's groups, so an agent with too many could not connect. */
function checkGroupLimit(view: StateView, node: string, gain: number): InputRefusal | undefined {
  const named = Object.keys(liveContextAt(view, nodeAddress(node))?.groups ?? {})
  if (gain <= 0 || named.length + gain <= LINK_GROUPS_MAX) return undefined
  const count = named.filter(group => view.get(subscriptionAddress(group, node)) !== undefined).length + gain
  if (count <= LINK_GROUPS_MAX) return undefined
  const message = `${node} would be in ${count} groups, and the limit for one node is ${LINK_GROUPS_MAX}`
  return { code: 'KONOR_ENGINE_INVALID', message, details: { bound: 'LINK_GROUPS_MAX', node } }
}
