// A degraded group's stored reason dates from its first rejection. Alerts and views describe the current ones.

import type { GroupContext } from '../../../actors/group/context.ts'
import type { SubscriptionContext } from '../../../actors/subscription/statechart.ts'
import { formatNames } from '../../lib/text/format-names.ts'
import { NODES_NAMED_MAX } from '../contract/node-delivery.ts'
import { contextOf, isInState } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'

export function committedRejections(
  view: StateView,
  { name, tracked }: Pick<GroupContext, 'name' | 'tracked'>,
): readonly SubscriptionContext[] {
  return view
    .listBelow(`sub/${name}/`)
    .filter(record => isInState(record, 'following'))
    .map(record => contextOf(record))
    .filter(({ progress }) => progress?.revision === tracked && progress.phase === 'rejected')
}

/** Appends the rejecting nodes that lack the committed values, which may include a kill switch. */
export function withFallbacks(reason: string, view: StateView, group: GroupContext): string {
  const { committed, revisions } = group
  const nodes = committedRejections(view, group)
    .filter(({ active }) => active !== null && active < (committed?.revision ?? 0))
    .filter(({ active }) => revisions.find(one => one.revision === active)?.digest !== committed?.digest)
    .map(({ node }) => node)
  if (nodes.length === 0) return reason
  const subject = nodes.length === 1 ? 'This node runs' : 'These nodes run'
  return `${reason}. ${subject} earlier values instead: ${formatNames(nodes, NODES_NAMED_MAX)}`
}
