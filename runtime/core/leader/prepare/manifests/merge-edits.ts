/*
 * A three-way merge of a ConfigSet's manifest with its head. The base is the last manifest. With `keepEdits`:
 *
 *     key       last manifest  head   manifest   new head
 *     checkout  true           false  true       false     kept
 *     limit     10             20     20         20        no longer an edit
 *     pool      1              2      3          3         overwritten
 *
 * The new head contains a kept edit, but only the edit's own job delivers it.
 */
import { KonorError } from '../../../../../actors/domain/errors/konor-error.ts'
import type { JobScope } from '../../../../../actors/job/context.ts'
import { readerOf } from '../../../governance/reader.ts'
import { changedKeys } from '../../../manifest/edit-entries.ts'
import type { Entries, ManifestDocument } from '../../../manifest/manifest-document.ts'
import { NO_ENTRIES } from '../../../planner/observed.ts'
import { keysText } from '../../committed-values.ts'
import {
  changeOfJob,
  jobsChanging,
  names,
  undeliveredKeys,
  versionOfJob,
  withValuesOf,
} from '../../job-scope.ts'
import type { Preparation } from '../../preparation.ts'
import { declaredSet } from '../versions/documents-to-changes.ts'
import { keysEditedSince, type PathEntries, recordedEntries } from './manifest-records.ts'
import { droppedValues } from './dropped-values.ts'
import { agreeAt, patchOf } from '../versions/patches.ts'
import { memoized } from '../checks/schema-check.ts'
import { type UserRollback, userRollbacks, wasRejected } from './user-rollbacks.ts'

/** What a manifest does to the edits of its ConfigSet. */
export interface Merge {
  readonly path: string
  /** The version of the head before the merge. */
  readonly base: number
  /** The edited keys that the manifest does not change are `kept` with `keepEdits`, and otherwise `reverted`. */
  readonly kept: readonly string[]
  readonly reverted: readonly string[]
  /** The edited keys for which the manifest has another new value. */
  readonly overwritten: readonly string[]
  /** With `keepEdits`, the rollbacks that stay in effect. */
  readonly rollbacks: readonly UserRollback[]
}

export type Merges = ReadonlyMap<string, Merge>

/** Returns the ConfigSets that did not result from edits of single keys. */
export function manifestsAmong(
  documents: readonly ManifestDocument[],
  edits: readonly { readonly path: string }[],
): readonly PathEntries[] {
  return documents
    .filter(one => one.kind === 'ConfigSet')
    .filter(({ path }) => !edits.some(one => one.path === path))
}

export function mergeManifests(
  preparation: Preparation,
  principal: string,
  manifests: readonly PathEntries[],
  keepEdits: boolean,
): Merges {
  if (manifests.length === 0) return new Map()
  const reader = readerOf(preparation.view, principal)
  const all = manifests.map(one => compare(preparation, one, reader.may('editor', one.path)))
  const hasKey = (job: string, test: (one: Comparison, key: string) => boolean): boolean =>
    all.some(one => {
      const own = versionOfJob(preparation.view, job, one.path)
      return own !== undefined && patchOf(preparation, one.path, own).keys.some(key => test(one, key))
    })
  const rollbacks = new Map(all.map(({ path }) => [path, keepEdits ? userRollbacks(preparation, path) : []]))
  // A manifest that changes one value of a rolled-back job corrects that job, and needs its other values.
  const corrected = new Set(
    all.flatMap(({ path, dropped, isNew }) => [
      ...(rollbacks.get(path) ?? []).flatMap(({ job, keys }) => (keys.some(isNew) ? job : [])),
      ...[...dropped].flatMap(([key, job]) => (isNew(key) ? job : [])),
    ]),
  )
  // Dropped values count as edits only while a user's decision against their job stands.
  const staysDropped = memoized(job => {
    if (hasKey(job, (one, key) => one.isNew(key))) return false
    return (
      !wasRejected(preparation.view, job) ||
      hasKey(job, (one, key) => !one.dropped.has(key) && one.edited.includes(key))
    )
  })
  const merges = all.map(({ path, base, edited, dropped, isUnchanged }): Merge => {
    const unchanged = edited.filter(isUnchanged).filter(key => {
      const job = dropped.get(key)
      return job === undefined || staysDropped(job)
    })
    return {
      path,
      base,
      kept: keepEdits ? unchanged : [],
      reverted: keepEdits ? [] : unchanged,
      overwritten: edited.filter(key => !isUnchanged(key) && !dropped.has(key)),
      rollbacks: (rollbacks.get(path) ?? []).filter(({ job }) => !corrected.has(job)),
    }
  })
  return new Map(merges.map(one => [one.path, one]))
}

interface Comparison extends Pick<Merge, 'path' | 'base'> {
  /** The keys in which the head differs from both manifests. */
  readonly edited: readonly string[]
  /** The `droppedValues` among those keys. */
  readonly dropped: ReadonlyMap<string, string>
  readonly isUnchanged: (key: string) => boolean
  /** Whether the manifest differs from both the last one and the head. */
  readonly isNew: (key: string) => boolean
}

function compare(preparation: Preparation, { path, entries }: PathEntries, isEditor: boolean): Comparison {
  const [head, agree] = [declaredSet(preparation, path), agreeAt(preparation, path)]
  const last = { path, entries: recordedEntries(preparation, path) ?? head.entries }
  const differs = (key: string): boolean => !agree(key, entries, head.entries)
  const edited = keysEditedSince(preparation, last, head.entries).filter(differs)
  // A comparison by plaintext would confirm a viewer's guess about an earlier secret.
  const isUnchanged = (key: string): boolean =>
    isEditor ? agree(key, last.entries, entries) : !changedKeys(last.entries, entries).has(key)
  const dropped = droppedValues(preparation, last, edited)
  return {
    path,
    base: head.version,
    edited,
    dropped,
    isUnchanged,
    isNew: key => differs(key) && !isUnchanged(key),
  }
}

/** Adds the kept edits. A deleted ConfigSet stays deleted, unless its manifest has a new value. */
export function withKeptEdits(
  preparation: Preparation,
  documents: readonly ManifestDocument[],
  merges: Merges,
): readonly ManifestDocument[] {
  return documents.flatMap((document): ManifestDocument[] => {
    if (document.kind !== 'ConfigSet') return [document]
    const { kept = [] } = merges.get(document.path) ?? {}
    if (kept.length === 0) return [document]
    const head = declaredSet(preparation, document.path)
    const entries = withValuesOf(document.entries, head.entries, kept)
    return head.deleted && Object.keys(entries).length === 0 ? [] : [{ ...document, entries }]
  })
}

/** Returns the entries that a manifest submitted, in their stored form. `merged` is the sealed new head. */
export function submittedEntries(preparation: Preparation, { path, kept }: Merge, merged: Entries): Entries {
  return withValuesOf(merged, recordedEntries(preparation, path) ?? NO_ENTRIES, kept)
}

/** Returns the keys whose declared values the job must not deliver. */
export function withheldKeys({ kept, rollbacks }: Merge): readonly string[] {
  return [...new Set([...kept, ...rollbacks.flatMap(({ keys }) => keys)])]
}

/** Returns the job's own entries for each path with withheld keys. They differ from the new head in just those keys. */
export function ownEntriesOf(
  preparation: Preparation,
  declared: readonly ManifestDocument[],
  merges: Merges,
): ReadonlyMap<string, Entries> {
  const own = new Map<string, Entries>()
  for (const { path, entries } of declared.filter(one => one.kind === 'ConfigSet')) {
    const merge = merges.get(path)
    if (merge === undefined || withheldKeys(merge).length === 0) continue
    const submitted = submittedEntries(preparation, merge, entries)
    own.set(
      path,
      merge.rollbacks.reduce((all, one) => withValuesOf(all, one.running, one.keys), submitted),
    )
  }
  return own
}

/** Without a record, a difference can be an edit or a change of the manifest. */
export function refuseUnrecorded(preparation: Preparation, manifests: readonly PathEntries[]): void {
  const differing = manifests.flatMap(manifest => {
    const head = declaredSet(preparation, manifest.path)
    if (head.deleted || recordedEntries(preparation, manifest.path) !== undefined) return []
    const keys = keysEditedSince(preparation, manifest, head.entries)
    return keys.length === 0 ? [] : `${manifest.path} (${keysText(keys)})`
  })
  if (differing.length === 0) return
  throw new KonorError(
    'KONOR_ENGINE_NOT_POSSIBLE',
    `cannot keep edits: no earlier manifest is recorded, and the declared values differ in ${keysText(differing)}`,
    {
      help: 'Nothing was changed. Run `konor diff` without --keep-edits, and copy the values that must stay into the manifests. Then apply them once without --keep-edits.',
    },
  )
}

/** Throws if a job would stop a kept edit that is on its way, or deliver one that was stopped. */
export function refuseUnkeptEdits(
  preparation: Preparation,
  merges: Merges,
  scope: JobScope | undefined,
  isSuperseding: boolean,
): void {
  const unlisted = new Set(scope?.paths.flatMap(({ path, keys }) => (keys === undefined ? path : [])))
  for (const [path, merge] of merges) {
    const withheld = withheldKeys(merge)
    if (withheld.length === 0 || !(isSuperseding || unlisted.has(path))) continue
    const undelivered = undeliveredKeys(preparation, path, declaredSet(preparation, path).entries)
    const coming = jobsChanging(preparation.view, path).map(job => changeOfJob(preparation, job, path))
    const keys = withheld.filter(
      key => undelivered.has(key) && (unlisted.has(path) || coming.some(change => names(change, key))),
    )
    if (keys.length === 0) continue
    const why = unlisted.has(path)
      ? 'this job changes too many keys to leave it out'
      : '--supersede would stop it'
    throw new KonorError(
      'KONOR_ENGINE_NOT_POSSIBLE',
      `cannot keep the edit of ${keysText(keys)} in ${path}: it has not reached every group, and ${why}`,
      {
        details: { path },
        help: 'Nothing was changed. Finish or undo the job of the edit, and apply again.',
      },
    )
  }
}
