import type { SubscriptionContext } from '../../../../actors/subscription/chart.ts'
import {
  groupAddress,
  nodeAddress,
  rolloutAddress,
  subscriptionAddress,
} from '../../../../actors/vocabulary/addresses.ts'
import { phaseFor } from '../../../../actors/vocabulary/counts.ts'
import { FOLD_VERSION, SINCE } from '../../../../actors/vocabulary/fold-version.ts'
import { tell } from '../../../../actors/vocabulary/instruction.ts'
import { type ActorRecord, contextOf, isIn } from '../../kernel/actor-record.ts'
import type { Route } from '../../kernel/input.ts'
import type { StateView } from '../../kernel/kernel-state.ts'

/** A node that its group is to do without, until it returns. */
export interface Absence {
  readonly group: string
  readonly node: string
}

/**
 * Takes nodes out of the counts of their groups, so that a machine that is gone holds up no rollout. The leader names
 * the nodes that said farewell or were offline for too long; the fold asks again, since one may be back by now.
 */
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
 * Whether a group may do without a node:
 *
 * | the node is                                  | absent | because                                           |
 * | -------------------------------------------- | ------ | ------------------------------------------------- |
 * | online                                       | no     |                                                   |
 * | offline after a farewell                     | yes    | it was shut down on purpose                       |
 * | offline, and has begun with the rollout      | no     | the change may have killed it, and that must count |
 * | offline, and has not, or nothing rolls       | yes    | its silence says nothing about a change           |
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
  if (foldVersion >= SINCE.farewellEndsWaiting && hasLeft(view.get(nodeAddress(node)))) return true
  return !wasOffered(view, subscription)
}

/** Whether a node said farewell. */
export function hasLeft(node: ActorRecord | undefined): boolean {
  return (node?.snapshot.value as { readonly liveness?: string } | undefined)?.liveness === 'left'
}

/** Whether a node has reported any progress with the revision that its group rolls out now. */
export function wasOffered(view: StateView, subscription: SubscriptionContext): boolean {
  const record = view.get(groupAddress(subscription.group))
  if (record === undefined || !isIn(record, 'rolling')) return false
  const { name, candidate, tracked } = contextOf(record)
  const rollout = view.get(rolloutAddress(name, candidate?.revision ?? tracked ?? 0))
  return rollout !== undefined && phaseFor(subscription, contextOf(rollout)) !== 'pending'
}
