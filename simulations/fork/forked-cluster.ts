import { isPreset } from '../../actors/domain/policy-presets.ts'
import { builtInPolicies } from '../../policies/built-in.ts'
import type { GroupContext } from '../../actors/group/context.ts'
import type { NodeContext } from '../../actors/node/statechart.ts'
import type { SubscriptionContext } from '../../actors/subscription/statechart.ts'
import { CLUSTER, policyAddress, subscriptionAddress } from '../../actors/domain/addresses.ts'
import type { Address } from '../../actors/domain/address.ts'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { contextOf, isDone } from '../../runtime/core/kernel/actor-record.ts'
import { type ActorKind, type Contexts } from '../../runtime/core/kernel/contexts.ts'
import type { KernelState } from '../../runtime/core/kernel/kernel-state.ts'
import { actorState } from '../../runtime/core/replay/actor-view.ts'
import type { GroupPlan, NodePlan, Topology } from '../cluster/topology.ts'

/** A node as the journal describes it. */
export interface ForkedNode extends NodePlan {
  /** The public key that identifies the node to central. */
  readonly key: Uint8Array
  readonly reportSeq: number
  /** The node is offline, left or gone, and gets no substitute agent. */
  readonly isAbsent: boolean
  readonly subscriptions: readonly SubscriptionContext[]
}

export interface ForkedCluster {
  readonly clusterId: string
  readonly topology: Topology
  readonly nodes: readonly ForkedNode[]
  readonly groups: ReadonlyMap<string, GroupContext>
}

const ABSENT_STATES = /offline|left|gone/

/**
 * Derives a cluster from a journal's state: its groups, policies and nodes, and as many processes as the nodes
 * reported.
 */
export function forkedCluster(state: KernelState): ForkedCluster {
  const clusterRecord = state.get(CLUSTER)
  const groups = state
    .list('group')
    .filter(record => !isDone(record))
    .map(record => contextOf(record))
  const nodes = state
    .list('node')
    .filter(record => !isDone(record) && !actorState(record).includes('lifecycle.left'))
    .map(record => nodeOf(state, contextOf(record), actorState(record)))
  if (clusterRecord === undefined || nodes.length === 0)
    throw new KonorError('KONOR_CLI_USAGE', 'nothing to simulate: no node had joined at that record')
  return {
    clusterId: contextOf(clusterRecord).id,
    topology: { groups: groups.map(group => groupOf(state, group)), nodes },
    nodes,
    groups: new Map(groups.map(group => [group.name, group])),
  }
}

function groupOf(state: KernelState, { name, sets, policy }: GroupContext): GroupPlan {
  const record = state.get(policyAddress(policy))
  const declared = record === undefined ? undefined : contextOf(record)
  const uses = (declared?.uses ?? policy) as GroupPlan['policy']['uses']
  // The checkers assume the defaults of `gradual`.
  const defaults = isPreset(uses) ? builtInPolicies.get(uses)?.defaults : {}
  return { name, sets, policy: { uses, with: { ...defaults, ...declared?.with } } }
}

function nodeOf(state: KernelState, context: NodeContext, stateName: string): ForkedNode {
  const { name, key, reportSeq, groups } = context
  const subscriptions = Object.keys(groups)
    .toSorted()
    .flatMap(group => contextAt(state, subscriptionAddress(group, name)))
  const processes = subscriptions.flatMap(one =>
    Array.from({ length: one.processes }, (_, index) => ({
      name: `${one.group}-${index + 1}`,
      group: one.group,
    })),
  )
  return {
    name,
    groups: subscriptions.map(({ group }) => group),
    processes,
    key: Uint8Array.from(Buffer.from(key, 'hex')),
    reportSeq,
    isAbsent: ABSENT_STATES.test(stateName),
    subscriptions,
  }
}

function contextAt<Kind extends ActorKind>(state: KernelState, address: Address<Kind>): Contexts[Kind][] {
  const record = state.get(address)
  return record === undefined || isDone(record) ? [] : [contextOf(record)]
}

/** Returns the size of the group's bundle with this digest. */
export function sizeOf({ groups }: ForkedCluster, group: string, digest: string): number {
  const context = groups.get(group)
  const known = [context?.committed, context?.previous, context?.candidate, ...(context?.revisions ?? [])]
  const bundles = known.flatMap(one => (one ? Object.values(one.variants ?? { '': one }) : []))
  return bundles.find(one => one.digest === digest)?.sizeBytes ?? 0
}
