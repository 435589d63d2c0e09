import type { SubscriptionContext } from '../../../../actors/subscription/statechart.ts'
import {
  groupAddress,
  nodeAddress,
  rolloutAddress,
  subscriptionAddress,
} from '../../../../actors/domain/addresses.ts'
import { phaseFor } from '../../../../actors/domain/counts.ts'
import { FOLD_VERSION, SINCE } from '../../../../actors/domain/fold-version.ts'
import { send } from '../../../../actors/domain/instruction.ts'
import { type ActorRecord, contextOf, isInState } from '../../kernel/actor-record.ts'
import type { CommandHandler } from '../../kernel/input.ts'
import type { StateView } from '../../kernel/kernel-state.ts'

/** A node that its group stops waiting for until it reconnects. */
export interface Absence {
  readonly group: string
  readonly node: string
}

export interface AbsenceBody {
  readonly absent: readonly Absence[]
}

/**
 * Excludes absent nodes from their groups' counts, so that a dead machine does not block rollouts. The leader lists
 * nodes that left gracefully or were offline for too long. The fold checks each again, because it may have
 * reconnected.
 */
export const absenceCommand: CommandHandler<AbsenceBody> = (view, input, _at, { foldVersion }) => {
  const { absent } = input.body
  return {
    reply: null,
    instructions: absent
      .filter(one => mayBeAbsent(view, one, foldVersion))
      .map(({ group, node }) => {
        const isSilent = foldVersion >= SINCE.groupsMeasureRuns && !hasLeft(view.get(nodeAddress(node)))
        return send(subscriptionAddress(group, node), { type: 'ABSENT', ...(isSilent && { isSilent }) })
      }),
  }
}

/**
 * Returns true if a group may stop waiting for a node:
 * - Online: no.
 * - Offline after a graceful leave: yes, it was shut down on purpose.
 * - Offline after it started the rollout: no, the change may have killed it, and that must count.
 * - Offline before it started, or with no rollout in progress: yes, its silence is unrelated to a change.
 */
export function mayBeAbsent(
  view: StateView,
  { group, node }: Absence,
  foldVersion: number = FOLD_VERSION,
): boolean {
  const record = view.get(subscriptionAddress(group, node))
  if (record === undefined || !isInState(record, 'following')) return false
  const subscription = contextOf(record)
  if (!subscription.offline) return false
  if (foldVersion >= SINCE.gracefulLeaveEndsWaiting && hasLeft(view.get(nodeAddress(node)))) return true
  return !hasStartedRollout(view, subscription)
}

/** Returns true if the node left gracefully. */
export function hasLeft(node: ActorRecord | undefined): boolean {
  return (node?.snapshot.value as { readonly liveness?: string } | undefined)?.liveness === 'left'
}

/** Returns true if the node has reported any progress on its group's current rollout. */
export function hasStartedRollout(view: StateView, subscription: SubscriptionContext): boolean {
  const record = view.get(groupAddress(subscription.group))
  if (record === undefined || !isInState(record, 'rolling')) return false
  const { name, candidate, tracked } = contextOf(record)
  const rollout = view.get(rolloutAddress(name, candidate?.revision ?? tracked ?? 0))
  return rollout !== undefined && phaseFor(subscription, contextOf(rollout)) !== 'pending'
}
