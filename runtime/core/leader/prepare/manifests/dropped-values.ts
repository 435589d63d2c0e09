/*
 * An edit also drops the values of a stopped manifest from the head. Its author did not choose that difference:
 *
 *     version  write                           head
 *     2        manifest pool=99 port=2         pool=99 port=2    rejected
 *     3        edit checkout=false             checkout=false    drops pool and port
 *     4        manifest pool=9 port=2          must have port=2 again
 */
import { changedKeys } from '../../../manifest/edit-entries.ts'
import { entriesOfVersion, versionsAt } from '../../job-scope.ts'
import type { Preparation } from '../../preparation.ts'
import { declaredSet, versionOfKey } from '../versions/documents-to-changes.ts'
import type { PathEntries } from './manifest-records.ts'
import { agreeAt, declaredBefore, editedKeys, writersByKey } from '../versions/patches.ts'

/** Returns the keys whose value in the last manifest was dropped, each with the job that declared that value. */
export function droppedValues(
  preparation: Preparation,
  { path, entries: last }: PathEntries,
  edited: readonly string[],
): ReadonlyMap<string, string> {
  const { view } = preparation
  const [head, agree] = [declaredSet(preparation, path), agreeAt(preparation, path)]
  const open = new Map(edited.map(key => [key, versionOfKey(head, key)]))
  const dropped: string[] = []
  for (const one of versionsAt(view, path)) {
    if (open.size === 0) break
    const named = editedKeys(view, one.job, path)
    for (const key of named ?? []) open.delete(key)
    // The head does not record which version removed a key.
    if (![...open.values()].some(version => version === 0 || version === one.version)) continue
    const before = declaredBefore(preparation, path, one.version)
    if (before === undefined) break
    for (const key of changedKeys(before, entriesOfVersion(preparation, one)))
      if (open.delete(key) && named !== undefined && agree(key, before, last)) dropped.push(key)
  }
  const writers = [...writersByKey(preparation, path, dropped, last)]
  return new Map(writers.filter(([, job]) => editedKeys(view, job, path) === undefined))
}
