import {
  identityAddress,
  nodeAddress,
  rolloutAddress,
  subscriptionAddress,
} from '../../../actors/vocabulary/addresses.ts'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import { SINCE } from '../../../actors/vocabulary/fold-version.ts'
import { type Instruction, tell } from '../../../actors/vocabulary/instruction.ts'
import type { NodeContext } from '../../../actors/node/chart.ts'
import { isAbsent } from '../../../actors/subscription/chart.ts'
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
  if (identity === undefined) return refuse('KONOR_ENGINE_UNKNOWN_IDENTITY', 'no node is known by this key')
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

/** Stops waiting for a process that is absent from a node, in every group of that node. */
export const forgetProcessRoute: Route = (view, input) => {
  const { node, process } = input.body as { readonly node: string; readonly process: string }
  const audit: Audit = { action: 'node.forget-process', resource: nodeAddress(node), detail: { process } }
  const record = view.get(nodeAddress(node))
  if (record === undefined || isDone(record)) return notFound('node', node, audit)
  const listed = groupsOf(view, node, contextOf(record))
    .sort()
    .map(group => subscriptionAddress(group, node))
    .map(address => {
      const { known = [], forgotten = [] } = contextAt(view, address) ?? {}
      const isForgotten = forgotten.some(one => one.process === process)
      return { address, isForgotten, instances: known.filter(one => one.process === process) }
    })
  const absent = listed.filter(({ instances }) => instances.some(isAbsent))
  if (absent.length > 0 || listed.some(({ isForgotten }) => isForgotten))
    return {
      audit,
      reply: null,
      instructions: absent.map(({ address }) => tell(address, { type: 'FORGET', process })),
    }
  const [present] = listed.flatMap(({ instances }) => instances)
  if (present === undefined) return notFound(`process on ${node}`, process, audit)
  const why = present.state === 'refused' ? 'rejected its configuration' : 'is running'
  const message = `${process} on ${node} ${why}: only an absent process can be forgotten`
  return refuse('KONOR_ENGINE_NOT_POSSIBLE', message, { node, process, state: present.state }, audit)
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
