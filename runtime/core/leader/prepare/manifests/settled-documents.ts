/*
 * A pipeline submits its whole repository for a change of one key. A document is *settled* if it equals what is
 * declared, and nothing about it is pending, held or undone. The job neither merges, validates nor declares it.
 *
 * The tests read only the state, and no blob. When in doubt, they leave a document to the job, which is only slower.
 */
import { configSetAddress } from '../../../../../actors/domain/address.ts'
import { isSameData } from '../../../../../actors/domain/canonical/same-data.ts'
import { isSameLayering } from '../../../../../actors/domain/layering.ts'
import { groupSpecOf } from '../../../../../actors/group/context.ts'
import { isSealed } from '../../../../lib/sealing/sealed-value.ts'
import { isSealedAddress } from '../../../../lib/sealing/sealed-address.ts'
import { webhooksOf } from '../../../governance/webhooks.ts'
import { schemaFor } from '../../../governance/schemas.ts'
import { contextAt } from '../../../kernel/actor-record.ts'
import type { Position, StateView } from '../../../kernel/kernel-state.ts'
import { type Sliced, sliceSize } from '../../../kernel/slices.ts'
import { canonicalForm } from '../../../manifest/canonical-entries.ts'
import { DOCUMENTS_MAX, tooLarge } from '../../../manifest/manifest-bounds.ts'
import {
  addressOfDocument,
  type ConfigSetDocument,
  type GroupDocument,
  type ManifestDocument,
  type PolicyDocument,
} from '../../../manifest/manifest-document.ts'
import { sealedNames } from '../../../manifest/schema-annotations.ts'
import { jobsChanging } from '../../job-scope.ts'
import type { Preparation } from '../../preparation.ts'
import { declaredDocument, declaredPolicy, groupNamed, groupsLayering } from '../../state-queries.ts'
import { declaredGroups, documentDigest, isDeclared, sameLabels } from '../versions/documents-to-changes.ts'
import { policyNamed } from '../versions/policy-named.ts'
import { layerWriters } from './layer-state.ts'

const DOCUMENTS_PER_SLICE = 500

/** No module acts on an unchanged document of these kinds. */
const PASSIVE_KINDS: ReadonlySet<string> = new Set(['schema', 'namespace', 'team', 'check'])

/** A preparation starts again for each blob and each evaluation that it needs, mostly on the same state. */
const lastResults = new WeakMap<
  readonly ManifestDocument[],
  { position: Position; settled: ManifestDocument[] }
>()

export function* settledAmong(
  { view, position, sliceSizeMax }: Pick<Preparation, 'view' | 'position' | 'sliceSizeMax'>,
  documents: readonly ManifestDocument[],
): Sliced<Set<ManifestDocument>> {
  const last = lastResults.get(documents)
  if (last?.position === position) return new Set(last.settled)
  const isSettled = settledTest(view, documents)
  const settled: ManifestDocument[] = []
  for (const [index, document] of documents.entries()) {
    if (index > 0 && index % sliceSize(DOCUMENTS_PER_SLICE, { sliceSizeMax }) === 0) yield
    if (isSettled(document)) settled.push(document)
  }
  lastResults.set(documents, { position, settled })
  return new Set(settled)
}

function settledTest(
  view: StateView,
  documents: readonly ManifestDocument[],
): (one: ManifestDocument) => boolean {
  const policies = documents.filter(one => one.kind === 'Policy')
  const rules = documents.filter(
    one => one.kind === 'Plain' && ['schema', 'namespace'].includes(one.of) && !isUnchanged(view, one),
  )
  return one => {
    if (one.kind === 'ConfigSet') return isSettledSet(view, one, rules)
    if (one.kind === 'Group') return isUnchanged(view, one) && runsItsLayers(view, one)
    if (one.kind === 'Policy') return isUnchanged(view, one, policies)
    // The next apply seals a URL that an earlier release stored.
    const hasNoSecret = webhooksOf(one.of, one.spec).every(({ url }) => isSealedAddress(url))
    return PASSIVE_KINDS.has(one.of) && hasNoSecret && isUnchanged(view, one)
  }
}

/** Counts the documents that change a declaration. `versioned` has the ConfigSets that get a new version. */
export function countChanges(
  view: StateView,
  documents: readonly ManifestDocument[],
  versioned: number,
): number {
  const policies = documents.filter(one => one.kind === 'Policy')
  return (
    versioned + documents.filter(one => one.kind !== 'ConfigSet' && !isUnchanged(view, one, policies)).length
  )
}

export function countNew(view: StateView, documents: readonly ManifestDocument[]): number {
  return documents.filter(one => !isDeclared(view, addressOfDocument(one))).length
}

export function refuseTooManyChanges(count: number): void {
  if (count > DOCUMENTS_MAX)
    throw tooLarge(`more than ${DOCUMENTS_MAX} new or changed documents`, DOCUMENTS_MAX, count)
}

/** @param policies the job's Policies. A digest covers the policies that follow through `then`. */
function isUnchanged(
  view: StateView,
  document: ManifestDocument,
  policies: readonly PolicyDocument[] = [],
): boolean {
  switch (document.kind) {
    case 'Plain':
      return declaredDocument(view, document.of, document.name)?.head.digest === documentDigest(document)
    case 'Group': {
      const [before, after] = [groupNamed(view, document.name), declaredGroups([document])[0]]
      return (
        before !== undefined && after !== undefined && isSameData(groupSpecOf(before), groupSpecOf(after))
      )
    }
    case 'Policy': {
      const before = declaredPolicy(view, document.name)
      const fields = ['namespace', 'uses', 'with', 'machine', 'unverified', 'bounded'] as const
      return (
        before !== undefined &&
        fields.every(field => isSameData(before[field], document[field])) &&
        before.digest === policyNamed(view, document.name, policies)?.digest
      )
    }
    case 'ConfigSet':
      return false
  }
}

function runsItsLayers(view: StateView, document: GroupDocument): boolean {
  const { committed = null, candidate = null, layerEdits } = groupNamed(view, document.name) ?? {}
  return (
    layerEdits === undefined &&
    committed !== null &&
    !committed.adopted &&
    [committed, candidate ?? committed].every(one => isSameLayering(document, one)) &&
    layerWriters(view, document.name).at(-1)?.undoes === undefined
  )
}

/** @param rules the Schemas and Namespaces that the job changes. */
function isSettledSet(
  view: StateView,
  document: ConfigSetDocument,
  rules: readonly ManifestDocument[],
): boolean {
  const { path, entries, labels, unseal } = document
  const set = contextAt(view, configSetAddress(path))
  if (set === undefined || set.head.deleted || unseal !== undefined) return false
  if (set.manifestOrigin?.createdBy !== undefined) return false
  const { digest, version } = set.head
  if (canonicalForm(entries).digest !== digest || set.manifest !== digest || !sameLabels(labels, set.labels))
    return false
  const isEverywhere = groupsLayering(view, path).every(
    ({ committed, candidate }) =>
      committed?.pins[path]?.version === version &&
      !committed.adopted &&
      [committed, candidate ?? committed].every(({ pins }) => pins[path]?.digest === digest),
  )
  return isEverywhere && jobsChanging(view, path).length === 0 && isSealedAsRequired(view, document, rules)
}

/** If another job changed the Schema, the next apply seals the value. */
function isSealedAsRequired(
  view: StateView,
  { path, entries }: ConfigSetDocument,
  rules: readonly ManifestDocument[],
): boolean {
  const schema = schemaFor(view, path)?.schema
  if (rules.length > 0 && schemaFor(view, path, rules)?.schema !== schema) return false
  const names = schema === undefined ? [] : sealedNames(schema)
  return names?.every(key => !Object.hasOwn(entries, key) || isSealed(entries[key])) === true
}
