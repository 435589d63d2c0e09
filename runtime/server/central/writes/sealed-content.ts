import type { RequestContent } from '../../../core/contract/writes.ts'
import { declaredSet } from '../../../core/leader/documents-to-changes.ts'
import { withSealed } from '../../../core/leader/edited-set.ts'
import { liveVersions } from '../../../core/leader/baseline.ts'
import { type SealEntriesOptions, sealEntries } from '../../../core/governance/seal-entries.ts'
import type { SchemaSpec } from '../../../core/governance/vocabulary.ts'
import { contextOf } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { Entries, ManifestDocument, ManifestSource } from '../../../core/manifest/manifest-document.ts'
import { readDocuments } from '../../../core/manifest/read-documents.ts'
import { sealsAnything } from '../../../core/manifest/schema-notes.ts'
import { yamlText } from '../../../lib/ports/yaml-text.ts'
import { holdsSealed } from '../../../lib/sealing/sealed-value.ts'
import type { ReadSources } from './read-ahead.ts'
import type { Preparation } from '../../../core/leader/preparation.ts'

/**
 * Seals the values in a change request before it is stored, because others can read drafts.
 *
 * A file with a value to seal is re-serialized with the sealed value and without comments, which could also leak a
 * secret. Other files are stored verbatim.
 */
export function sealedContent(
  preparation: Preparation,
  read: ReadSources,
  { changes, sources, evidence }: RequestContent,
): RequestContent {
  return {
    changes: changes.map(change => {
      const { path, set, seal = [], unseal } = change
      const given = withSealed(preparation.seals, path, set, seal)
      return { ...change, set: sealAt(preparation, path, given, { ...(unseal && { unseal }) }) }
    }),
    sources: sealedSources(preparation, read, sources),
    ...(evidence && { evidence }),
  }
}

function sealedSources(
  preparation: Preparation,
  read: ReadSources,
  sources: readonly ManifestSource[],
): readonly ManifestSource[] {
  // Schemas among these documents already apply, in addition to the declared ones.
  const together = readableDocuments(preparation, read, sources)
  const hasValueToSeal = together.some(
    one =>
      one.kind === 'ConfigSet' && newlySealed(preparation, one.path, one.entries, together) !== undefined,
  )
  return hasValueToSeal ? sources.map(source => sealedSource(preparation, source, together)) : sources
}

/** Re-serializes a file if one of its documents has a value to seal. Otherwise returns it unchanged. */
function sealedSource(
  preparation: Preparation,
  source: ManifestSource,
  together: readonly ManifestDocument[],
): ManifestSource {
  const documents = readDocuments(source, () => {}).map(({ value }) => ({
    typed: value,
    sealed: sealedDocument(preparation, value as unknown as ConfigSetManifest, together),
  }))
  if (documents.every(({ sealed }) => sealed === undefined)) return source
  return { ...source, text: documents.map(({ typed, sealed }) => yamlText(sealed ?? typed)).join('---\n') }
}

/** Returns the document with its values sealed, or undefined if it has none to seal. */
function sealedDocument(
  preparation: Preparation,
  document: ConfigSetManifest,
  together: readonly ManifestDocument[],
): ConfigSetManifest | undefined {
  const { kind, metadata, spec } = document
  if (kind !== 'ConfigSet') return undefined
  const entries = newlySealed(preparation, metadata.path, spec.entries ?? {}, together)
  return entries && { ...document, spec: { ...spec, entries } }
}

/** Returns the sealed entries, or undefined if sealing changes nothing. */
function newlySealed(
  preparation: Preparation,
  path: string,
  entries: Entries,
  together: readonly ManifestDocument[],
): Entries | undefined {
  const sealed = sealAt(preparation, path, entries, { together })
  // `sealEntries` returns its argument if it changes nothing.
  return sealed === entries ? undefined : sealed
}

/** A raw document. `read` has validated it, so a ConfigSet has this shape. */
interface ConfigSetManifest {
  readonly kind: string
  readonly metadata: { readonly path: string }
  readonly spec: { readonly entries?: Entries }
}

function sealAt(
  preparation: Preparation,
  path: string,
  entries: Entries,
  more: Pick<SealEntriesOptions, 'together' | 'unseal'>,
): Entries {
  const { view, seals, evaluate } = preparation
  const before = declaredSet(preparation, path).entries
  const live = () => liveVersions(preparation, path)
  return sealEntries({ view, seals, evaluate, path, before, liveEntries: live, ...more }, entries)
}

/**
 * Parses the manifests. An unparsable draft yields no documents and is stored for its author to fix. If it might
 * contain a value to seal, the parse error is thrown instead, so that no secret is stored.
 */
function readableDocuments(
  preparation: Preparation,
  read: ReadSources,
  sources: readonly ManifestSource[],
): readonly ManifestDocument[] {
  if (sources.length === 0) return []
  try {
    return read(sources)
  } catch (thrown) {
    if (sealsSomewhere(preparation.view) || namesSealed(preparation, sources)) throw thrown
    return []
  }
}

function sealsSomewhere(view: StateView): boolean {
  return view
    .list('schema')
    .map(record => contextOf(record))
    .some(({ head, spec }) => !head.deleted && sealsAnything((spec as unknown as SchemaSpec).schema))
}

/** Whether the manifests mention a path that has sealed values. */
function namesSealed(preparation: Preparation, sources: readonly ManifestSource[]): boolean {
  return preparation.view.list('configset').some(record => {
    const { path } = contextOf(record)
    return (
      sources.some(({ text }) => text.includes(path)) && holdsSealed(declaredSet(preparation, path).entries)
    )
  })
}
