// A ConfigSet stores a line of whole versions, but jobs deliver single keys. This file reads the versions as patches.

import type { VersionEntry } from '../../../../../actors/configset/statechart.ts'
import { jobAddress } from '../../../../../actors/domain/addresses.ts'
import type { JobContext } from '../../../../../actors/job/context.ts'
import { contextAt } from '../../../kernel/actor-record.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import { changedKeys } from '../../../manifest/edit-entries.ts'
import type { Entries } from '../../../manifest/manifest-document.ts'
import { sameAt, valueIn } from '../../committed-values.ts'
import { entriesOfVersion, versionOfJob, versionsAt } from '../../job-scope.ts'
import type { Preparation } from '../../preparation.ts'

/** One job's change of one path. */
export interface Patch {
  readonly job: string
  readonly atMs: number
  readonly path: string
  readonly version: number
  readonly keys: readonly string[]
  /** Has the job's value of each key. A key that it lacks was removed. */
  readonly entries: Entries
}

/** Returns a function that compares one key in two entries of a path. Sealed values are compared by plaintext. */
export function agreeAt(
  { seals }: Pick<Preparation, 'seals'>,
  path: string,
): (key: string, one: Entries, other: Entries) => boolean {
  const isSame = sameAt(seals, path)
  return (key, one, other) =>
    !changedKeys(one, other).has(key) || isSame(key, valueIn(one, key), valueIn(other, key))
}

/** Returns the keys that a job's edit of a path names, or undefined if it declared a whole document. */
export function editedKeys(view: StateView, job: string, path: string): readonly string[] | undefined {
  const edit = contextAt(view, jobAddress(job))?.edits?.find(one => one.path === path)
  return edit && [...edit.set, ...edit.remove]
}

/** Returns the entries that a path declared before a version, or undefined if they are no longer retained. */
export function declaredBefore(preparation: Preparation, path: string, version: number): Entries | undefined {
  const before = versionsAt(preparation.view, path).find(one => one.version === version - 1)
  return before === undefined && version > 1 ? undefined : entriesOfVersion(preparation, before)
}

/** Returns the values that a version changed. An edit also drops rolled-back values, which are not its own. */
export function patchOf(preparation: Preparation, path: string, own: VersionEntry): Patch {
  const { job, atMs, version } = own
  const entries = entriesOfVersion(preparation, own)
  const before = declaredBefore(preparation, path, version)
  const named = editedKeys(preparation.view, job, path) ?? [...changedKeys(before ?? entries, entries)]
  const agree = agreeAt(preparation, path)
  const keys = named.filter(key => before === undefined || !agree(key, before, entries))
  return { job, atMs, path, version, keys, entries }
}

/** Returns the newest change, other than the creation, whose value of one of these keys is in one of these entries. */
export function writerOf(
  preparation: Preparation,
  path: string,
  given: Iterable<string>,
  among: readonly Entries[],
): VersionEntry | undefined {
  const [keys, agree] = [new Set(given), agreeAt(preparation, path)]
  return changeVersions(preparation.view, path).find(own => {
    if (own.version === 1 || editedKeys(preparation.view, own.job, path)?.every(key => !keys.has(key)))
      return false
    const patch = patchOf(preparation, path, own)
    return patch.keys.some(key => keys.has(key) && among.some(one => agree(key, one, patch.entries)))
  })
}

/** Returns the job of `writerOf` for each key, in one pass. */
export function writersByKey(
  preparation: Preparation,
  path: string,
  keys: Iterable<string>,
  entries: Entries,
): ReadonlyMap<string, string> {
  const [open, agree] = [new Set(keys), agreeAt(preparation, path)]
  const writers = new Map<string, string>()
  for (const own of open.size === 0 ? [] : changeVersions(preparation.view, path)) {
    if (open.size === 0 || own.version === 1) break
    if (editedKeys(preparation.view, own.job, path)?.every(key => !open.has(key))) continue
    const patch = patchOf(preparation, path, own)
    for (const key of patch.keys)
      if (agree(key, entries, patch.entries) && open.delete(key)) writers.set(key, own.job)
  }
  return writers
}

/** Returns a job, or the last one that took it over. */
export function finalJob(view: StateView, id = ''): JobContext | undefined {
  const job = contextAt(view, jobAddress(id))
  const next = contextAt(view, jobAddress(job?.supersededBy ?? ''))
  return next?.replaces?.includes(id) ? finalJob(view, next.id) : job
}

/** Returns a job and the retained jobs that it took over, directly or through others, oldest first. */
export function withTakenOver(
  view: StateView,
  job: JobContext,
  isIncluded: (job: JobContext) => boolean = () => true,
): readonly JobContext[] {
  const all = [job]
  for (const { replaces = [] } of all)
    all.push(...replaces.flatMap(id => contextAt(view, jobAddress(id)) ?? []).filter(isIncluded))
  return all.sort((a, b) => a.createdSeq - b.createdSeq)
}

/**
 * Returns the versions of a path that are changes, newest first. An undo is no change, and neither is what it undid.
 * An undo whose job was evicted counts as a change.
 */
export function changeVersions(view: StateView, path: string): readonly VersionEntry[] {
  const versions = versionsAt(view, path)
  const { undos, gone } = undosAt(view, path)
  // A queued edit declares a second version if its base was rolled back.
  const firstOf = new Map(versions.map(({ job, version }) => [job, version]))
  return versions.filter(
    ({ version, job }) => !gone.has(version) && !undos.has(version) && firstOf.get(job) === version,
  )
}

interface Undos {
  /** The versions that are undos, each with those that it undid. */
  readonly undos: ReadonlyMap<number, readonly number[]>
  /** The versions whose undo is still in effect. */
  readonly gone: ReadonlySet<number>
}

export function undosAt(view: StateView, path: string): Undos {
  const versions = versionsAt(view, path)
  const undos = new Map<number, readonly number[]>()
  const everUndone = new Set<number>()
  for (const { version, job: id } of versions.toReversed()) {
    const job = contextAt(view, jobAddress(id))
    const undone = job && undoneBy(view, job, path, version, everUndone)
    if (undone !== undefined) undos.set(version, undone)
    for (const one of undone ?? []) everUndone.add(one)
  }
  const gone = new Set<number>()
  for (const { version } of versions)
    for (const one of gone.has(version) ? [] : (undos.get(version) ?? [])) gone.add(one)
  return { undos, gone }
}

function undoneBy(
  view: StateView,
  { undoneVersions, undoes, broughtBack, hasOwnWaits, skipsWait }: JobContext,
  path: string,
  own: number,
  everUndone: ReadonlySet<number>,
): readonly number[] | undefined {
  if (undoneVersions !== undefined) return undoneVersions.find(one => one.path === path)?.versions ?? []
  if (undoes !== undefined) return [versionOfJob(view, undoes, path)?.version ?? []].flat()
  const restored = broughtBack?.find(one => one.path === path)?.version
  // Restoring a version that was undone, or that needed an ordinary rollout, is a change.
  if (restored === undefined || everUndone.has(restored) || (hasOwnWaits && !skipsWait)) return undefined
  return versionsAt(view, path).flatMap(({ version }) => (version > restored && version < own ? version : []))
}
