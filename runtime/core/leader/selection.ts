// Matches group selectors to nodes. Two indexes ensure that neither a join nor an apply scans all nodes.

import type { JobDocument } from '../../../actors/job/context.ts'
import type { NodeContext } from '../../../actors/node/statechart.ts'
import { groupAddress, subscriptionAddress, nodeAddress } from '../../../actors/domain/addresses.ts'
import { digestOf } from '../../../actors/domain/canonical/digest.ts'
import { isSameSelector, labelsText, type NodeLabels, selects } from '../../../actors/domain/node-labels.ts'
import { contextAt, contextOf, isDone } from '../kernel/actor-record.ts'
import type { ActorIndex, StateView } from '../kernel/kernel-state.ts'
import type { GroupDocument, ManifestDocument } from '../manifest/manifest-document.ts'
import { groupNamed } from './state-queries.ts'
import { trustedLabels } from '../../../actors/domain/layering.ts'

const NODES_BY_LABEL: ActorIndex<'node'> = {
  kind: 'node',
  keysOf: record => (isDone(record) ? [] : keysOf(contextOf(record).bound)),
}

/** A node must have all labels of a selector, so indexing the first one is enough. */
const GROUPS_BY_LABEL: ActorIndex<'group'> = {
  kind: 'group',
  keysOf: record => (isDone(record) ? [] : keysOf(contextOf(record).selector).slice(0, 1)),
}

/** A group that is about to be declared. */
interface SelectorDeclaration {
  readonly name: string
  readonly selector?: NodeLabels
}

/** The effect of a selector change on a group, as sorted node names. */
export interface NodeMoves {
  readonly group: string
  readonly joining: readonly string[]
  readonly leaving: readonly string[]
}

/** Combines `spec.nodes` and `spec.nodesOf`. Returns undefined for a group that nodes join only by token. */
export function selectorOf({ nodes, nodesOf }: Pick<GroupDocument, 'nodes' | 'nodesOf'>) {
  return nodes && ({ labels: nodes, ...(nodesOf !== undefined && { namespace: nodesOf }) } as NodeLabels)
}

/** The inverse of `selectorOf`. */
export function specOfSelector(selector: NodeLabels | undefined): Pick<GroupDocument, 'nodes' | 'nodesOf'> {
  if (selector === undefined) return {}
  return { nodes: selector.labels, ...(selector.namespace !== undefined && { nodesOf: selector.namespace }) }
}

/**
 * Returns the nodes that a selector matches, sorted by name. It scans only the nodes with the selector's rarest label.
 */
export function nodesSelected(view: StateView, selector: NodeLabels | undefined): readonly NodeContext[] {
  const countOf = (key: string): number => view.totalUnder(NODES_BY_LABEL, key).count
  const [rarest] = keysOf(selector).sort((a, b) => countOf(a) - countOf(b))
  if (rarest === undefined) return []
  const nodes = view.listUnder(NODES_BY_LABEL, rarest).map(contextOf)
  return nodes.filter(({ bound }) => selects(selector, bound))
}

/** Returns the sorted names of the groups that select a node with these labels. */
export function groupsSelecting(view: StateView, bound: NodeLabels | undefined): readonly string[] {
  return keysOf(bound)
    .flatMap(key => view.listUnder(GROUPS_BY_LABEL, key).map(contextOf))
    .filter(({ selector }) => selects(selector, bound))
    .map(({ name }) => name)
    .sort()
}

/** Returns how a node joined a group, or undefined if it is not a member. */
export function joinedVia(view: StateView, group: string, node: string): 'token' | 'labels' | undefined {
  const subscription = contextAt(view, subscriptionAddress(group, node))
  return subscription && (subscription.via ?? 'token')
}

/**
 * Returns the generation of the key that a group's nodes use to share its values. It starts at the sequence number
 * that created the group, so a key from an earlier group with this name decrypts nothing.
 */
export function peerKeyGenerationOf(view: StateView, group: string): number {
  const { createdSeq = 0, rekeyed = 0 } = groupNamed(view, group) ?? {}
  return createdSeq + rekeyed
}

/** Returns the nodes that join and leave each group under these declarations. Groups without changes are omitted. */
export function movesOf(view: StateView, groups: readonly SelectorDeclaration[]): readonly NodeMoves[] {
  return groupsWithChangedSelector(view, groups).flatMap(({ name: group, selector }) => {
    const before = groupNamed(view, group)?.selector
    const joining = nodesSelected(view, selector)
      .map(({ name }) => name)
      .filter(node => joinedVia(view, group, node) === undefined)
    const leaving = nodesSelected(view, before)
      .filter(({ name, bound }) => !selects(selector, bound) && joinedVia(view, group, name) === 'labels')
      .map(({ name }) => name)
    return joining.length + leaving.length === 0 ? [] : [{ group, joining, leaving }]
  })
}

/** Returns the groups whose selector these declarations change or remove. */
export function groupsWithChangedSelector<Group extends SelectorDeclaration>(
  view: StateView,
  groups: readonly Group[],
): readonly Group[] {
  return groups.filter(({ name, selector }) => !isSameSelector(groupNamed(view, name)?.selector, selector))
}

/** Returns selector changes as a plan lists them, so that `--plan` and approvals apply to exactly this change. */
export function plannedSelectors(
  view: StateView,
  groups: readonly SelectorDeclaration[],
): readonly JobDocument[] {
  return groupsWithChangedSelector(view, groups).map(({ name, selector }) => ({
    address: groupAddress(name),
    version: 0,
    digest: digestOf([groupNamed(view, name)?.selector ?? null, selector ?? null]),
  }))
}

/** Returns warnings for nodes that leave a group. They leave even if the job waits, fails or is canceled. */
export function departureWarningsOf(moves: readonly NodeMoves[]): readonly string[] {
  return moves.flatMap(({ group, leaving: { length } }) => {
    if (length === 0) return []
    const nodes = length === 1 ? '1 node' : `${length} nodes`
    return `${nodes} will leave group ${group} immediately, even if this job fails: to undo that, run konor job undo`
  })
}

/**
 * Returns warnings for selectors that match no node. Nodes may join later, but a typo would silently deploy nothing.
 */
export function unmatchedSelectorWarnings(
  view: StateView,
  documents: readonly ManifestDocument[],
): readonly string[] {
  return documents.flatMap(document => {
    if (document.kind !== 'Group') return []
    const selector = selectorOf(document)
    if (selector === undefined || nodesSelected(view, selector).length > 0)
      return unmatchedOverrideWarnings(view, document)
    return (
      `group ${document.name} selects ${labelsText(selector)}, which matches no node. Selectors match only labels from the join token ` +
      '(konor token create --label), not labels from konor agent --label'
    )
  })
}

/** A group without nodes gets no warning, because none of its overrides can match yet. */
function unmatchedOverrideWarnings(view: StateView, { name, layering }: GroupDocument): readonly string[] {
  if (layering?.overrides === undefined) return []
  const nodes = view
    .listBelow(`sub/${name}/`)
    .map(record => trustedLabels(layering, contextAt(view, nodeAddress(contextOf(record).node))?.bound))
  return layering.overrides
    .filter(
      ({ where }) =>
        nodes.length > 0 &&
        !nodes.some(labels => Object.entries(where).every(([key, value]) => labels[key] === value)),
    )
    .map(
      ({ where, set }) =>
        `the override ${set} of group ${name} applies where ${labelsText({ labels: where })}, which matches none of its nodes`,
    )
}

/** Sorted for determinism, because a map loaded from a checkpoint has a different key order. */
function keysOf(of: NodeLabels | undefined): string[] {
  if (of === undefined) return []
  return Object.entries(of.labels)
    .map(([key, value]) => `${of.namespace ?? ''} ${key}=${value}`)
    .sort()
}
