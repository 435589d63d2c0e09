// Finds the new keys and paths that nearly equal existing ones. It ignores what the reader may not view.

import type { Reader } from '../../../governance/vocabulary.ts'
import { contextOf } from '../../../kernel/actor-record.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import { editDistance } from '../../../manifest/nearest-name.ts'
import type { GroupExplanation } from '../../../planner/planning.ts'
import type { Layer } from '../../../planner/resolve-bundle.ts'
import { planWidthOf } from '../../state-queries.ts'

/** Each new key is compared with every key of its group, so these limits bound the delay of an urgent change. */
const GROUPS_MAX = 3
const NEW_KEYS_MAX = 3
/** A near match differs in at most this many characters. */
const TYPOS_MAX = 2
/** Maximum number of paths that are compared with a new one. */
const COMPARED_MAX = 2_000
/** The typos lie within this many characters. The cost of a comparison is quadratic in this length. */
const TYPO_SPAN_MAX = 32

export interface MisspelledKey {
  readonly key: string
  readonly meant: string
  /** The ConfigSet that gets the new key. */
  readonly path: string
}

export function misspelledKeys(
  explanations: readonly GroupExplanation[],
  reader: Reader,
): readonly MisspelledKey[] {
  const pathsByKey = (layers: readonly Layer[]): ReadonlyMap<string, string> =>
    new Map(
      layers.flatMap(({ path, entries }) =>
        reader.may('viewer', path) ? Object.keys(entries).map(key => [key, path] as const) : [],
      ),
    )
  const found = new Map<string, MisspelledKey>()
  for (const { before, after } of explanations.slice(0, GROUPS_MAX)) {
    const known = pathsByKey(before)
    const added = [...pathsByKey(after)].filter(([key]) => !known.has(key))
    for (const [key, path] of added.slice(0, NEW_KEYS_MAX)) {
      const meant = nearMatch(key, [...known.keys()])
      if (meant !== undefined) found.set(key, { key, meant, path })
    }
  }
  return [...found.values()]
}

/** For a path that no group uses, returns the most similar path that a group does use. */
export function misspelledPath(view: StateView, path: string, reader: Reader): string | undefined {
  const isUsed = (one: string): boolean => planWidthOf(view, one).count > 0
  if (isUsed(path)) return undefined
  const used = view
    .list('configset')
    .map(record => contextOf(record).path)
    .filter(
      one => Math.abs(one.length - path.length) <= TYPOS_MAX && isUsed(one) && reader.may('viewer', one),
    )
  return nearMatch(path, used.slice(0, COMPARED_MAX))
}

/** Allows one typo in four characters, because any two short names are similar. */
export function nearMatch(name: string, candidates: readonly string[]): string | undefined {
  return candidates
    .filter(one => Math.abs(one.length - name.length) <= TYPOS_MAX)
    .map(one => ({ one, typos: typosBetween(name, one) }))
    .filter(({ one, typos }) => typos <= Math.min(TYPOS_MAX, Math.max(name.length, one.length) / 4))
    .sort((a, b) => a.typos - b.typos)[0]?.one
}

/** Compares only the part between the common start and the common end. */
function typosBetween(a: string, b: string): number {
  const shorter = Math.min(a.length, b.length)
  let [start, end] = [0, 0]
  while (start < shorter && a[start] === b[start]) start++
  while (start + end < shorter && a[a.length - 1 - end] === b[b.length - 1 - end]) end++
  if (Math.max(a.length, b.length) - start - end > TYPO_SPAN_MAX) return Infinity
  return editDistance(a.slice(start, a.length - end), b.slice(start, b.length - end))
}
