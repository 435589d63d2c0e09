// Which groups take which nodes by labels. Two indexes answer that, so neither a join nor an apply walks the fleet.

import type { JobDocument } from '../../../actors/job/context.ts'
import type { NodeContext } from '../../../actors/node/chart.ts'
import { groupAddress, subscriptionAddress } from '../../../actors/vocabulary/addresses.ts'
import { digestOf } from '../../../actors/vocabulary/canonical/digest.ts'
import {
  isSameSelector,
  labelsText,
  type NodeLabels,
  selects,
} from '../../../actors/vocabulary/node-labels.ts'
import { contextAt, contextOf, isDone } from '../kernel/actor-record.ts'
import type { ActorIndex, StateView } from '../kernel/kernel-state.ts'
import type { GroupDocument, ManifestDocument } from '../manifest/manifest-document.ts'
import { groupNamed } from './lookups.ts'

const NODES_BY_LABEL: ActorIndex<'node'> = {
  kind: 'node',
  keysOf: record => (isDone(record) ? [] : keysOf(contextOf(record).bound)),
}

/** A node needs all labels of a selector, so the first of them is enough to find the group. */
const GROUPS_BY_LABEL: ActorIndex<'group'> = {
  kind: 'group',
  keysOf: record => (isDone(record) ? [] : keysOf(contextOf(record).selector).slice(0, 1)),
}

/** A group as it is about to be declared. */
interface Selecting {
  readonly name: string
  readonly selector?: NodeLabels
}

/** What a changed selector does to a group: names of nodes, in order. */
export interface NodeMoves {
  readonly group: string
  readonly joining: readonly string[]
  readonly leaving: readonly string[]
}

/** `spec.nodes` and `spec.nodesOf` as one value; undefined for a group that takes nodes by tokens alone. */
export function selectorOf({ nodes, nodesOf }: Pick<GroupDocument, 'nodes' | 'nodesOf'>) {
  return nodes && ({ labels: nodes, ...(nodesOf !== undefined && { namespace: nodesOf }) } as NodeLabels)
}

/** Undoes `selectorOf`. */
export function specOfSelector(selector: NodeLabels | undefined): Pick<GroupDocument, 'nodes' | 'nodesOf'> {
  if (selector === undefined) return {}
  return { nodes: selector.labels, ...(selector.namespace !== undefined && { nodesOf: selector.namespace }) }
}

/** The nodes that a selector takes, by name. It looks only at those that have its rarest label. */
export function nodesSelected(view: StateView, selector: NodeLabels | undefined): readonly NodeContext[] {
  const countOf = (key: string): number => view.totalUnder(NODES_BY_LABEL, key).count
  const [rarest] = keysOf(selector).sort((a, b) => countOf(a) - countOf(b))
  if (rarest === undefined) return []
  const nodes = view.listUnder(NODES_BY_LABEL, rarest).map(contextOf)
  return nodes.filter(({ bound }) => selects(selector, bound))
}

/** The names of the groups that take a node with these labels, in order. */
export function groupsSelecting(view: StateView, bound: NodeLabels | undefined): readonly string[] {
  return keysOf(bound)
    .flatMap(key => view.listUnder(GROUPS_BY_LABEL, key).map(contextOf))
    .filter(({ selector }) => selects(selector, bound))
    .map(({ name }) => name)
    .sort()
}

/** How a node came to a group; undefined when it is not in it. */
export function heldBy(view: StateView, group: string, node: string): 'token' | 'labels' | undefined {
  const subscription = contextAt(view, subscriptionAddress(group, node))
  return subscription && (subscription.via ?? 'token')
}

/**
 * The number of the key with which the nodes of a group pass its values to one another. It starts at the record that
 * created the group, so the key in a token of an earlier group with this name opens nothing.
 */
export function rekeyedOf(view: StateView, group: string): number {
  const { createdSeq = 0, rekeyed = 0 } = groupNamed(view, group) ?? {}
  return createdSeq + rekeyed
}

/** Who comes and who goes when groups are declared like this. A group in which nobody moves is left out. */
export function movesOf(view: StateView, groups: readonly Selecting[]): readonly NodeMoves[] {
  return reselecting(view, groups).flatMap(({ name: group, selector }) => {
    const before = groupNamed(view, group)?.selector
    const joining = nodesSelected(view, selector)
      .map(({ name }) => name)
      .filter(node => heldBy(view, group, node) === undefined)
    const leaving = nodesSelected(view, before)
      .filter(({ name, bound }) => !selects(selector, bound) && heldBy(view, group, name) === 'labels')
      .map(({ name }) => name)
    return joining.length + leaving.length === 0 ? [] : [{ group, joining, leaving }]
  })
}

/** The groups that get another selector, or lose theirs, when they are declared like this. */
export function reselecting<Group extends Selecting>(
  view: StateView,
  groups: readonly Group[],
): readonly Group[] {
  return groups.filter(({ name, selector }) => !isSameSelector(groupNamed(view, name)?.selector, selector))
}

/** Changed selectors as a plan names them, so that `--plan` and approvals hold for this change and no other. */
export function plannedSelectors(view: StateView, groups: readonly Selecting[]): readonly JobDocument[] {
  return reselecting(view, groups).map(({ name, selector }) => ({
    address: groupAddress(name),
    version: 0,
    digest: digestOf([groupNamed(view, name)?.selector ?? null, selector ?? null]),
  }))
}

/** Tells of nodes that have lost a group. Their job may still wait, fail or be cancelled: that changes nothing. */
export function lossesOf(moves: readonly NodeMoves[]): readonly string[] {
  return moves.flatMap(({ group, leaving: { length } }) => {
    if (length === 0) return []
    const nodes = length === 1 ? '1 node' : `${length} nodes`
    return `${nodes} will leave group ${group} immediately, even if this job fails: to undo that, apply the previous spec.nodes`
  })
}

/** Warns of selectors that match no node. Machines may follow; after a typo, though, nothing runs anywhere. */
export function idleSelectors(view: StateView, documents: readonly ManifestDocument[]): readonly string[] {
  return documents.flatMap(document => {
    if (document.kind !== 'Group') return []
    const selector = selectorOf(document)
    if (selector === undefined || nodesSelected(view, selector).length > 0) return []
    return (
      `group ${document.name} selects ${labelsText(selector)}, which matches no node. Selectors match only labels from the join token ` +
      '(konor token create --label), not labels from konor agent --label'
    )
  })
}

/** Sorted, since a map that came out of a checkpoint has another order than the one that was declared. */
function keysOf(of: NodeLabels | undefined): string[] {
  if (of === undefined) return []
  return Object.entries(of.labels)
    .map(([key, value]) => `${of.namespace ?? ''} ${key}=${value}`)
    .sort()
}
