import {
  identityAddress,
  nodeAddress,
  rolloutAddress,
  subscriptionAddress,
} from '../../../../actors/domain/addresses.ts'
import type { NodeReport } from '../../../../actors/domain/report.ts'
import { type Instruction, send } from '../../../../actors/domain/instruction.ts'
import type { LinkFault, LivenessState, NodeContext } from '../../../../actors/node/statechart.ts'
import { isAbsent, type SubscriptionContext } from '../../../../actors/subscription/statechart.ts'
import { bakeRulesOf } from '../../../../policies/kit/bake-options.ts'
import { contextAt, contextOf, liveAt } from '../../kernel/actor-record.ts'
import type { Audit, CommandHandler } from '../../kernel/input.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { groupNamed } from '../state-queries.ts'
import { releaseTokens } from './ephemeral.ts'
import { scheduleRotation } from './keyring.ts'
import { notFound, refuse } from './refusals.ts'

export interface HelloBody {
  readonly key: string
  readonly labels: Readonly<Record<string, string>>
  readonly platform: Readonly<Record<string, string>>
  readonly version: string
  readonly refusedName?: string
}

/** Handles a new link from a known node. Rejects an unknown or removed key. */
export const helloCommand: CommandHandler<HelloBody> = (view, input) => {
  const { key, labels, platform, version, refusedName } = input.body
  const identity = view.get(identityAddress(key))
  if (identity === undefined) return refuse('KONOR_ENGINE_UNKNOWN_IDENTITY', 'no node has this public key')
  const { node } = contextOf(identity)
  const record = view.get(nodeAddress(node))
  const groups = record === undefined ? [] : groupsOf(view, node, contextOf(record))
  return {
    reply: { node, groups },
    instructions: [
      send(nodeAddress(node), {
        type: 'HELLO',
        labels,
        platform,
        version,
        groups,
        ...(refusedName !== undefined && { refusedName }),
      }),
      ...notifyRollouts(view, groups),
    ],
  }
}

/** New labels may place the node in an early wave. */
function notifyRollouts(view: StateView, groups: readonly string[]): Instruction[] {
  return groups.flatMap(group => {
    const revision = groupNamed(view, group)?.candidate?.revision
    return revision === undefined ? [] : [send(rolloutAddress(group, revision), { type: 'LABELLED' })]
  })
}

/** Returns the groups that a node still subscribes to. Deleting a group deletes its subscriptions. */
function groupsOf(view: StateView, node: string, { groups }: NodeContext): string[] {
  return Object.keys(groups).filter(group => liveAt(view, subscriptionAddress(group, node)) !== undefined)
}

export type ReportBody = NodeReport & { readonly node: string }

/** Forwards an agent's report on its groups. The node actor ignores a repeated sequence number. */
export const reportCommand: CommandHandler<ReportBody> = (_, input) => {
  const { node, seq, groups } = input.body
  return { reply: null, instructions: [send(nodeAddress(node), { type: 'REPORT', report: { seq, groups } })] }
}

export interface LivenessBody {
  readonly changes: readonly {
    readonly node: string
    readonly to: LivenessState
    readonly unlinkedSeq?: number
    /** The node has had no link to this leader, which would therefore have missed a graceful leave. */
    readonly isUnseen?: true
  }[]
}

/** Applies the latest liveness change of each node. */
export const livenessCommand: CommandHandler<LivenessBody> = (_, input) => {
  const { changes } = input.body
  return {
    reply: null,
    instructions: changes.map(({ node, ...change }) =>
      send(nodeAddress(node), { ...change, type: 'LIVENESS' }),
    ),
  }
}

export interface LinkFaultsBody {
  readonly changes: readonly { readonly node: string; readonly fault: LinkFault | null }[]
}

/** Records or clears the link fault of each node. */
export const linkFaultsCommand: CommandHandler<LinkFaultsBody> = (_, input) => {
  const { changes } = input.body
  return {
    reply: null,
    instructions: changes.map(({ node, fault }) => send(nodeAddress(node), { type: 'LINK_CHANGED', fault })),
  }
}

export interface NodeBody {
  readonly node: string
}

export const drainNodeCommand: CommandHandler<NodeBody> = nodeEventCommand('node.drain', 'DRAIN')
export const undrainNodeCommand: CommandHandler<NodeBody> = nodeEventCommand('node.undrain', 'UNDRAIN')

export interface ForgetBody {
  readonly node: string
  readonly process: string
  /** Required when the process is absent from several groups of the node. */
  readonly group?: string
}

/** Stops waiting for a process that is absent from a node, in one group. */
export const forgetProcessCommand: CommandHandler<ForgetBody> = (view, input) => {
  const { node, process, group } = input.body
  const detail = { process, ...(group !== undefined && { group }) }
  const audit: Audit = { action: 'node.forget-process', resource: nodeAddress(node), detail }
  const record = liveAt(view, nodeAddress(node))
  if (record === undefined) return notFound('node', node, audit)
  const subscriptions = groupsOf(view, node, contextOf(record))
    .filter(name => group === undefined || name === group)
    .sort()
    .flatMap(name => contextAt(view, subscriptionAddress(name, node)) ?? [])
  const instancesIn = ({ known = [] }: SubscriptionContext) => known.filter(one => one.process === process)
  const absent = subscriptions.filter(sub => instancesIn(sub).some(isAbsent))
  if (absent.length > 1) {
    const groups = absent.map(sub => sub.group)
    const message = `${process} on ${node} is absent from several groups (${groups.join(', ')}): choose one with --group`
    return refuse('KONOR_ENGINE_NOT_POSSIBLE', message, { node, process, groups }, audit)
  }
  const isRepeated = subscriptions.some(({ forgotten = [] }) =>
    forgotten.some(one => one.process === process),
  )
  if (absent.length > 0 || isRepeated)
    return { audit, reply: null, instructions: absent.map(sub => forget(view, sub, process)) }
  const [present] = subscriptions.flatMap(instancesIn)
  if (present === undefined) {
    const message = `node ${node} has no process ${process}${group === undefined ? '' : ` in group ${group}`}`
    return refuse('KONOR_ENGINE_NOT_FOUND', message, { what: 'process', name: process }, audit)
  }
  const why = present.state === 'refused' ? 'rejected its configuration' : 'is running'
  const message = `${process} on ${node} ${why}: only an absent process can be forgotten`
  return refuse('KONOR_ENGINE_NOT_POSSIBLE', message, { node, process, state: present.state }, audit)
}

/** A forgotten process is no evidence for the candidate. If it was baking, its node bakes again. */
function forget(
  view: StateView,
  { group, node, progress, known = [] }: SubscriptionContext,
  process: string,
): Instruction {
  const isBaking = progress !== null && known.some(one => one.process === process && one.baking === true)
  const policy = isBaking ? contextAt(view, rolloutAddress(group, progress.revision))?.policy : undefined
  const rules = policy ? bakeRulesOf(policy.options) : undefined
  return send(subscriptionAddress(group, node), {
    type: 'FORGET',
    process,
    ...(rules && { bakeMs: rules.bakeMs }),
  })
}

export interface RemoveNodeBody {
  readonly node: string
  readonly rotate?: boolean
}

/** Removes a node. The gossip key is cluster-wide, so `rotate` schedules a key rotation that locks the node out. */
export const removeNodeCommand: CommandHandler<RemoveNodeBody> = (view, input, at, position) => {
  const removed = baseRemoveCommand(view, input, at, position)
  const { node, rotate } = input.body
  if (!('instructions' in removed)) return removed
  const rotation = rotate === true ? scheduleRotation(view) : []
  return { ...removed, instructions: [...removed.instructions, ...releaseTokens(view, [node]), ...rotation] }
}

const baseRemoveCommand: CommandHandler<NodeBody> = nodeEventCommand('node.remove', 'REMOVE')

function nodeEventCommand(action: string, type: 'DRAIN' | 'UNDRAIN' | 'REMOVE'): CommandHandler<NodeBody> {
  return (view, input) => {
    const { node } = input.body
    const audit: Audit = { action, resource: nodeAddress(node), detail: {} }
    if (liveAt(view, nodeAddress(node)) === undefined) return notFound('node', node, audit)
    return { audit, instructions: [send(nodeAddress(node), { type, expectsReply: true })] }
  }
}
