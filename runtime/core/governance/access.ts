// The cluster's access mode, and which Namespace owns what.

import type { AccessMode } from '../../../actors/cluster/chart.ts'
import type { Address } from '../../../actors/vocabulary/address.ts'
import { CLUSTER, groupAddress } from '../../../actors/vocabulary/addresses.ts'
import { contextAt, contextOf, isDone, isIn } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'

/** Undefined before fold version 12. */
export function accessOf(view: StateView): AccessMode | undefined {
  return contextAt(view, CLUSTER)?.access
}

/**
 * Whether the rules of fold version 12 apply: owners, authorized references and approvals for groups. The state says
 * so itself, so an old journal replays under the rules that it was written with.
 */
export function hasOwnership(view: StateView): boolean {
  return accessOf(view) !== undefined
}

/** Whether everything outside a Namespace is for operators only. */
export function isStrict(view: StateView): boolean {
  return accessOf(view)?.strict === true
}

/** Whether callers need roles at all. With `--operators` they do, or any key could add itself to that team. */
export function isGoverned(view: StateView): boolean {
  return view.count('namespace') > 0 || isStrict(view) || typeof accessOf(view)?.operators === 'string'
}

/** The `metadata.namespace` of a Group, Policy, Check, Offer or Source. */
export function ownerOf(view: StateView, address: Address): string | undefined {
  const record = view.get(address)
  if (record === undefined || isDone(record) || isIn(record, 'deleted')) return undefined
  return (record.snapshot.context as { readonly namespace?: string }).namespace
}

/** To spread into a record or a view, which omit `namespace` where there is no owner. */
export function ownerField({ namespace }: { readonly namespace?: string | undefined }): {
  readonly namespace?: string
} {
  return namespace === undefined ? {} : { namespace }
}

/** The paths whose roles decide about a group: its owning Namespace, or else its layers. */
export function groupPaths(view: StateView, group: string): readonly string[] {
  const record = view.get(groupAddress(group))
  if (record === undefined || isDone(record)) return []
  const owner = ownerOf(view, record.address)
  return owner === undefined ? contextOf(record).sets : [owner]
}
