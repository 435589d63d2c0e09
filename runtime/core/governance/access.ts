// The cluster's access mode, and ownership by Namespaces.

import type { AccessMode } from '../../../actors/cluster/statechart.ts'
import type { DocumentContext } from '../../../actors/document/statechart.ts'
import { type Address, documentKind } from '../../../actors/domain/address.ts'
import { CLUSTER, groupAddress } from '../../../actors/domain/addresses.ts'
import { contextAt, contextOf, isDone, isInState, liveAt } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'

/** Undefined before fold version 12. */
export function accessOf(view: StateView): AccessMode | undefined {
  return contextAt(view, CLUSTER)?.access
}

/**
 * Returns true if the rules of fold version 12 apply: owners, authorized references and approvals for groups. The
 * state itself carries this flag, so an old journal replays under its original rules.
 */
export function hasOwnership(view: StateView): boolean {
  return accessOf(view) !== undefined
}

/** Returns true if everything outside a Namespace is restricted to operators. See also `User.isStrict`. */
export function isStrict(view: StateView): boolean {
  return accessOf(view)?.strict === true
}

/** Returns true once a leader has recorded the rules of fold version 36. */
export function isClosed(view: StateView): boolean {
  return accessOf(view)?.closedSeq !== undefined
}

/**
 * Returns true if all callers need roles. `--operators` implies this, because any key could otherwise add itself to
 * that team.
 */
export function isGoverned(view: StateView): boolean {
  return view.count('namespace') > 0 || isStrict(view) || hadOperators(accessOf(view))
}

/** Returns true if this or an earlier leader ran with `--operators`. */
export function hadOperators(access: AccessMode | undefined): boolean {
  return typeof access?.operators === 'string' || access?.hadOperators === true
}

/** The `metadata.namespace` of a Group, Policy, Check, Offer or Source. */
export function ownerOf(view: StateView, address: Address): string | undefined {
  const record = view.get(address)
  if (record === undefined || isDone(record) || isInState(record, 'deleted')) return undefined
  return (record.snapshot.context as { readonly namespace?: string }).namespace
}

/**
 * Whether the other layers of a group can make central reject a change of this path. Any team that may read a
 * ConfigSet can layer it, and must not be able to block its owners.
 */
export function mayBeBlockedByLayers(view: StateView, group: string, path: string): boolean {
  const owner = ownerOf(view, groupAddress(group)) ?? '/'
  return owner === '/' || `${path}/`.startsWith(`${owner}/`)
}

/** Returns the `namespace` field to spread into a record or view, or no field if there is no owner. */
export function ownerField({ namespace }: { readonly namespace?: string | undefined }): {
  readonly namespace?: string
} {
  return namespace === undefined ? {} : { namespace }
}

/** Returns the paths whose roles govern a group: its owning Namespace, or else its layers. */
export function groupPaths(view: StateView, group: string): readonly string[] {
  const record = liveAt(view, groupAddress(group))
  if (record === undefined) return []
  const owner = ownerOf(view, record.address)
  return owner === undefined ? contextOf(record).sets : [owner]
}

/** Returns the documents of a kind that are not deleted. */
export function declaredDocuments(view: StateView, kind: string): DocumentContext[] {
  return view
    .list(documentKind(kind))
    .filter(record => !isInState(record, 'deleted'))
    .map(contextOf)
}
