// A change of overrides affects only some nodes. The others cannot test it.

import { nodeAddress } from '../../../../actors/domain/addresses.ts'
import { bundleFor } from '../../../../actors/domain/layering.ts'
import type { GroupRevision } from '../../../../actors/group/context.ts'
import { contextAt } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'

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
