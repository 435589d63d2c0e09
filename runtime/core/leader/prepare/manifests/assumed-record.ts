/*
 * A ConfigSet that only edits wrote has no record. Its first manifest merges against an assumed one:
 *
 *     key       head           manifest  assumed  new head
 *     limit     10             20        10       20        the manifest sets its keys
 *     checkout  false, urgent  true      true     false     except over a mitigation
 *     pool      5                                 5         and other keys stay as edits
 */
import { configSetAddress } from '../../../../../actors/domain/address.ts'
import { jobAddress } from '../../../../../actors/domain/addresses.ts'
import { sealEntries } from '../../../governance/seal-entries.ts'
import { contextAt } from '../../../kernel/actor-record.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import type { Entries, ManifestDocument } from '../../../manifest/manifest-document.ts'
import { NO_ENTRIES } from '../../../planner/observed.ts'
import { versionsAt, withValuesOf } from '../../job-scope.ts'
import { mitigationOfJob } from '../../mitigation.ts'
import type { Preparation } from '../../preparation.ts'
import { groupsLayering } from '../../state-queries.ts'
import { liveVersions } from '../versions/baseline.ts'
import { declaredSet } from '../versions/documents-to-changes.ts'
import { KeyHistories } from '../versions/key-changes.ts'
import { editedKeys } from '../versions/patches.ts'
import { keysEditedSince, type PathEntries, recordedEntries } from './manifest-records.ts'

/**
 * Returns the record of a manifest's ConfigSet, or the assumed one. That gets stored, so its values are sealed.
 * @param together The job's documents, whose Schemas may seal a key.
 */
export function recordOrAssumed(
  preparation: Preparation,
  manifest: PathEntries,
  together: readonly ManifestDocument[] = [],
): Entries {
  const { view, seals, evaluate } = preparation
  const { path, entries } = manifest
  if (isDiscarded(view, path)) return NO_ENTRIES
  const record = recordedEntries(preparation, path)
  if (record !== undefined || versionsAt(view, path).length === 0) return record ?? NO_ENTRIES
  const before = declaredSet(preparation, path).entries
  const histories = new KeyHistories(preparation, path)
  const edited = keysEditedSince(preparation, manifest, before).filter(
    key => !Object.hasOwn(entries, key) || mitigationOfKey(preparation, histories, path, key) !== undefined,
  )
  const liveEntries = () => liveVersions(preparation, path)
  return sealEntries(
    { view, seals, evaluate, path, before, liveEntries, together },
    withValuesOf(before, entries, edited),
  )
}

/** A ConfigSet that was deleted and is unused starts again from its manifest, unless a mitigation deleted it. */
function isDiscarded(view: StateView, path: string): boolean {
  const head = contextAt(view, configSetAddress(path))?.head
  if (head?.deleted !== true || groupsLayering(view, path).length > 0) return false
  const { isUndo, isImmediate } = mitigationOfJob(contextAt(view, jobAddress(head.job)))
  return !isUndo && !isImmediate
}

/**
 * Returns the job of the mitigation that set a key's declared value. An urgent edit that only speeds a change up has a
 * later version than that change.
 */
export function mitigationOfKey(
  { view }: Preparation,
  histories: KeyHistories,
  path: string,
  key: string,
): string | undefined {
  const isImmediate = (job: string): boolean => mitigationOfJob(contextAt(view, jobAddress(job))).isImmediate
  for (const { kind, version: last } of histories.changes(key)) {
    if (kind === 'drop') continue
    const repeats = versionsAt(view, path).filter(
      ({ version, job }) => version > last.version && editedKeys(view, job, path)?.includes(key),
    )
    return kind === 'undo' ? last.job : [...repeats, last].find(({ job }) => isImmediate(job))?.job
  }
  return undefined
}
