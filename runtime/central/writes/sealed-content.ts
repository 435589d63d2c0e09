import type { RequestContent } from '../../control/writes.ts'
import { declaredSet } from '../../engine/documents-to-changes.ts'
import { withSealed } from '../../engine/edited-set.ts'
import type { Preparation } from '../../engine/leader.ts'
import { liveVersions } from '../../engine/baseline.ts'
import { type SealEntries, sealEntries } from '../../governance/seal-entries.ts'
import type { SchemaSpec } from '../../governance/vocabulary.ts'
import { contextOf } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import type { Entries, ManifestDocument, ManifestSource } from '../../manifest/manifest-document.ts'
import { readDocuments } from '../../manifest/read-documents.ts'
import { sealsAnything } from '../../manifest/schema-notes.ts'
import { yamlText } from '../../ports/yaml-text.ts'
import { holdsSealed } from '../../sealing/sealed-value.ts'
import type { ReadSources } from './read-ahead.ts'

/**
 * What a request asks for, as it may be written down: drafts are kept, and others read them. Manifests that hold what
 * is to be sealed are written anew, without their comments: these may tell it, too.
 */
export function sealedContent(
  preparation: Preparation,
  read: ReadSources,
  { changes, sources }: RequestContent,
): RequestContent {
  return {
    changes: changes.map(change => {
      const { path, set, seal = [], unseal } = change
      const given = withSealed(preparation.seals, path, set, seal)
      return { ...change, set: sealAt(preparation, path, given, { ...(unseal && { unseal }) }) }
    }),
    sources: sealedSources(preparation, read, sources),
  }
}

function sealedSources(
  preparation: Preparation,
  read: ReadSources,
  sources: readonly ManifestSource[],
): readonly ManifestSource[] {
  const together = readable(preparation, read, sources)
  const isKept = together.every(
    one =>
      one.kind !== 'ConfigSet' || sealAt(preparation, one.path, one.entries, { together }) === one.entries,
  )
  if (isKept) return sources
  return sources.map(source => {
    let isChanged = false
    const documents = readDocuments(source, () => {}).map(({ value }) => {
      const { kind, metadata, spec } = value as unknown as ConfigSetManifest
      if (kind !== 'ConfigSet') return value
      const entries = sealAt(preparation, metadata.path, spec.entries ?? {}, { together })
      if (entries === spec.entries) return value
      isChanged = true
      return { ...(value as object), spec: { ...spec, entries } }
    })
    return isChanged ? { ...source, text: documents.map(yamlText).join('---\n') } : source
  })
}

/** As it is after `read` had nothing against it. */
interface ConfigSetManifest {
  readonly kind: string
  readonly metadata: { readonly path: string }
  readonly spec: { readonly entries?: Entries }
}

function sealAt(
  preparation: Preparation,
  path: string,
  entries: Entries,
  more: Pick<SealEntries, 'together' | 'unseal'>,
): Entries {
  const { view, seals } = preparation
  const before = declaredSet(preparation, path).entries
  const standing = () => liveVersions(preparation, path)
  return sealEntries({ view, seals, path, before, standing, ...more }, entries)
}

/**
 * The documents of manifests. Those that cannot be read are kept as they are, for their author to mend, and hold none
 * here; but where something in them may have to be sealed nobody knows what, so it throws what is wrong with them.
 */
function readable(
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
    .some(record => sealsAnything((contextOf(record).spec as unknown as SchemaSpec).schema))
}

/** Whether manifests name a path with sealed values. */
function namesSealed(preparation: Preparation, sources: readonly ManifestSource[]): boolean {
  return preparation.view.list('configset').some(record => {
    const { path } = contextOf(record)
    return (
      sources.some(({ text }) => text.includes(path)) && holdsSealed(declaredSet(preparation, path).entries)
    )
  })
}
