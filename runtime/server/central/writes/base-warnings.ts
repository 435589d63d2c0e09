import type { EntryChange } from '../../../core/contract/writes.ts'
import { readerOf } from '../../../core/governance/reader.ts'
import { groupLabel, keysText, sameAt, valueIn } from '../../../core/leader/committed-values.ts'
import type { Preparation } from '../../../core/leader/preparation.ts'
import type { PreparedApply } from '../../../core/leader/prepare/prepare-apply.ts'
import { changedKeys } from '../../../core/manifest/edit-entries.ts'

const WARNINGS_MAX = 20

/** An edit with a base version delivers that whole version. Warns about the running values that it does not name. */
export function baseWarnings(
  { path, set, remove, from: base, isRollback }: EntryChange,
  from: PreparedApply['from'],
  { view, seals }: Pick<Preparation, 'view' | 'seals'>,
  principal: string,
): readonly string[] {
  if (base === undefined || isRollback === true || from === undefined) return []
  const reader = readerOf(view, principal)
  const named = new Set([...Object.keys(set), ...remove])
  const isSame = sameAt(seals, path)
  // Groups with the same layers share one `diff`.
  const keysByDiff = new Map<object, string>()
  const groupsByKeys = new Map<string, Set<string>>()
  for (const { group, diff, before, after } of from.compiled.explanations) {
    const [old, next] = [before, after].map(layers => layers.find(one => one.path === path)?.entries)
    if (old === undefined || next === undefined) continue
    const isUnnamedChange = (key: string): boolean =>
      !named.has(key) && !isSame(key, valueIn(old, key), valueIn(next, key))
    const keys = keysByDiff.get(diff) ?? keysText([...changedKeys(old, next)].filter(isUnnamedChange).sort())
    keysByDiff.set(diff, keys)
    if (keys !== '')
      groupsByKeys.set(keys, (groupsByKeys.get(keys) ?? new Set<string>()).add(groupLabel(reader, group)))
  }
  return [...groupsByKeys]
    .slice(0, WARNINGS_MAX)
    .map(
      ([keys, groups]) =>
        `this edit starts from version ${base} of ${path}, so it also changes ${keys} in ${keysText([...groups])}`,
    )
}
