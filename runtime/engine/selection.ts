// Which groups take which nodes by labels. Two indexes answer that, so neither a join nor an apply walks the fleet.

import type { NodeContext } from '../../actors/node/chart.ts'
import { subscriptionAddress } from '../../actors/vocabulary/addresses.ts'
import { isSameSelector, labelsText, type NodeLabels, selects } from '../../actors/vocabulary/node-labels.ts'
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
function nodesSelected(view: StateView, selector: NodeLabels | undefined): readonly NodeContext[] {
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

/** Who comes and who goes when groups are declared like this. A group in which nobody moves is left out. */
export function movesOf(
  view: StateView,
  groups: readonly { readonly name: string; readonly selector?: NodeLabels }[],
): readonly NodeMoves[] {
  return groups.flatMap(({ name: group, selector }) => {
    const before = groupNamed(view, group)?.selector
    if (isSameSelector(before, selector)) return []
    const joining = nodesSelected(view, selector)
      .map(({ name }) => name)
      .filter(node => heldBy(view, group, node) === undefined)
    const leaving = nodesSelected(view, before)
      .filter(({ name, bound }) => !selects(selector, bound) && heldBy(view, group, name) === 'labels')
      .map(({ name }) => name)
    return joining.length + leaving.length === 0 ? [] : [{ group, joining, leaving }]
  })
}

/** Warns of selectors that match no node. Machines may follow; after a typo, though, nothing runs anywhere. */
export function idleSelectors(view: StateView, documents: readonly ManifestDocument[]): readonly string[] {
  return documents.flatMap(document => {
    if (document.kind !== 'Group') return []
    const selector = selectorOf(document)
    if (selector === undefined || nodesSelected(view, selector).length > 0) return []
    return (
      `group ${document.name} selects ${labelsText(selector)}, which matches no node. Only labels that a token bound ` +
      'count (konor token create --label), not those of konor agent --label'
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
