// The paths whose roles decide who reads a resource.

import type { JobContext } from '../../../actors/job/context.ts'
import { type Address, addressNamed, kindOf, restOf } from '../../../actors/vocabulary/address.ts'
import { groupAddress, nodeAddress, tokenAddress } from '../../../actors/vocabulary/addresses.ts'
import { contextAt } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import { ownerOf } from './access.ts'

/** Represents paths in no Namespace, which are open to every caller, or only to operators with strict access. */
const ROOT = '/'

export interface ResourcePaths {
  /** With strict access, a role at any of these paths lists the resource. */
  readonly listedBy: readonly string[]
  /** Reading the resource's free text requires a role at all of these paths. */
  readonly readBy: readonly string[]
}

/** Kinds whose addresses continue with the name of a group. */
export const GROUP_KINDS: ReadonlySet<string> = new Set(['group', 'rollout', 'policy-run', 'sub', 'wait'])
/** Kinds that are cluster-wide unless they have an owning Namespace. */
export const OWNABLE_KINDS: ReadonlySet<string> = new Set(['policy', 'check', 'source'])

/**
 * Returns the paths of a group, node, token or owned document, or undefined if the state has no such resource.
 * @param seq the journal record that names the address. A resource that was created later only reuses the name.
 */
export function resourcePaths(view: StateView, address: Address, seq?: number): ResourcePaths | undefined {
  const kind = kindOf(address)
  const [name = '', part] = restOf(address).split('/')
  if (GROUP_KINDS.has(kind)) return ofGroup(view, name, seq, kind === 'sub' ? undefined : Number(part))
  if (kind === 'token') return ofToken(view, name)
  const { createdSeq = 0 } = (view.get(address)?.snapshot.context ?? {}) as { readonly createdSeq?: number }
  if (seq !== undefined && createdSeq > seq) return undefined
  if (kind === 'node') return ofNode(view, name)
  const owner = ownerOf(view, address)
  return owner === undefined ? undefined : only([owner])
}

/** Free text can quote the values of every layer, including layers that only an earlier revision had. */
function ofGroup(
  view: StateView,
  name: string,
  seq = Infinity,
  revision?: number,
): ResourcePaths | undefined {
  const group = contextAt(view, groupAddress(name))
  if (group === undefined || (group.createdSeq ?? 0) > seq) return undefined
  const { namespace, sets, committed, candidate, revisions } = group
  const listedBy = namespace === undefined ? orRoot(sets) : [namespace]
  const requested = revisions.find(one => one.revision === revision)
  const pinned = [committed, candidate, requested].flatMap(one => Object.keys(one?.pins ?? {}))
  return { listedBy, readBy: [...listedBy, ...sets, ...pinned] }
}

/** A node belongs to the Namespace that its token bound, or else to its groups. */
function ofNode(view: StateView, name: string): ResourcePaths | undefined {
  const node = contextAt(view, nodeAddress(name))
  if (node === undefined) return undefined
  const groups = Object.keys(node.groups).flatMap(group => ofGroup(view, group)?.listedBy ?? [])
  const owner = node.bound?.namespace
  return owner === undefined ? only(orRoot(groups)) : { listedBy: [owner, ...groups], readBy: [owner] }
}

/** A token that binds labels outside any Namespace has no paths. Neither has the token of a forgotten group. */
function ofToken(view: StateView, id: string): ResourcePaths | undefined {
  const { group, binds, createdSeq = 0 } = contextAt(view, tokenAddress(id)) ?? {}
  const groupPaths = group === undefined ? [] : ofGroup(view, group, createdSeq)?.listedBy
  if (groupPaths === undefined) return undefined
  const paths = [...groupPaths, ...(binds?.namespace === undefined ? [] : [binds.namespace])]
  return paths.length === 0 ? undefined : only(paths)
}

/**
 * Returns the addresses that a job declared. For a job that declared nothing, such as a rollback, returns its groups.
 */
export function jobSubjects(job: JobContext): readonly string[] {
  const { touched, relayered, groups, stacks = [], documents = [] } = job
  const declared = [
    ...[...touched, ...stacks].map(path => addressNamed('configset', path)),
    ...relayered.map(groupAddress),
    ...documents.map(({ address }) => address),
  ]
  return declared.length > 0 ? declared : groups.map(groupAddress)
}

function only(paths: readonly string[]): ResourcePaths {
  return { listedBy: paths, readBy: paths }
}

function orRoot(paths: readonly string[]): readonly string[] {
  return paths.length > 0 ? paths : [ROOT]
}
