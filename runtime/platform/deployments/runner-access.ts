// Decides which nodes may run a Namespace's tasks. A task contains the offer's code, the state and the decrypted
// inputs.

import type { NodeContext } from '../../../actors/node/statechart.ts'
import type { Assignment, DeploymentOperation } from '../../../actors/deployment/context.ts'
import { addressNamed } from '../../../actors/domain/address.ts'
import { nodeAddress, deploymentStateAddress } from '../../../actors/domain/addresses.ts'
import { groupNamed } from '../../core/leader/state-queries.ts'
import { isOpenGroup, mayAddNodes } from '../../core/leader/commands/open-groups.ts'
import { hasItsGroup } from '../../core/leader/commands/token-validity.ts'
import { joinedVia } from '../../core/leader/selection.ts'
import { ownerOf } from '../../core/governance/access.ts'
import { namespacesOf } from '../../core/governance/namespaces.ts'
import { userOf } from '../../core/governance/user.ts'
import { contextAt, contextOf } from '../../core/kernel/actor-record.ts'
import type { ActorIndex, StateView } from '../../core/kernel/kernel-state.ts'

const TOKENS_BY_GROUP: ActorIndex<'token'> = {
  kind: 'token',
  keysOf: record => [contextOf(record).group].filter(group => group !== undefined),
}

export type RunnerAccess =
  /** No Namespace is involved. */
  | { readonly to: 'any' }
  /** `why` names the cause and the remedy. */
  | { readonly to: 'none'; readonly why: string }
  | { readonly to: 'members'; readonly group: string }
  /** Only the members that an operator added. `why` describes the problem with the group. */
  | { readonly to: 'operator-nodes'; readonly group: string; readonly why: string }

export function runnerAccess(view: StateView, path: string, order: DeploymentOperation): RunnerAccess {
  if (!involvesNamespace(view, path, order)) return { to: 'any' }
  const { runners: group, offer, spec } = order
  const version = `version ${offer.version} of offer ${spec.uses}`
  const remedy =
    "The offer's owner must declare a version that names a current runner group. Then select that version with spec.version"
  if (group === null)
    return {
      to: 'none',
      why: `${version} names no runners, which deployments in a Namespace require. ${remedy}`,
    }
  const found = groupNamed(view, group)
  const declaredSeq = offerDeclaration(view, path, order)?.seq ?? 0
  if (found === undefined || (found.createdSeq ?? 0) > declaredSeq)
    return { to: 'none', why: `the runner group ${group} was deleted after ${version} named it. ${remedy}` }
  if (isOpenGroup(view, group)) {
    const why = 'Any key can join that group. To trust its other nodes, put its ConfigSet in a Namespace'
    return { to: 'operator-nodes', group, why }
  }
  if ((found.claimedSeq ?? 0) <= declaredSeq) return { to: 'members', group }
  const why = `A team took that group over after ${version} named it. To trust its other nodes, deploy a newer version`
  return { to: 'operator-nodes', group, why }
}

export function mayRun(view: StateView, access: RunnerAccess, name: string): boolean {
  if (access.to === 'any' || access.to === 'none') return access.to === 'any'
  const { group } = access
  const node = contextAt(view, nodeAddress(name))
  const via = joinedVia(view, group, name)
  if (node === undefined || via === undefined) return false
  if (access.to === 'operator-nodes') return isAddedByOperator(view, node, group, via)
  const { openJoins = {} } = node
  const addedBy = Object.hasOwn(openJoins, group) ? openJoins[group] : undefined
  return addedBy === undefined || mayAddNodes(view, addedBy, group)
}

/**
 * Returns the record that declared an operation's offer version. Undefined for a version from before fold version 12.
 */
export function offerDeclaration(
  view: StateView,
  path: string,
  { spec, offer }: DeploymentOperation,
): Assignment['offer'] {
  const { digest, version } = offer
  const { versions = [] } = contextAt(view, addressNamed('offer', spec.uses)) ?? {}
  // A preview can include a version that is not declared yet. That version refers to the current groups.
  if (version > (versions[0]?.version ?? 0)) return { digest, seq: Number.MAX_SAFE_INTEGER }
  const seq = versions.find(one => one.version === version)?.seq
  if (seq !== undefined) return { digest, seq }
  const assigned = contextAt(view, deploymentStateAddress(path))?.runner?.offer
  return assigned?.digest === digest ? assigned : undefined
}

/** The state can still contain the inputs of the last apply, so those count too. */
function involvesNamespace(view: StateView, path: string, order: DeploymentOperation): boolean {
  const before = contextAt(view, deploymentStateAddress(path))?.touched?.needs ?? []
  const paths = [path, ...[...(order.needs ?? []), ...before].map(need => need.path)]
  return (
    paths.some(one => namespacesOf(view, one).length > 0) ||
    ownerOf(view, addressNamed('offer', order.spec.uses)) !== undefined
  )
}

function isAddedByOperator(
  view: StateView,
  node: NodeContext,
  group: string,
  via: 'token' | 'labels',
): boolean {
  // Only operators can add cluster-level nodes or select them for a group.
  if (via === 'labels') return node.bound?.namespace === undefined
  return view
    .listUnder(TOKENS_BY_GROUP, group)
    .map(contextOf)
    .some(
      one => one.redeemedBy.includes(node.key) && hasItsGroup(view, one) && userOf(view, one.by).isOperator,
    )
}
