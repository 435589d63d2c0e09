import type { SubscriptionContext } from '../../../actors/subscription/chart.ts'
import {
  groupAddress,
  nodeAddress,
  rolloutAddress,
  subscriptionAddress,
} from '../../../actors/vocabulary/addresses.ts'
import { phaseFor } from '../../../actors/vocabulary/counts.ts'
import { tell } from '../../../actors/vocabulary/instruction.ts'
import { type ActorRecord, contextOf, isIn } from '../../kernel/actor-record.ts'
import { FOLD_VERSION } from '../../kernel/fold-version.ts'
import type { Route } from '../../kernel/input.ts'
import type { StateView } from '../../kernel/kernel-state.ts'

/** A node that its group is to do without, until it returns. */
export interface Absence {
  readonly group: string
  readonly node: string
}

/** Nodes that are gone for good, or for too long, as the leader made out. One that came back meanwhile stays. */
export const absenceRoute: Route = (view, input, _at, { foldVersion }) => {
  const { absent } = input.body as unknown as { readonly absent: readonly Absence[] }
  return {
    reply: null,
    instructions: absent
      .filter(one => mayBeAbsent(view, one, foldVersion))
      .map(({ group, node }) => tell(subscriptionAddress(group, node), { type: 'ABSENT' })),
  }
}

/**
 * Whether a group may do without a node: it is offline, and owes no answer. A node that was offered what is being
 * rolled out may have died of it, so it stays in the denominator until that rollout is decided. One that said farewell
 * has not; before fold version 6 it stayed, too.
 */
export function mayBeAbsent(
  view: StateView,
  { group, node }: Absence,
  foldVersion: number = FOLD_VERSION,
): boolean {
  const record = view.get(subscriptionAddress(group, node))
  if (record === undefined || !isIn(record, 'following')) return false
  const subscription = contextOf(record)
  if (!subscription.offline) return false
  return (foldVersion >= 6 && hasLeft(view.get(nodeAddress(node)))) || !wasOffered(view, subscription)
}

export function hasLeft(node: ActorRecord | undefined): boolean {
  return (node?.snapshot.value as { readonly liveness?: string } | undefined)?.liveness === 'left'
}

/** Whether a node has been offered what its group rolls out now. */
export function wasOffered(view: StateView, subscription: SubscriptionContext): boolean {
  const record = view.get(groupAddress(subscription.group))
  if (record === undefined || !isIn(record, 'rolling')) return false
  const { name, candidate, tracked } = contextOf(record)
  const rollout = view.get(rolloutAddress(name, candidate?.revision ?? tracked ?? 0))
  return rollout !== undefined && phaseFor(subscription, contextOf(rollout)) !== 'pending'
}
