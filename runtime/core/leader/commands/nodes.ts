import {
  identityAddress,
  nodeAddress,
  rolloutAddress,
  subscriptionAddress,
} from '../../../../actors/vocabulary/addresses.ts'
import type { CborValue } from '../../../../actors/vocabulary/canonical/cbor-value.ts'
import { SINCE } from '../../../../actors/vocabulary/fold-version.ts'
import { type Instruction, tell } from '../../../../actors/vocabulary/instruction.ts'
import type { NodeContext } from '../../../../actors/node/chart.ts'
import { isAbsent, type SubscriptionContext } from '../../../../actors/subscription/chart.ts'
import { bakeRulesOf } from '../../../../policies/kit/bake-options.ts'
import { contextAt, contextOf, isDone } from '../../kernel/actor-record.ts'
import type { Audit, Route } from '../../kernel/input.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { groupNamed } from '../lookups.ts'
import { releaseTokens } from './ephemeral.ts'
import { oweRotation } from './keyring.ts'
import { notFound, refuse } from './refusals.ts'

interface HelloBody {
  readonly key: string
  readonly labels: Readonly<Record<string, string>>
  readonly platform: Readonly<Record<string, string>>
  readonly version: string
  readonly refusedName?: string
}

/** A known node's link is up. An unknown or removed key gets nothing. */
export const helloRoute: Route = (view, input, _, { foldVersion }) => {
  const { key, labels, platform, version, refusedName } = input.body as unknown as HelloBody
  const identity = view.get(identityAddress(key))
  if (identity === undefined) return refuse('KONOR_ENGINE_UNKNOWN_IDENTITY', 'no node has this public key')
  const { node } = contextOf(identity)
  const record = view.get(nodeAddress(node))
  const groups = record === undefined ? [] : groupsOf(view, node, contextOf(record))
  return {
    reply: { node, groups },
    instructions: [
      tell(nodeAddress(node), {
        type: 'HELLO',
        labels,
        platform,
        version,
        groups,
        ...(refusedName !== undefined && { refusedName }),
      }),
      ...(foldVersion < SINCE.waves ? [] : tellRollouts(view, groups)),
    ],
  }
}

/** Its labels may make a node one of those that come first. */
function tellRollouts(view: StateView, groups: readonly string[]): Instruction[] {
  return groups.flatMap(group => {
    const revision = groupNamed(view, group)?.candidate?.revision
    return revision === undefined ? [] : [tell(rolloutAddress(group, revision), { type: 'LABELLED' })]
  })
}

/** The groups that a node is still subscribed to: a deleted one took its subscriptions along. */
function groupsOf(view: StateView, node: string, { groups }: NodeContext): string[] {
  return Object.keys(groups).filter(group => {
    const subscription = view.get(subscriptionAddress(group, node))
    return subscription !== undefined && !isDone(subscription)
  })
}

/** What an agent says of its groups; a repeated sequence is ignored by the node. */
export const reportRoute: Route = (_, input) => {
  const { node, seq, groups } = input.body as { node: string; seq: number; groups: CborValue }
  return { reply: null, instructions: [tell(nodeAddress(node), { type: 'REPORT', report: { seq, groups } })] }
}

/** Changes of liveness, latest state per node. */
export const livenessRoute: Route = (_, input) => {
  const { changes } = input.body as unknown as { changes: readonly { node: string; to: string }[] }
  return {
    reply: null,
    instructions: changes.map(({ node, to }) => tell(nodeAddress(node), { type: 'LIVENESS', to })),
  }
}

export const drainNodeRoute: Route = nodeRoute('node.drain', 'DRAIN')
export const undrainNodeRoute: Route = nodeRoute('node.undrain', 'UNDRAIN')

interface ForgetBody {
  readonly node: string
  readonly process: string
  /** Required when the process is absent from several groups of the node. */
  readonly group?: string
}

/** Stops waiting for a process that is absent from a node, in one group. */
export const forgetProcessRoute: Route = (view, input) => {
  const { node, process, group } = input.body as unknown as ForgetBody
  const detail = { process, ...(group !== undefined && { group }) }
  const audit: Audit = { action: 'node.forget-process', resource: nodeAddress(node), detail }
  const record = view.get(nodeAddress(node))
  if (record === undefined || isDone(record)) return notFound('node', node, audit)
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
  return tell(subscriptionAddress(group, node), {
    type: 'FORGET',
    process,
    ...(rules && { bakeMs: rules.bakeMs }),
  })
}

/** Takes a node away. Its key of gossip is the cluster's, so with `rotate` a rotation is owed that shuts it out. */
export const removeNodeRoute: Route = (view, input, at, position) => {
  const removed = removeRoute(view, input, at, position)
  const { node, rotate } = input.body as { readonly node: string; readonly rotate?: boolean }
  if (!('instructions' in removed)) return removed
  const rotation = rotate === true ? oweRotation(view) : []
  return { ...removed, instructions: [...removed.instructions, ...releaseTokens(view, [node]), ...rotation] }
}

const removeRoute: Route = nodeRoute('node.remove', 'REMOVE')

function nodeRoute(action: string, type: string): Route {
  return (view, input) => {
    const { node } = input.body as { node: string }
    const audit: Audit = { action, resource: nodeAddress(node), detail: {} }
    const record = view.get(nodeAddress(node))
    if (record === undefined || isDone(record)) return notFound('node', node, audit)
    return { audit, instructions: [tell(nodeAddress(node), { type, expectsReply: true })] }
  }
}
