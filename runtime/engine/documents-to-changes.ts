import { configSetAddress } from '../../actors/vocabulary/address.ts'
import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import type { Digest } from '../../actors/vocabulary/canonical/digest.ts'
import type { Blob } from '../journal/journal.ts'
import { contextOf } from '../kernel/actor-record.ts'
import { canonicalForm, mapInBlob } from '../manifest/canonical-entries.ts'
import type { Entries, Labels } from '../manifest/manifest-document.ts'
import { sameValue } from '../planner/diff-entries.ts'
import type { Preparation } from './leader.ts'
import type { SetChange } from './routes/declare-body.ts'

/** The declared head of a path with its content, or nothing when it was never declared. */
export interface DeclaredSet {
  readonly version: number
  readonly deleted: boolean
  readonly digest: Digest | null
  readonly labels: Labels
  readonly entries: Entries
  /** Key → version at which it last changed. */
  readonly versions: Readonly<Record<string, number>>
  readonly versionsDigest: Digest | null
}

/** Whether an entry has the value that it had: then its version stays. */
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
  versions: {},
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
    versions: mapInBlob(blob(head.versions)) as Readonly<Record<string, number>>,
    versionsDigest: head.versions,
  }
}

/**
 * The change that makes `entries` the head of a path, with its blobs; undefined when they are the head
 * already.
 */
export function changeOf(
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

/** The change that declares a path for the first time, whatever is there. */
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
  const versions = canonicalForm(versionsAfter(head, entries, isSame))
  return {
    change: {
      path,
      base: head.version,
      declare: {
        digest,
        versions: versions.digest,
        keys: Object.keys(entries).length,
        sizeBytes: bytes.length,
        labels,
      },
    },
    blobs: [
      { digest, bytes, ...like(head.digest) },
      { ...versions, ...like(head.versionsDigest) },
    ],
  }
}

/** Labels have no order. */
function sameLabels(one: Labels, other: Labels): boolean {
  const names = Object.keys(one)
  return names.length === Object.keys(other).length && names.every(name => one[name] === other[name])
}

/** What a blob comes after has nearly its content: the journal may store the difference. */
export function like(digest: Digest | null | undefined): Pick<Blob, 'like'> {
  return digest ? { like: digest } : {}
}

function versionsAfter(head: DeclaredSet, entries: Entries, isSame: IsSame): Record<string, number> {
  const versions = Object.create(null) as Record<string, number>
  for (const key of Object.keys(entries)) {
    const before = Object.hasOwn(head.entries, key) ? head.entries[key] : undefined
    const kept =
      before !== undefined && isSame(key, before, entries[key] ?? null) ? head.versions[key] : undefined
    versions[key] = kept ?? head.version + 1
  }
  return versions
}
