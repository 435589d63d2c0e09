// A change of overrides affects only some nodes. The others cannot test it.

import { nodeAddress } from '../../../../actors/domain/addresses.ts'
import { bundleFor } from '../../../../actors/domain/layering.ts'
import type { GroupRevision } from '../../../../actors/group/context.ts'
import type { SubscriptionContext } from '../../../../actors/subscription/statechart.ts'
import { contextAt, contextOf, isInState } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { groupNamed } from '../state-queries.ts'

/** Whether a node's values differ between two revisions. False for every node if neither has overrides. */
export function changesBundle(
  view: StateView,
  node: string,
  before: GroupRevision | null | undefined,
  after: GroupRevision | null | undefined,
): boolean {
  if (!before || !after || (before.variants ?? after.variants) === undefined) return false
  const bound = contextAt(view, nodeAddress(node))?.bound
  return bundleFor(before, bound).digest !== bundleFor(after, bound).digest
}

/** Returns the sorted names of the affected nodes, or undefined if the change concerns all of them alike. */
export function affectedAmong(
  nodes: readonly { readonly node: string }[],
  isAffected: (node: string) => boolean,
): readonly string[] | undefined {
  const names = nodes.map(({ node }) => node).filter(isAffected)
  return names.length === 0 || names.length === nodes.length ? undefined : names.sort()
}

export function countedNodes(view: StateView, group: string): readonly SubscriptionContext[] {
  return view
    .listBelow(`sub/${group}/`)
    .filter(record => isInState(record, 'following'))
    .map(record => contextOf(record))
}

export function affectedBy(
  view: StateView,
  group: string,
  revision: number,
  nodes: readonly { readonly node: string }[],
): readonly string[] | undefined {
  const revisions: readonly GroupRevision[] = groupNamed(view, group)?.revisions ?? []
  const before = revisions.find(one => one.revision < revision && one.outcome === 'committed')
  const after = revisions.find(one => one.revision === revision)
  return affectedAmong(nodes, node => changesBundle(view, node, before, after))
}
