// Nodes that are meant to end, such as pods: they joined with an ephemeral token, and are forgotten when they are gone.

import { CLUSTER, nodeAddress, subscriptionAddress } from '../../../../actors/vocabulary/addresses.ts'
import { type Instruction, tell } from '../../../../actors/vocabulary/instruction.ts'
import { contextAt, contextOf, isDone, isIn, valueOf } from '../../kernel/actor-record.ts'
import type { Route } from '../../kernel/input.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { mayBeAbsent } from './absence.ts'

/**
 * Removes ephemeral nodes that have ended. The leader names them; the fold asks again, since one may be back by now.
 * Gossip's key does not rotate for them: their token would give the next key to the next node anyway.
 */
export const forgetRoute: Route = (view, input) => {
  const { nodes } = input.body as unknown as { readonly nodes: readonly string[] }
  const ended = nodes.filter(node => mayBeForgotten(view, node))
  if (ended.length === 0) return { reply: null, instructions: [] }
  return {
    audit: { action: 'node.forget', resource: CLUSTER, detail: { nodes: ended } },
    reply: null,
    instructions: [
      ...releaseTokens(view, ended),
      ...ended.map(node => tell(nodeAddress(node), { type: 'REMOVE' })),
    ],
  }
}

/**
 * Whether a node is ephemeral and gone, and every group may do without it. One that fell silent in the middle of a
 * rollout stays until that rollout has ended: the change may have killed it.
 */
export function mayBeForgotten(view: StateView, node: string): boolean {
  const record = view.get(nodeAddress(node))
  if (record === undefined || isDone(record)) return false
  const { ephemeral, groups } = contextOf(record)
  const { liveness } = valueOf(record) as { readonly liveness: string }
  if (ephemeral !== true || (liveness !== 'left' && liveness !== 'offline')) return false
  return Object.keys(groups).every(group => {
    const subscription = view.get(subscriptionAddress(group, node))
    const isCounted = subscription !== undefined && isIn(subscription, 'following')
    return !isCounted || mayBeAbsent(view, { group, node })
  })
}

/** Gives ephemeral tokens the uses back that these nodes took. */
export function releaseTokens(view: StateView, nodes: readonly string[]): Instruction[] {
  const leaving = new Set(nodes.map(node => contextAt(view, nodeAddress(node))?.key))
  return view
    .list('token')
    .filter(record => !isDone(record) && contextOf(record).ephemeral === true)
    .toSorted((one, other) => (one.address < other.address ? -1 : 1))
    .flatMap(record => {
      const keys = contextOf(record).redeemedBy.filter(key => leaving.has(key))
      return keys.length === 0 ? [] : [tell(record.address, { type: 'RELEASE', keys })]
    })
}
