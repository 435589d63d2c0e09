// Decides which record each of a job's ConfigSets has afterwards.

import { readerOf } from '../../../governance/reader.ts'
import type { Entries, ManifestDocument } from '../../../manifest/manifest-document.ts'
import { type Change, withValuesOf } from '../../job-scope.ts'
import type { JobRequest, Preparation } from '../../preparation.ts'
import { groupsLayering } from '../../state-queries.ts'
import { isSealed } from '../../../../lib/sealing/sealed-value.ts'
import { declaredSet } from '../versions/documents-to-changes.ts'
import { withSealed } from '../versions/edited-set.ts'
import { agreeAt } from '../versions/patches.ts'
import { entriesIn } from '../versions/ran-before.ts'
import {
  keysEditedSince,
  newlySealed,
  type NewRecord,
  type PathEntries,
  recordedEntries,
  recordSealedLike,
} from './manifest-records.ts'
import { type Merge, type Merges, submittedEntries } from './merge-edits.ts'
import { authorOf, isPipeline, makesEdits, originOf, urgentKeysField } from './urgent-applies.ts'

interface Write {
  readonly request: JobRequest
  readonly declared: readonly ManifestDocument[]
  readonly merges: Merges
}

/** @param changes The keys that the job delivers, by path. */
export function recordsAfter(
  preparation: Preparation,
  { request, declared, merges }: Write,
  changes: ReadonlyMap<string, Change>,
): readonly NewRecord[] {
  const sets = declared.filter(one => one.kind === 'ConfigSet')
  const edited = sets.flatMap(set => {
    if (merges.has(set.path)) return []
    const [record] = recordSealedLike(preparation, set)
    const keys = request.options.urgent === true ? spedUpKeys(preparation, set, changes) : []
    const entries =
      keys.length === 0 ? undefined : (record?.entries ?? recordedEntries(preparation, set.path))
    return entries
      ? { path: set.path, entries: withRunningValues(preparation, set, entries, keys) }
      : (record ?? [])
  })
  if (merges.size === 0) return edited
  const heads = new Map(sets.map(({ path, entries }) => [path, entries]))
  const reader = readerOf(preparation.view, request.caller.principal)
  const submitted = [...merges.values()].flatMap((merge): NewRecord[] => {
    const { path, kept } = merge
    // A viewer may apply the declared values. That must not end an edit, which the next merge would then revert.
    if (!reader.may('editor', path)) return []
    if (makesEdits(preparation.view, request, [path]))
      return recordBesideEdits(preparation, request, merge, heads.get(path), changes)
    const { urgentKeys = [] } = originOf(preparation.view, path)
    const origin = {
      by: authorOf(request),
      ...(isPipeline(request.options) && { isMerge: true as const }),
      ...urgentKeysField(urgentKeys.filter(key => kept.includes(key))),
    }
    return [{ path, entries: submittedEntries(merge, heads.get(path) ?? {}), origin }]
  })
  return [...edited, ...submitted]
}

/**
 * Returns the record beside which the changes of an urgent apply are edits. A ConfigSet without a record gets the
 * base of its merge as one, or the applied entries if it is new. `applied` is undefined if it ends up deleted.
 */
function recordBesideEdits(
  preparation: Preparation,
  request: JobRequest,
  { path, kept, last }: Merge,
  applied: Entries | undefined,
  changes: ReadonlyMap<string, Change>,
): NewRecord[] {
  const head = declaredSet(preparation, path)
  const record = recordedEntries(preparation, path) ?? (head.deleted ? applied : last)
  if (record === undefined) return []
  const set = { path, entries: applied ?? {} }
  const sealed = withSealed(preparation.seals, path, record, newlySealed(preparation, set))
  const entries = withRunningValues(preparation, set, sealed, spedUpKeys(preparation, set, changes))
  const { urgentKeys = [], ...earlier } = originOf(preparation.view, path)
  const edited = keysEditedSince(preparation, { path, entries }, set.entries)
  const origin = {
    ...earlier,
    ...(head.deleted && applied && { createdBy: request.id }),
    ...urgentKeysField(edited.filter(key => !kept.includes(key) || urgentKeys.includes(key))),
  }
  return [{ path, entries, origin }]
}

/**
 * An engineer applies a file, sees it wait, and repeats the change as urgent. The first apply has replaced the record,
 * so these keys are no edits yet. A pipeline's keys never count, because Git has their values.
 */
function spedUpKeys(
  preparation: Preparation,
  { path, entries }: PathEntries,
  changes: ReadonlyMap<string, Change>,
): readonly string[] {
  if (originOf(preparation.view, path).isMerge) return []
  const [head, agree] = [declaredSet(preparation, path).entries, agreeAt(preparation, path)]
  return [...(changes.get(path)?.keys ?? [])].filter(key => agree(key, head, entries))
}

/** Gives the record the value that some group still runs, for each of these keys that it has as `entries` do. */
function withRunningValues(
  preparation: Preparation,
  { path, entries }: PathEntries,
  record: Entries,
  keys: readonly string[],
): Entries {
  const agree = agreeAt(preparation, path)
  let open = keys.filter(key => agree(key, record, entries))
  if (open.length === 0) return record
  const sealed = open.filter(key => isSealed(entries[key]))
  let result = record
  for (const { committed } of groupsLayering(preparation.view, path)) {
    const running = entriesIn(preparation, committed, path) ?? entries
    result = withValuesOf(
      result,
      running,
      open.filter(key => !agree(key, running, entries)),
    )
    open = open.filter(key => agree(key, running, entries))
  }
  return withSealed(preparation.seals, path, result, sealed)
}
