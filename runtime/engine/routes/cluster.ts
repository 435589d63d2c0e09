import { CLUSTER } from '../../../actors/vocabulary/addresses.ts'
import { emit, spawn, tell } from '../../../actors/vocabulary/instruction.ts'
import { type Address, kindOf } from '../../../actors/vocabulary/address.ts'
import { timerDueRoute } from '../../kernel/fold.ts'
import type { Audit, Route } from '../../kernel/input.ts'
import { freezeOf } from '../freeze-of.ts'
import { remember, settledBefore } from './idempotency.ts'

/** What decides about rollouts, and stands still while the cluster is frozen: nodes are offered nothing new then. */
const POLICY_RUN = 'policy-run'
/** The timer by which a policy looks at nodes that run the candidate already: they are watched in a freeze, too. */
const WATCH = 'xstate.after.checkEvery.'

/** The first version of the fold in which a cluster remembers its claims. */
const CLAIMS_SINCE = 7

/** The first record of a cluster: its id and the digests of its API keys. */
export const bootstrapRoute: Route = (view, input, _, { foldVersion }) => {
  if (view.get(CLUSTER) !== undefined) return { instructions: [] }
  const audit: Audit = { action: 'cluster.bootstrap', resource: CLUSTER, detail: {} }
  // The first claim came before the cluster that remembers claims.
  const began = foldVersion < CLAIMS_SINCE ? [] : [tell(CLUSTER, { type: 'BEGAN' })]
  return { audit, instructions: [spawn(CLUSTER, input.body), ...began] }
}

/** A leader begins, or raises its order: the record itself carries timeline, epoch and fold version. */
export const claimRoute: Route = (_, input, __, { timeline, epoch, foldVersion }) => {
  const claimed = emit('leader.claimed', { timeline, epoch, foldVersion })
  if (foldVersion < 5) return { instructions: [claimed] }
  const instructions = [claimed, tell(CLUSTER, { type: 'CLAIMED' })]
  if (foldVersion < CLAIMS_SINCE) return { instructions }
  const { role } = input.body as { readonly role?: string }
  instructions.push(tell(CLUSTER, { type: 'BEGAN', ...(role === undefined ? {} : { role }) }))
  if (role !== 'take-over') return { instructions }
  return { audit: { action: 'cluster.take-over', resource: CLUSTER, detail: { timeline } }, instructions }
}

/** An admin asks the leader to let go. The record says who asked; the next claim says which central leads then. */
export const handOverRoute: Route = (view, input, _, position) => {
  const { from, to } = input.body as { readonly from: string; readonly to: string | null }
  const answer = { from, epoch: position.epoch }
  return (
    settledBefore(view, input, position) ?? {
      audit: { action: 'cluster.hand-over', resource: CLUSTER, detail: { from, to } },
      reply: answer,
      instructions: remember(view, input, position, answer),
    }
  )
}

/** Says what the state hashes to at a sequence: a checkpoint is believed only when its hash is in the chain. */
export const checkpointRoute: Route = (_, input) => {
  const { seq, stateHash } = input.body as { seq: number; stateHash: string }
  return { instructions: [emit('journal.checkpoint', { seq, stateHash })] }
}

/** Changes nothing: that it was appended proves that this central still leads. */
export const barrierRoute: Route = () => ({ reply: null, instructions: [] })

export const freezeRoute: Route = clusterRoute('cluster.freeze', 'FREEZE')
const openRoute = clusterRoute('cluster.thaw', 'THAW')

/** Rollouts go on where they stood: the freeze takes no time from those who decide about them. */
export const thawRoute: Route = (view, input, at, position) => {
  const routed = openRoute(view, input, at, position)
  const sinceMs = freezeOf(view)?.sinceMs
  if (sinceMs === undefined || 'refuse' in routed) return routed
  const postpone = { do: 'postpone', prefix: `${POLICY_RUN}/`, sinceMs } as const
  return { ...routed, instructions: [postpone, ...routed.instructions] }
}

/** As the route of the kernel, except for rollouts that a freeze holds up: the thaw moves their deadlines. */
export const timerRoute: Route = (view, input, at, position) => {
  const { address, timer } = input.body as { readonly address: Address; readonly timer: string }
  const isHeldUp = kindOf(address) === POLICY_RUN && !timer.startsWith(WATCH)
  return isHeldUp && freezeOf(view)?.sinceMs !== undefined
    ? { instructions: [] }
    : timerDueRoute(view, input, at, position)
}

function clusterRoute(action: string, type: string): Route {
  return (_, input) => ({
    audit: { action, resource: CLUSTER, detail: {} },
    // Freezing what is frozen changes nothing and is no error.
    reply: null,
    instructions: [tell(CLUSTER, { type, by: input.by })],
  })
}
