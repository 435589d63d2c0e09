import type { NodeLabels } from '../../../../../actors/domain/node-labels.ts'
import type { JobDocument } from '../../../../../actors/job/context.ts'
import {
  type Address,
  addressNamed,
  configSetAddress,
  documentAddress,
} from '../../../../../actors/domain/address.ts'
import type { CborValue } from '../../../../../actors/domain/canonical/cbor-value.ts'
import { type Digest, digestOf, digestOfBytes } from '../../../../../actors/domain/canonical/digest.ts'
import { encodeCanonical } from '../../../../../actors/domain/canonical/encode-canonical.ts'
import { KonorError } from '../../../../../actors/domain/errors/konor-error.ts'
import { ownerField } from '../../../governance/access.ts'
import { webhooksOf } from '../../../governance/webhooks.ts'
import { type SealEntriesOptions, sealEntries, sealWebhooks } from '../../../governance/seal-entries.ts'
import type { Blob } from '../../../../journal/journal.ts'
import { contextOf, isInState, liveAt } from '../../../kernel/actor-record.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import { canonicalForm, mapInBlob, cacheDecoded } from '../../../manifest/canonical-entries.ts'
import {
  addressOfDocument,
  type Entries,
  type Labels,
  type ManifestDocument,
  type PlainDocument,
  plainDocumentsOfKind,
} from '../../../manifest/manifest-document.ts'
import { referencesOf } from '../../../manifest/references.ts'
import { sameValue } from '../../../planner/resolve-bundle.ts'
import {
  type DeclareBody,
  type DocumentChange,
  type SetChange,
  versionOf,
} from '../../commands/declare-body.ts'
import { plannedSelectors, selectorOf } from '../../selection.ts'
import { liveVersions } from './baseline.ts'
import type { Preparation } from '../../preparation.ts'
import { countKeys, changedKeys, editedBytes } from '../../../manifest/edit-entries.ts'
import { valueInMap } from '../../../../../actors/domain/canonical/canonical-map.ts'
import { decodeCanonical } from '../../../../../actors/domain/canonical/decode-cbor.ts'
import { declaredDocument } from '../../state-queries.ts'
import { settingsOf } from '../../../../../actors/group/settings.ts'

/** The head of a path with its content. It is empty if the path was never declared. */
export interface DeclaredSet {
  readonly version: number
  readonly deleted: boolean
  readonly digest: Digest | null
  readonly labels: Labels
  readonly entries: Entries
  /** Returns the canonical map from each key to the version at which it last changed. Few callers need that blob. */
  readonly readVersions: () => Uint8Array
  readonly versionsDigest: Digest | null
}

/** Returns whether an entry's value is unchanged, in which case it keeps its version. */
export type IsSame = (key: string, before: CborValue, after: CborValue) => boolean

interface PreparedChange {
  readonly change: SetChange
  readonly blobs: readonly Blob[]
}

const UNDECLARED: DeclaredSet = {
  version: 0,
  deleted: true,
  digest: null,
  labels: {},
  entries: {},
  readVersions: () => encodeCanonical({}),
  versionsDigest: null,
}

export function declaredSet({ view, blob }: Preparation, path: string): DeclaredSet {
  const record = view.get(configSetAddress(path))
  if (record === undefined) return UNDECLARED
  const { head, labels } = contextOf(record)
  if (head.deleted) return { ...UNDECLARED, version: head.version }
  return {
    version: head.version,
    deleted: false,
    digest: head.digest,
    labels,
    entries: mapInBlob(blob(head.digest)),
    readVersions: () => blob(head.versions),
    versionsDigest: head.versions,
  }
}

/** Returns the change and blobs that make `entries` the head of a path, or undefined if they already are. */
export function prepareSetChange(
  path: string,
  head: DeclaredSet,
  entries: Entries,
  labels: Labels,
  isSame?: IsSame,
): PreparedChange | undefined {
  const { bytes, digest } = canonicalForm(entries)
  if (!head.deleted && digest === head.digest && sameLabels(labels, head.labels)) return undefined
  return changeFrom(path, head, entries, labels, { bytes, digest }, isSame)
}

/** Returns the change that redeclares a path's head as a new version. It needs no new blob. */
export function repeatedChangeOf(path: string, head: DeclaredSet): SetChange {
  return changeFrom(path, head, head.entries, head.labels, canonicalForm(head.entries)).change
}

/** Returns the change that declares a path as new, ignoring any existing head. */
export function firstChangeOf(path: string, entries: Entries, labels: Labels): PreparedChange {
  return changeFrom(path, UNDECLARED, entries, labels, canonicalForm(entries))
}

function changeFrom(
  path: string,
  head: DeclaredSet,
  entries: Entries,
  labels: Labels,
  { bytes, digest }: ReturnType<typeof canonicalForm>,
  isSame: IsSame = (_, one, other) => sameValue(one, other),
): PreparedChange {
  const versionsBytes = versionsAfter(head, entries, isSame)
  const versions = { digest: digestOfBytes(versionsBytes), bytes: versionsBytes }
  cacheDecoded(entries)
  return {
    change: {
      path,
      base: head.version,
      declare: {
        digest,
        versions: versions.digest,
        keys: countKeys(bytes),
        sizeBytes: bytes.length,
        labels,
      },
    },
    blobs: [
      { digest, bytes, ...deltaHint(head.digest) },
      { ...versions, ...deltaHint(head.versionsDigest) },
    ],
  }
}

/** Label order is irrelevant. */
export function sameLabels(one: Labels, other: Labels): boolean {
  const names = Object.keys(one)
  return names.length === Object.keys(other).length && names.every(name => one[name] === other[name])
}

/** Hints at a similar earlier blob, so that the journal can store a delta. */
export function deltaHint(digest: Digest | null | undefined): Pick<Blob, 'like'> {
  return digest ? { like: digest } : {}
}

function versionsAfter(head: DeclaredSet, entries: Entries, isSame: IsSame): Uint8Array {
  const changed = Object.create(null) as Record<string, number>
  const removed: string[] = []
  for (const key of changedKeys(head.entries, entries)) {
    if (!Object.hasOwn(entries, key)) removed.push(key)
    else if (
      !Object.hasOwn(head.entries, key) ||
      !isSame(key, head.entries[key] ?? null, entries[key] ?? null)
    )
      changed[key] = head.version + 1
  }
  return editedBytes(head.readVersions(), changed, removed)
}

/** Returns the version at which a key last changed, or 0 if the ConfigSet lacks the key. */
export function versionOfKey({ readVersions }: DeclaredSet, key: string): number {
  const version = valueInMap(readVersions(), key)
  return version === undefined ? 0 : Number(decodeCanonical(version))
}

/**
 * Returns the changes to a job's plain documents, omitting unchanged ones. Throws `KONOR_ENGINE_INVALID` for a
 * reference to a resource that is neither declared nor in the same job.
 */
export function documentChanges(view: StateView, documents: readonly ManifestDocument[]): DocumentChange[] {
  const together = new Set(documents.map(addressOfDocument))
  return documents.flatMap(document => {
    refuseDanglingReferences(view, document, together)
    if (document.kind !== 'Plain') return []
    const { of: kind, name, labels, spec } = document
    const digest = documentDigest(document)
    if (declaredDocument(view, kind, name)?.head.digest === digest) return []
    return [
      {
        kind,
        name,
        base: versionOf(view, documentAddress(kind, name)),
        declare: { digest, ...ownerField(document), labels, spec },
      },
    ]
  })
}

/** Returns the full content of a plain document version. */
export function documentContent({ labels, spec, files, ...rest }: PlainDocument): CborValue {
  return { ...ownerField(rest), labels, spec, ...(files && { files }) }
}

const documentDigests = new WeakMap<PlainDocument, Digest>()

export function documentDigest(document: PlainDocument): Digest {
  const digest = documentDigests.get(document) ?? digestOf(documentContent(document))
  documentDigests.set(document, digest)
  return digest
}

/**
 * Stores each offer version as a blob, which deployments load by digest. The state has only the newest spec and no
 * files.
 */
export function offerBlobs(
  documents: readonly ManifestDocument[],
  changes: readonly DocumentChange[],
): Blob[] {
  const offers = new Set(changes.flatMap(({ kind, name }) => (kind === 'offer' ? [name] : [])))
  return plainDocumentsOfKind(documents, 'offer').flatMap(document => {
    if (!offers.has(document.name)) return []
    const bytes = encodeCanonical(documentContent(document))
    return [{ digest: digestOfBytes(bytes), bytes }]
  })
}

/** Returns the changes to plain documents and group selectors, as a plan lists them. */
export function plannedDocuments(
  view: StateView,
  changes: readonly DocumentChange[],
  documents: readonly ManifestDocument[],
): readonly JobDocument[] {
  return changes
    .map<JobDocument>(({ kind, name, base, declare }) => ({
      address: documentAddress(kind, name),
      version: base + 1,
      digest: declare?.digest ?? null,
    }))
    .concat(plannedSelectors(view, declaredGroups(documents)))
    .sort((a, b) => (a.address < b.address ? -1 : 1))
}

function refuseDanglingReferences(
  view: StateView,
  document: ManifestDocument,
  together: ReadonlySet<Address>,
): void {
  if (document.kind === 'ConfigSet') return
  const owner = document.namespace === undefined ? [] : [addressNamed('namespace', document.namespace)]
  const named = document.kind === 'Plain' ? referencesOf(document.references, document.spec) : []
  const missing = [...owner, ...named.map(({ to }) => to)].find(
    address => !together.has(address) && !isDeclared(view, address),
  )
  if (missing === undefined) return
  const address = addressOfDocument(document)
  throw new KonorError(
    'KONOR_ENGINE_INVALID',
    `${address} refers to ${missing}, which does not exist: declare it in the same apply, or correct the name`,
    { details: { address, missing } },
  )
}

/** Returns whether a resource exists and was not deleted. */
export function isDeclared(view: StateView, address: string): boolean {
  const record = liveAt(view, address as Address)
  return record !== undefined && !isInState(record, 'deleted')
}

/**
 * Seals the secrets in documents. Every value passes through here before it becomes durable. It reads the state that
 * the change is folded on, so a schema cannot change in between (TOCTOU).
 */
export function sealedDocuments(
  preparation: Preparation,
  documents: readonly ManifestDocument[],
  sealed?: SealEntriesOptions['sealed'],
): readonly ManifestDocument[] {
  const { view, seals, evaluate } = preparation
  const mode = sealed === undefined ? {} : { sealed }
  return documents.map(document => {
    if (document.kind === 'Plain') return sealPlainDocument(preparation, document, sealed)
    if (document.kind !== 'ConfigSet') return document
    const { path, unseal } = document
    const before = declaredSet(preparation, path).entries
    const sealOptions = {
      view,
      seals,
      evaluate,
      path,
      before,
      liveEntries: () => liveVersions(preparation, path),
      together: documents,
      ...mode,
      ...(unseal && { unseal }),
    }
    const entries = sealEntries(sealOptions, document.entries)
    return entries === document.entries ? document : { ...document, entries }
  })
}

/** The only secrets in plain documents are the webhook URLs of Namespaces. */
export function sealPlainDocument(
  { view, seals }: Pick<Preparation, 'view' | 'seals'>,
  document: PlainDocument,
  sealed?: SealEntriesOptions['sealed'],
): PlainDocument {
  const { of: kind, name, spec } = document
  const notify = webhooksOf(kind, spec)
  if (notify.length === 0) return document
  const before = webhooksOf(kind, declaredDocument(view, kind, name)?.spec ?? {})
  const after = sealWebhooks(seals, before, notify, sealed)
  if (after.every(({ url }, index) => url === notify[index]?.url)) return document
  return { ...document, spec: { ...spec, notify: after as unknown as CborValue } }
}

export function declaredGroups(documents: readonly ManifestDocument[]): DeclareBody['groups'] {
  const groups = documents.filter(document => document.kind === 'Group')
  return groups.map(({ name, sets, policy, labels, ...spec }) => ({
    name,
    ...ownerField(spec),
    sets,
    ...(spec.layering && { layering: spec.layering }),
    policy,
    labels,
    ...settingsOf(spec),
    ...(spec.nodes && { selector: selectorOf(spec) as NodeLabels }),
  }))
}
