// The entries that a manifest last submitted for each ConfigSet. An edit is any later difference from that record.

import { configSetAddress } from '../../../../../actors/domain/address.ts'
import { deploymentStateAddress } from '../../../../../actors/domain/addresses.ts'
import type { ManifestOrigin } from '../../../../../actors/configset/statechart.ts'
import { isSameData } from '../../../../../actors/domain/canonical/same-data.ts'
import type { Digest } from '../../../../../actors/domain/canonical/digest.ts'
import type { Blob } from '../../../../journal/journal.ts'
import { isSealed } from '../../../../lib/sealing/sealed-value.ts'
import type { Seals } from '../../../../lib/sealing/seals.ts'
import { sealEntries } from '../../../governance/seal-entries.ts'
import { contextAt } from '../../../kernel/actor-record.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import { canonicalForm } from '../../../manifest/canonical-entries.ts'
import { changedKeys, withEdit } from '../../../manifest/edit-entries.ts'
import type { ConfigSetDocument, Entries } from '../../../manifest/manifest-document.ts'
import type { ManifestRecord } from '../../commands/declare-body.ts'
import { pinnedEntries, valueIn } from '../../committed-values.ts'
import type { Preparation, ValueReading } from '../../preparation.ts'
import { declaredSet, deltaHint } from '../versions/documents-to-changes.ts'
import { withSealed } from '../versions/edited-set.ts'
import { agreeAt } from '../versions/patches.ts'
import { originOf } from './urgent-applies.ts'

export type PathEntries = Pick<ConfigSetDocument, 'path' | 'entries'>

/** Without `origin`, the record keeps its origin. */
export type NewRecord = PathEntries & Pick<ManifestRecord, 'origin'>

function recordDigest(view: StateView, path: string): Digest | undefined {
  return contextAt(view, configSetAddress(path))?.manifest
}

export function recordedEntries(preparation: ValueReading, path: string): Entries | undefined {
  const digest = recordDigest(preparation.view, path)
  return digest && pinnedEntries(preparation, { version: 0, digest })
}

/** Returns the keys in which a head differs from a manifest, by plaintext. A deployment's outputs are no edits. */
export function keysEditedSince(
  { view, seals }: { readonly view: StateView; readonly seals?: Seals | undefined },
  { path, entries }: PathEntries,
  head: Entries,
): readonly string[] {
  const outputs = contextAt(view, deploymentStateAddress(path))?.outputs.keys ?? []
  const agree = seals && agreeAt({ seals }, path)
  return [...changedKeys(entries, head)]
    .filter(key => !outputs.includes(key) && agree?.(key, entries, head) !== true)
    .sort()
}

/** Returns the part of a declaration that stores these records. It omits the unchanged ones. */
export function recordChanges(
  view: StateView,
  records: readonly NewRecord[],
): { readonly field: { readonly manifests?: readonly ManifestRecord[] }; readonly blobs: readonly Blob[] } {
  const changed = records
    .map(({ entries, ...one }) => ({
      ...one,
      before: recordDigest(view, one.path),
      ...canonicalForm(entries),
    }))
    .filter(
      ({ path, before, digest, origin }) =>
        before !== digest || (origin && hasOtherUrgentParts(origin, originOf(view, path))),
    )
  const manifests = changed.map(({ path, digest, origin }) => ({ path, digest, ...(origin && { origin }) }))
  return {
    field: changed.length === 0 ? {} : { manifests },
    blobs: changed.map(({ digest, bytes, before }) => ({ digest, bytes, ...deltaHint(before) })),
  }
}

/** An equal manifest does not replace the author of a record. */
function hasOtherUrgentParts(one: ManifestOrigin, other: ManifestOrigin): boolean {
  return one.createdBy !== other.createdBy || !isSameData(one.urgentKeys, other.urgentKeys)
}

/** Seals in a path's record the keys that an edit seals, because the record outlives the plaintext versions. */
export function recordSealedLike(preparation: Preparation, edited: PathEntries): PathEntries[] {
  const keys = newlySealed(preparation, edited)
  const { path } = edited
  const record = keys.length === 0 ? undefined : recordedEntries(preparation, path)
  return record ? [{ path, entries: withSealed(preparation.seals, path, record, keys) }] : []
}

export function newlySealed(preparation: Preparation, { path, entries }: PathEntries): readonly string[] {
  const changed = changedKeys(declaredSet(preparation, path).entries, entries)
  return [...changed].filter(key => isSealed(valueIn(entries, key)))
}

/** Returns a path's record under the newest value key, if that changes it. A value whose key is lost stays. */
export function renewedRecord(preparation: Preparation, path: string): PathEntries[] {
  const record = recordedEntries(preparation, path)
  if (record === undefined) return []
  const { view, seals, evaluate } = preparation
  const known = Object.fromEntries(
    Object.entries(record).filter(([, value]) => !isSealed(value) || seals.secretOf(path, value)),
  )
  const renewed = sealEntries({ view, seals, evaluate, path, before: known, sealed: 'renew' }, known)
  return renewed === known ? [] : [{ path, entries: withEdit(record, renewed) }]
}
