import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { checkEntries } from '../../../core/manifest/check-entries.ts'
import { pointerOf, type Step } from '../../../core/manifest/json-pointer.ts'
import { referencesOf } from '../../../core/manifest/references.ts'
import { type Address, addressNamed, documentKind } from '../../../../actors/domain/address.ts'
import { policyAddress } from '../../../../actors/domain/addresses.ts'
import { checksNamedBy } from '../../../../policies/kit/check-options.ts'
import { referencedPolicies } from '../../../../policies/resolve-policy.ts'
import { firstHiddenSet, viewDenied, readerOf } from '../../../core/governance/reader.ts'
import { syncStateOf } from '../../../core/governance/sync-state.ts'
import { addedReferences } from '../../../core/leader/prepare/checks/added-references.ts'
import {
  addressOfDocument,
  type GroupDocument,
  type ManifestDocument,
  type PolicyDocument,
} from '../../../core/manifest/manifest-document.ts'
import { contextOf, isDone } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { Kind } from '../../../core/kinds/kind.ts'

/**
 * Throws `KONOR_ENGINE_INVALID` for entries that a manifest could not hold. They would appear in every export and make
 * it impossible to apply. Error pointers start at `at`.
 */
export function refuseInvalidEntries(
  set: Readonly<Record<string, CborValue>>,
  at: readonly Step[] = ['set'],
): void {
  const errors = checkEntries(set, at)
  const [first] = errors
  if (first === undefined) return
  throw new KonorError(
    'KONOR_ENGINE_INVALID',
    `${first.pointer.slice(pointerOf(at).length + 1)}: ${first.message}`,
    {
      errors,
    },
  )
}

/**
 * Throws `KONOR_ENGINE_IN_USE` if a plain document references the address, or if a policy names it as a policy or
 * Check. Deleted documents do not count. The error names only what `by` may see.
 */
export function refuseInUse(view: StateView, address: Address, kinds: readonly Kind[], by: string): void {
  const documents = kinds.flatMap(({ singular, references = [] }) =>
    references.length === 0
      ? []
      : view
          .list(documentKind(singular))
          .filter(record => {
            const { spec, head } = contextOf(record)
            return !head.deleted && referencesOf(references, spec).some(({ to }) => to === address)
          })
          .map(record => record.address),
  )
  const policies = view
    .list('policy')
    .filter(record => !isDone(record))
    .filter(record => {
      const { with: options } = contextOf(record)
      const isCheck = checksNamedBy(options).some(name => `check/${name}` === address)
      return isCheck || referencedPolicies(options).some(next => policyAddress(next) === address)
    })
    .map(record => record.address)
  const all = [...documents, ...policies]
  if (all.length === 0) return
  const reader = readerOf(view, by)
  if (reader.mentionsHidden(address)) throw viewDenied(address)
  const users = all.filter(user => !reader.mentionsHidden(user))
  const others = users.length === all.length ? [] : ['resources of other teams']
  throw new KonorError(
    'KONOR_ENGINE_IN_USE',
    `${address} is used by ${[...users, ...others].join(', ')}: remove those references first`,
    {
      details: { users },
    },
  )
}

/** Rejects before any comparison, because even "no change" would confirm a guess about a hidden document. */
export function refuseUnreadable(
  view: StateView,
  principal: string,
  documents: readonly ManifestDocument[],
): void {
  const hidden = firstHiddenSet(view, principal, documents)
  if (hidden !== undefined) throw viewDenied(hidden.path)
  const reader = readerOf(view, principal)
  const submitted = new Set<string>(documents.map(addressOfDocument))
  // A new Group or Policy is not stored yet, so its manifest decides. A Group without an owner belongs to its layers.
  const maySeeNew = (document: GroupDocument | PolicyDocument): boolean => {
    const layers = document.kind === 'Group' ? document.sets : []
    const owners = document.namespace === undefined ? layers : [document.namespace]
    return (
      owners.length > 0 &&
      owners.every(path => reader.may('viewer', path)) &&
      addedReferences(view, [document]).every(({ to }) => submitted.has(to) || reader.mayList(to))
    )
  }
  for (const document of documents) {
    if (document.kind === 'ConfigSet') continue
    const { name } = document
    const kind = document.kind === 'Plain' ? document.of : document.kind.toLowerCase()
    const address = addressNamed(kind, name)
    if (document.kind !== 'Plain' && view.get(address) === undefined && maySeeNew(document)) continue
    const synced = kind === 'source' ? Object.keys(syncStateOf(view, name).documents) : []
    if (!reader.mayList(address) || reader.mentionsHidden(synced))
      throw viewDenied(name.startsWith('/') ? name : `${kind}/${name}`)
  }
}
