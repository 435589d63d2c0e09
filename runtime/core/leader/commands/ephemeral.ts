// Ephemeral nodes, such as pods, join with an ephemeral token. Central removes them after they stop.

import { CLUSTER, nodeAddress, subscriptionAddress } from '../../../../actors/domain/addresses.ts'
import { type Instruction, send } from '../../../../actors/domain/instruction.ts'
import { contextAt, contextOf, isDone, isInState, nodeStateOf, liveAt } from '../../kernel/actor-record.ts'
import type { CommandHandler } from '../../kernel/input.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { mayBeAbsent } from './absence.ts'

export interface ForgetNodesBody {
  readonly nodes: readonly string[]
}

/**
 * Removes stopped ephemeral nodes. The leader lists them, and the fold checks each again because it may have
 * reconnected. The gossip key does not rotate, since their token would hand the next key to the next node anyway.
 */
export const forgetCommand: CommandHandler<ForgetNodesBody> = (view, input) => {
  const { nodes } = input.body
  const ended = nodes.filter(node => mayBeForgotten(view, node))
  if (ended.length === 0) return { reply: null, instructions: [] }
  return {
    audit: { action: 'node.forget', resource: CLUSTER, detail: { nodes: ended } },
    reply: null,
    instructions: [
      ...releaseTokens(view, ended),
      ...ended.map(node => send(nodeAddress(node), { type: 'REMOVE' })),
    ],
  }
}

/**
 * Returns true if the node is ephemeral, has stopped, and no group waits for it. A node that went offline during a
 * rollout stays until the rollout finishes, because the change may have killed it.
 */
export function mayBeForgotten(view: StateView, node: string): boolean {
  const record = liveAt(view, nodeAddress(node))
  if (record === undefined) return false
  const { ephemeral, groups } = contextOf(record)
  const { liveness } = nodeStateOf(record)
  if (ephemeral !== true || (liveness !== 'left' && liveness !== 'offline')) return false
  return Object.keys(groups).every(group => {
    const subscription = view.get(subscriptionAddress(group, node))
    const isCounted = subscription !== undefined && isInState(subscription, 'following')
    return !isCounted || mayBeAbsent(view, { group, node })
  })
}

/** Releases the uses of ephemeral tokens that these nodes consumed. */
export function releaseTokens(view: StateView, nodes: readonly string[]): Instruction[] {
  const leaving = new Set(nodes.map(node => contextAt(view, nodeAddress(node))?.key))
  return view
    .list('token')
    .filter(record => !isDone(record) && contextOf(record).ephemeral === true)
    .toSorted((one, other) => (one.address < other.address ? -1 : 1))
    .flatMap(record => {
      const keys = contextOf(record).redeemedBy.filter(key => leaving.has(key))
      return keys.length === 0 ? [] : [send(record.address, { type: 'RELEASE', keys })]
    })
}
