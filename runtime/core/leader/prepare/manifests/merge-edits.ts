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
import type { VersionEntry } from '../../../../../actors/configset/statechart.ts'
import type { JobScope } from '../../../../../actors/job/context.ts'
import type { ApplyOptions } from '../../../contract/writes.ts'
import { readerOf } from '../../../governance/reader.ts'
import { changedKeys } from '../../../manifest/edit-entries.ts'
import type { Entries, ManifestDocument } from '../../../manifest/manifest-document.ts'
import { keysText } from '../../committed-values.ts'
import {
  changeOfJob,
  entriesOfVersion,
  jobsChanging,
  names,
  undeliveredKeys,
  versionOfJob,
  versionsAt,
  withValuesOf,
} from '../../job-scope.ts'
import type { Preparation } from '../../preparation.ts'
import { declaredSet } from '../versions/documents-to-changes.ts'
import { recordOrAssumed } from './assumed-record.ts'
import { type PathEntries, recordedEntries } from './manifest-records.ts'
import { type LayerMerge, layerMergeOf, type ManifestChanges, missingLayersOf } from './missing-layers.ts'
import { heldKeys, type MissingValue, missingValuesOf, runningEdits } from './missing-values.ts'
import { containsEdit, refuseRevertedParts } from './mitigated-parts.ts'
import { decideOnValues, type Decision, type MergedValue } from './resume-values.ts'
import { agreeAt, patchOf } from '../versions/patches.ts'
import { urgentVersions } from './urgent-applies.ts'
import { type UserRollback, userRollbacks } from './user-rollbacks.ts'

/** What a manifest does to the edits of its ConfigSet. */
export interface Merge {
  readonly path: string
  /** The version of the head before the merge. */
  readonly base: number
  readonly head: Entries
  /** The last manifest. Without a record, it is the assumed one with `keepEdits`, and otherwise the head. */
  readonly last: Entries
  /** The edited keys that the manifest does not change are `kept` with `keepEdits`, and otherwise `reverted`. */
  readonly kept: readonly string[]
  readonly reverted: readonly string[]
  /** The edited keys for which the manifest has another new value. */
  readonly overwritten: readonly string[]
  /** The keys whose edit a stopped merge overwrote. A group still runs that edit, until this job replaces it. */
  readonly displaced: readonly string[]
  /** The keys of the pipeline's own urgent applies, for which the manifest has the earlier values. */
  readonly setBack: readonly { readonly writer: VersionEntry; readonly keys: readonly string[] }[]
  /** With `keepEdits`, the rollbacks that stay in effect. */
  readonly rollbacks: readonly UserRollback[]
  /** With `skipRejected`, the rejected values that the job does not offer again. */
  readonly skipped: readonly MissingValue[]
  /** With `keepEdits`, the stopped keys that the job delivers, because it corrects or redelivers their job. */
  readonly resumed: readonly string[]
  /** The keys whose head value the manifest copies. Omits those that may be the reason to resume a job. */
  readonly adopted: readonly string[]
}

export type Merges = ReadonlyMap<string, Merge>

/** A pruned ConfigSet has an empty manifest, which also changes the keys that an edit added. */
type Manifest = PathEntries & { readonly isPruned?: boolean }

export interface Merged {
  readonly merges: Merges
  readonly layers: LayerMerge
}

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
  manifests: readonly Manifest[],
  options: ApplyOptions,
  documents: readonly ManifestDocument[] = [],
): Merged {
  const { keepEdits = false, skipRejected = false, redeliver } = options
  if (!keepEdits && (skipRejected || redeliver !== undefined))
    throw new KonorError('KONOR_ENGINE_INVALID', 'skipRejected and redeliver require keepEdits')
  const reader = readerOf(preparation.view, principal)
  const lastOf = (one: Manifest): Entries =>
    keepEdits && one.isPruned !== true
      ? recordOrAssumed(preparation, one, documents)
      : (recordedEntries(preparation, one.path) ?? declaredSet(preparation, one.path).entries)
  const all = manifests.map(one =>
    compare(preparation, one, lastOf(one), reader.may('editor', one.path), keepEdits),
  )
  const changes: ManifestChanges = {
    hasNewValue: path => all.some(one => one.path === path && one.hasNewValue()),
    changedKeysOf: job =>
      all.flatMap(({ path, isNew }) => {
        const own = versionOfJob(preparation.view, job, path)
        return (own ? patchOf(preparation, path, own).keys : []).filter(isNew).map(key => ({ path, key }))
      }),
  }
  const groups = keepEdits ? documents.filter(one => one.kind === 'Group') : []
  const layers = groups.flatMap(one => missingLayersOf(preparation.view, one, changes))
  const decisions = decideOnValues(
    preparation,
    [...all.flatMap(({ values }) => values), ...layers],
    options,
    changes.changedKeysOf,
  )
  if (keepEdits) for (const one of all) refuseRevertedParts(preparation, principal, one, redeliver)
  const isResuming = redeliver !== undefined || [...decisions.values()].includes('resumed')
  const merges = all.map(({ path, entries, last, values, displaced, setBack }): Merge => {
    const decided = (decision: Decision): readonly MergedValue[] =>
      values.filter(one => decisions.get(one) === decision)
    const [unchanged, resumed] = [keysOf(decided('kept')), keysOf(decided('resumed'))]
    const released = new Set([...resumed, ...keysOf(values.filter(one => one.manifest !== 'repeats'))])
    const rollbacks = (keepEdits ? userRollbacks(preparation, path) : [])
      .map(one => ({ ...one, keys: one.keys.filter(key => !released.has(key)) }))
      .filter(({ keys }) => keys.length > 0)
    const rolledBack = new Set(rollbacks.flatMap(({ keys }) => keys))
    const { version: base, entries: head } = declaredSet(preparation, path)
    return {
      path,
      base,
      head,
      last,
      kept: keepEdits ? unchanged : [],
      reverted: keepEdits ? [] : unchanged,
      overwritten: keysOf(
        values.filter(
          ({ manifest, state }) => manifest === 'changes' && state !== 'held' && state !== 'dropped',
        ),
      ).filter(key => !containsEdit({ last, entries }, head, key)),
      displaced,
      setBack,
      rollbacks,
      skipped: decided('skipped').filter(({ key, state }) => state !== 'held' || !rolledBack.has(key)),
      resumed: keepEdits ? [...resumed, ...restOfUrgentApplies(preparation, path, values, changes)] : [],
      adopted: keysOf(
        values.filter(one => one.manifest === 'adopts' && (one.state === 'edited' || !isResuming)),
      ),
    }
  })
  return { merges: new Map(merges.map(one => [one.path, one])), layers: layerMergeOf(layers, decisions) }
}

/** A correction of a rejected urgent apply also delivers that job's other values, if the manifest copies them. */
function restOfUrgentApplies(
  preparation: Preparation,
  path: string,
  values: readonly MergedValue[],
  { changedKeysOf }: ManifestChanges,
): readonly string[] {
  const copied = keysOf(values.filter(({ state, manifest }) => state === 'edited' && manifest === 'adopts'))
  const corrected = (copied.length === 0 ? [] : urgentVersions(preparation.view, path))
    .filter(({ job }) => changedKeysOf(job).length > 0)
    .flatMap(version => patchOf(preparation, path, version).keys)
  const held = corrected.length === 0 ? undefined : heldKeys(preparation, path)
  return copied.filter(key => corrected.includes(key) && held?.has(key))
}

function keysOf(values: readonly MissingValue[]): readonly string[] {
  return values.map(({ key }) => key)
}

interface Comparison extends Pick<Merge, 'path' | 'last' | 'displaced' | 'setBack'> {
  readonly entries: Entries
  /** The missing values of the last manifest. */
  readonly values: readonly MergedValue[]
  /** Whether the manifest differs from both the last one and the head. */
  readonly isNew: (key: string) => boolean
  hasNewValue(): boolean
}

function compare(
  preparation: Preparation,
  { path, entries, isPruned }: Manifest,
  last: Entries,
  isEditor: boolean,
  keepEdits: boolean,
): Comparison {
  const [head, agree] = [declaredSet(preparation, path).entries, agreeAt(preparation, path)]
  const held = keepEdits ? heldKeys(preparation, path) : new Set<string>()
  // A comparison by plaintext would confirm a viewer's guess about an earlier secret.
  const isUnchanged = (key: string): boolean =>
    isEditor ? agree(key, last, entries) : !changedKeys(last, entries).has(key)
  const isNew = (key: string): boolean =>
    !agree(key, entries, head) && (isPruned === true || !isUnchanged(key))
  const actionOn = ({ key, state }: MissingValue): MergedValue['manifest'] => {
    if (isNew(key)) return 'changes'
    return state !== 'held' && agree(key, entries, head) ? 'adopts' : 'repeats'
  }
  const values = missingValuesOf(preparation, { path, entries: last }, held).map(one => ({
    ...one,
    manifest: actionOn(one),
  }))
  const corrected = values.filter(({ state, manifest }) => state === 'held' && manifest === 'changes')
  const displaced = runningEdits(preparation, { path, entries }, keysOf(corrected))
  const hasNewValue = (): boolean => [...changedKeys(head, entries)].some(isNew)
  const unedited = [...changedKeys(head, entries)].filter(key => agree(key, last, head))
  const setBack = isEditor ? setBackKeys(preparation, { path, entries }, unedited) : []
  return { path, entries, last, values, displaced, setBack, isNew, hasNewValue }
}

function setBackKeys(
  preparation: Preparation,
  { path, entries }: PathEntries,
  changed: readonly string[],
): Merge['setBack'] {
  const [head, agree] = [declaredSet(preparation, path).entries, agreeAt(preparation, path)]
  return (changed.length === 0 ? [] : urgentVersions(preparation.view, path)).flatMap(writer => {
    // An urgent apply that only speeds a change up has the entries of that change.
    const earlier = versionsAt(preparation.view, path).find(
      ({ version, digest }) => version < writer.version && digest !== writer.digest,
    )
    const [own, before] = [
      entriesOfVersion(preparation, writer),
      earlier && entriesOfVersion(preparation, earlier),
    ]
    const keys = changed.filter(
      key => before && !agree(key, head, entries) && agree(key, own, head) && agree(key, before, entries),
    )
    return keys.length === 0 ? [] : { writer, keys }
  })
}

/** Returns the keys in which the new head does not follow the manifest. */
export function undeclaredKeys({ kept, skipped }: Merge): readonly string[] {
  return [...kept, ...keysOf(skipped.filter(({ state }) => state === 'dropped'))]
}

/** Adds the kept edits. A ConfigSet whose deletion is an edit stays deleted, unless its manifest has a new value. */
export function withKeptEdits(
  preparation: Preparation,
  documents: readonly ManifestDocument[],
  merges: Merges,
): readonly ManifestDocument[] {
  return documents.flatMap((document): ManifestDocument[] => {
    if (document.kind !== 'ConfigSet') return [document]
    const merge = merges.get(document.path)
    const kept = merge ? undeclaredKeys(merge) : []
    if (kept.length === 0) return [document]
    const head = declaredSet(preparation, document.path)
    const entries = withValuesOf(document.entries, head.entries, kept)
    return head.deleted && Object.keys(entries).length === 0 ? [] : [{ ...document, entries }]
  })
}

/** Returns the entries that a manifest submitted, in their stored form. `merged` is the sealed new head. */
export function submittedEntries(merge: Merge, merged: Entries): Entries {
  return withValuesOf(merged, merge.last, undeclaredKeys(merge))
}

/** Returns the last manifest with the adopted keys, if there are any. */
export function adoptedRecord(preparation: Preparation, { path, adopted }: Merge): PathEntries[] {
  const record = adopted.length === 0 ? undefined : recordedEntries(preparation, path)
  return record
    ? [{ path, entries: withValuesOf(record, declaredSet(preparation, path).entries, adopted) }]
    : []
}

/** Returns the keys whose declared values the job must not deliver. */
export function withheldKeys({ kept, rollbacks, skipped }: Merge): readonly string[] {
  return [...new Set([...kept, ...rollbacks.flatMap(({ keys }) => keys), ...keysOf(skipped)])]
}

/** Returns the job's own entries for each path with withheld keys. They differ from the new head in just those keys. */
export function ownEntriesOf(
  declared: readonly ManifestDocument[],
  merges: Merges,
): ReadonlyMap<string, Entries> {
  const own = new Map<string, Entries>()
  for (const { path, entries } of declared.filter(one => one.kind === 'ConfigSet')) {
    const merge = merges.get(path)
    if (merge === undefined || withheldKeys(merge).length === 0) continue
    const submitted = submittedEntries(merge, entries)
    own.set(
      path,
      merge.rollbacks.reduce((all, one) => withValuesOf(all, one.running, one.keys), submitted),
    )
  }
  return own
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
