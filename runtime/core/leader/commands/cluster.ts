import type { AccessMode, ClaimRole } from '../../../../actors/cluster/statechart.ts'
import { digestOf } from '../../../../actors/domain/canonical/digest.ts'
import { CLUSTER } from '../../../../actors/domain/addresses.ts'
import { SINCE } from '../../../../actors/domain/fold-version.ts'
import { emit, type InputOf, spawn, send } from '../../../../actors/domain/instruction.ts'
import { addressOf, configSetAddress, kindOf, pathAfterKind } from '../../../../actors/domain/address.ts'
import { accessOf } from '../../governance/access.ts'
import {
  effectDoneCommand,
  timerDueCommand,
  type TimerDueBody,
  type EffectDoneBody,
} from '../../kernel/fold.ts'
import type { Audit, Input, CommandHandler } from '../../kernel/input.ts'
import { contextAt } from '../../kernel/actor-record.ts'
import { freezeOf } from '../state-queries.ts'
import type { Redeclared } from '../../../../actors/job/context.ts'
import { storeReceipt, idempotent } from './idempotency.ts'
import { type RecordedPlan, unpackPlan } from './declare-body.ts'

/** The actor kind that drives rollouts. It pauses during a freeze, so nodes receive no new revisions. */
const POLICY_RUN = 'policy-run'
/**
 * Prefix of the timer that runs a policy's checks on nodes that already have the candidate. It still fires during a
 * freeze.
 */
const CHECK_TIMER_PREFIX = 'xstate.after.checkEvery.'

export interface AccessField {
  readonly access?: Partial<AccessMode>
}

export interface ClaimBody extends AccessField {
  readonly role?: ClaimRole
  /** Freezes the cluster in the record of a takeover, so that no failover can separate the two. */
  readonly frozen?: true
  /** With `frozen`: central ends that freeze automatically. */
  readonly isAutomatic?: true
  readonly timeline?: number
  readonly epoch?: number
}

/** Handles a cluster's first record, which holds the cluster ID and the digests of its API keys. */
export const bootstrapCommand: CommandHandler<InputOf<'cluster'> & AccessField> = (
  view,
  input,
  _,
  { foldVersion },
) => {
  if (view.get(CLUSTER) !== undefined) return { instructions: [] }
  const audit: Audit = { action: 'cluster.bootstrap', resource: CLUSTER, detail: {} }
  // The first claim precedes the cluster actor, which records claims.
  const event = { type: 'BEGAN', ...accessModeField(input, foldVersion) } as const
  const started = foldVersion < SINCE.takeOver ? [] : [send(CLUSTER, event)]
  return { audit, instructions: [spawn(CLUSTER, input.body), ...started] }
}

/**
 * Records that a leader started or raised its fencing order. The record itself carries the timeline, epoch and fold
 * version.
 */
export const claimCommand: CommandHandler<ClaimBody> = (view, input, _, { timeline, epoch, foldVersion }) => {
  const claimed = emit('leader.claimed', { timeline, epoch, foldVersion })
  if (foldVersion < SINCE.freezeStopsDeadlines) return { instructions: [claimed] }
  const instructions = [claimed, send(CLUSTER, { type: 'CLAIMED' })]
  if (foldVersion < SINCE.takeOver) return { instructions }
  const { role, frozen, isAutomatic } = input.body
  const mode = accessModeField(input, foldVersion)
  const keeps = isAutomatic && { keepsRunningValues: isAutomatic }
  instructions.push(send(CLUSTER, { type: 'BEGAN', ...(role && { role }), ...mode, ...keeps }))
  if (frozen)
    instructions.push(send(CLUSTER, { type: 'FREEZE', by: input.by, ...(isAutomatic && { isAutomatic }) }))
  const isChanged =
    view.get(CLUSTER) !== undefined && digestOf(mode.access ?? OPEN) !== digestOf(accessOf(view) ?? OPEN)
  const changed = isChanged ? { ...mode.access } : {}
  if (role === 'take-over')
    return {
      audit: {
        action: 'cluster.take-over',
        resource: CLUSTER,
        detail: { timeline, ...changed, ...(frozen && { frozen }) },
      },
      instructions,
    }
  if (!isChanged) return { instructions }
  return { audit: { action: 'cluster.access', resource: CLUSTER, detail: changed }, instructions }
}

const OPEN = { strict: false, operators: null }

/** Returns the access mode of a new leader. The record omits default values. */
function accessModeField(
  { body }: Input<AccessField>,
  foldVersion: number,
): { readonly access?: AccessMode } {
  if (foldVersion < SINCE.accessMode) return {}
  return { access: { ...OPEN, ...body.access } }
}

export interface HandOverBody {
  readonly from: string
  readonly to: string | null
}

/** Records an admin's request for a handover. The next claim identifies the new leader. */
export const handOverCommand: CommandHandler<HandOverBody> = idempotent((view, input, _, position) => {
  const { from, to } = input.body
  const answer = { from, epoch: position.epoch }
  return {
    audit: { action: 'cluster.hand-over', resource: CLUSTER, detail: { from, to } },
    reply: answer,
    instructions: storeReceipt(view, input, position, answer),
  }
})

export interface AnnounceBody {
  readonly addresses: readonly string[]
}

/** Replaces the extra addresses that central advertises to agents in addition to its current ones. */
export const announceCommand: CommandHandler<AnnounceBody> = (_, input) => {
  const { addresses } = input.body
  return {
    audit: { action: 'cluster.announce', resource: CLUSTER, detail: { addresses } },
    reply: null,
    instructions: [send(CLUSTER, { type: 'ANNOUNCE', addresses })],
  }
}

export interface CheckpointBody {
  readonly seq: number
  readonly stateHash: string
}

/** Records the state hash at a sequence number. Central trusts a checkpoint only if its hash is in the chain. */
export const checkpointCommand: CommandHandler<CheckpointBody> = (_, input) => {
  const { seq, stateHash } = input.body
  return { instructions: [emit('journal.checkpoint', { seq, stateHash })] }
}

/** A no-op. A successful append proves that this central is still the leader. */
export const barrierCommand: CommandHandler<object> = () => ({ reply: null, instructions: [] })

export const freezeCommand: CommandHandler<object> = clusterEventCommand('cluster.freeze', 'FREEZE')
const baseThawCommand = clusterEventCommand('cluster.thaw', 'THAW')

/** Resumes rollouts and extends their policies' deadlines by the duration of the freeze. */
export const thawCommand: CommandHandler<object> = (view, input, at, position) => {
  const result = baseThawCommand(view, input, at, position)
  const sinceMs = freezeOf(view)?.sinceMs
  if (sinceMs === undefined || 'refuse' in result) return result
  return { ...result, instructions: [postponePolicies(sinceMs), ...result.instructions] }
}

/**
 * Ends an automatic freeze. It does nothing if a record has followed the leader's comparison, because that record may
 * have adopted newer values.
 */
export const endTakeoverFreezeCommand: CommandHandler<{ readonly comparedSeq: number }> = (
  view,
  input,
  at,
) => {
  if (at.seq !== input.body.comparedSeq + 1) return { instructions: [] }
  const { thaws, sinceMs } = freezeOf(view) ?? {}
  if (thaws !== 'automatically' || sinceMs === undefined) return { instructions: [] }
  return {
    audit: { action: 'cluster.thaw', resource: CLUSTER, detail: {} },
    instructions: [
      postponePolicies(sinceMs),
      send(CLUSTER, { type: 'THAW', by: input.by, isAutomatic: true }),
    ],
  }
}

function postponePolicies(sinceMs: number) {
  return { do: 'postpone', prefix: `${POLICY_RUN}/`, sinceMs } as const
}

export interface TimerBody extends TimerDueBody {
  /** What a rollout still waits for, if this deadline of its policy rolls it back. */
  readonly blockers?: string
}

/** Delegates to the kernel's timer command, but ignores the timers of frozen rollouts. The thaw reschedules those. */
export const timerCommand: CommandHandler<TimerBody> = (view, input, at, position) => {
  const { address, timer, blockers } = input.body
  const isPausedByFreeze = kindOf(address) === POLICY_RUN && !timer.startsWith(CHECK_TIMER_PREFIX)
  const rollout = addressOf('rollout', pathAfterKind(address))
  const passes = contextAt(view, rollout)?.passesFreeze === true
  if (isPausedByFreeze && !passes && freezeOf(view)?.sinceMs !== undefined) return { instructions: [] }
  const result = timerDueCommand(view, input, at, position)
  if (blockers === undefined || 'refuse' in result || result.instructions.length === 0) return result
  return { instructions: [send(rollout, { type: 'TIMED_OUT', blockers }), ...result.instructions] }
}

function clusterEventCommand(action: string, type: 'FREEZE' | 'THAW'): CommandHandler<object> {
  return (_, input) => ({
    audit: { action, resource: CLUSTER, detail: {} },
    // A repeated freeze is a no-op, not an error.
    reply: null,
    instructions: [send(CLUSTER, { type, by: input.by })],
  })
}

export interface EffectBody extends EffectDoneBody {
  readonly event: {
    readonly type: string
    readonly plan?: RecordedPlan
    readonly redeclared?: readonly Redeclared[]
  }
}

/**
 * Applies the result of an effect. A queued job redeclares a path if the base of its edit was rolled back. That is a
 * separate change, so it gets an audit log entry.
 */
export const effectCommand: CommandHandler<EffectBody> = (view, input, at, position) => {
  const result = effectDoneCommand(view, withPlanUnpacked(input), at, position)
  const { event } = input.body
  const paths = event.redeclared?.map(({ path }) => path) ?? []
  const [first] = paths
  if (first === undefined || !('instructions' in result) || result.instructions.length === 0) return result
  return {
    ...result,
    audit: { action: 'config.redeclare', resource: configSetAddress(first), detail: { paths } },
  }
}

function withPlanUnpacked(input: Input<EffectBody>): Input<EffectDoneBody> {
  const { body } = input
  const { plan } = body.event
  if (plan?.packed === undefined) return input
  const unpacked = { ...body, event: { ...body.event, plan: unpackPlan(plan) } }
  return { ...input, body: unpacked }
}
