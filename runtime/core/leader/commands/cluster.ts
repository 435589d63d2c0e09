import type { AccessMode } from '../../../../actors/cluster/chart.ts'
import { digestOf } from '../../../../actors/vocabulary/canonical/digest.ts'
import { CLUSTER } from '../../../../actors/vocabulary/addresses.ts'
import { SINCE } from '../../../../actors/vocabulary/fold-version.ts'
import { emit, spawn, tell } from '../../../../actors/vocabulary/instruction.ts'
import { type Address, configSetAddress, kindOf } from '../../../../actors/vocabulary/address.ts'
import { accessOf } from '../../governance/access.ts'
import { effectDoneRoute, timerDueRoute } from '../../kernel/fold.ts'
import type { Audit, Input, Route } from '../../kernel/input.ts'
import { freezeOf } from '../lookups.ts'
import type { Redeclared } from '../../../../actors/job/context.ts'
import { remember, settledBefore } from './idempotency.ts'
import { type RecordedPlan, unpackPlan } from './declare-body.ts'

/** What decides about rollouts, and stands still while the cluster is frozen: nodes are offered nothing new then. */
const POLICY_RUN = 'policy-run'
/** The timer by which a policy looks at nodes that run the candidate already: they are watched in a freeze, too. */
const WATCH = 'xstate.after.checkEvery.'

/** The first record of a cluster: its id and the digests of its API keys. */
export const bootstrapRoute: Route = (view, input, _, { foldVersion }) => {
  if (view.get(CLUSTER) !== undefined) return { instructions: [] }
  const audit: Audit = { action: 'cluster.bootstrap', resource: CLUSTER, detail: {} }
  // The first claim came before the cluster that remembers claims.
  const event = { type: 'BEGAN', ...accessIn(input, foldVersion) }
  const began = foldVersion < SINCE.takeOver ? [] : [tell(CLUSTER, event)]
  return { audit, instructions: [spawn(CLUSTER, input.body), ...began] }
}

/** A leader begins, or raises its order: the record itself carries timeline, epoch and fold version. */
export const claimRoute: Route = (view, input, _, { timeline, epoch, foldVersion }) => {
  const claimed = emit('leader.claimed', { timeline, epoch, foldVersion })
  if (foldVersion < SINCE.freezeStopsDeadlines) return { instructions: [claimed] }
  const instructions = [claimed, tell(CLUSTER, { type: 'CLAIMED' })]
  if (foldVersion < SINCE.takeOver) return { instructions }
  const { role } = input.body as { readonly role?: string }
  const mode = accessIn(input, foldVersion)
  instructions.push(tell(CLUSTER, { type: 'BEGAN', ...(role === undefined ? {} : { role }), ...mode }))
  const isChanged =
    view.get(CLUSTER) !== undefined && digestOf(mode.access ?? OPEN) !== digestOf(accessOf(view) ?? OPEN)
  const changed = isChanged ? { ...mode.access } : {}
  if (role === 'take-over')
    return {
      audit: { action: 'cluster.take-over', resource: CLUSTER, detail: { timeline, ...changed } },
      instructions,
    }
  if (!isChanged) return { instructions }
  return { audit: { action: 'cluster.access', resource: CLUSTER, detail: changed }, instructions }
}

const OPEN = { strict: false, operators: null }

/** The access mode that a new leader brings. Its record omits the default. */
function accessIn({ body }: Input, foldVersion: number): { readonly access?: AccessMode } {
  if (foldVersion < SINCE.accessMode) return {}
  return { access: { ...OPEN, ...(body as { readonly access?: Partial<AccessMode> }).access } }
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

/** Replaces the addresses that agents are told beside the present ones. */
export const announceRoute: Route = (_, input) => {
  const { addresses } = input.body as { readonly addresses: readonly string[] }
  return {
    audit: { action: 'cluster.announce', resource: CLUSTER, detail: { addresses } },
    reply: null,
    instructions: [tell(CLUSTER, { type: 'ANNOUNCE', addresses })],
  }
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

/** Rollouts go on where they stood: the freeze takes no time from their policies. */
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

/**
 * The result of an effect. When a job that waited declares a path anew, since what its edit was made from was taken
 * back, that is a change of its own, and has its entry in the audit.
 */
export const effectRoute: Route = (view, input, at, position) => {
  const routed = effectDoneRoute(view, withPlanUnpacked(input), at, position)
  const { event } = input.body as unknown as {
    readonly event: { readonly redeclared?: readonly Redeclared[] }
  }
  const paths = event.redeclared?.map(({ path }) => path) ?? []
  const [first] = paths
  if (first === undefined || !('instructions' in routed) || routed.instructions.length === 0) return routed
  return {
    ...routed,
    audit: { action: 'config.redeclare', resource: configSetAddress(first), detail: { paths } },
  }
}

function withPlanUnpacked(input: Input): Input {
  const body = input.body as unknown as { readonly event: { readonly plan?: RecordedPlan } }
  const { plan } = body.event
  if (plan?.packed === undefined) return input
  const unpacked = { ...body, event: { ...body.event, plan: unpackPlan(plan) } }
  return { ...input, body: unpacked as unknown as Input['body'] }
}
