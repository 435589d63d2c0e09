import { diffSequence } from './diff-sequence.ts'
import { IDENTITY_FIELDS, isTree } from './member-changes.ts'

/** Bounds the comparisons among items of one name. Longer lists compare only items of a similar position. */
const PAIRS_MAX = 20_000

interface Item {
  readonly at: number
  readonly name: unknown
  /** Each scalar or line in the item, such as `.match.path="/orders"`. */
  readonly leaves: ReadonlySet<string>
}

/**
 * Maps the index of each item that `updated` rewrites, moves or removes to its new index, or to undefined.
 * A successor has the item's name. Without a name, it keeps one of the item's strings, or a scalar if there is no
 * string. The most similar items pair first.
 */
export function successors(
  old: readonly unknown[],
  updated: readonly unknown[],
  textOf: (item: unknown) => string,
): ReadonlyMap<number, number | undefined> {
  const edits = diffSequence(old.map(textOf), updated.map(textOf))
  const removed = edits.flatMap(({ oldStart, oldEnd }) => itemsIn(old, oldStart, oldEnd))
  const added = Map.groupBy(
    edits.flatMap(({ newStart, newEnd }) => itemsIn(updated, newStart, newEnd)),
    ({ name }) => name,
  )
  const pairs = [...Map.groupBy(removed, ({ name }) => name)].flatMap(([name, items]) => {
    const reach = Math.ceil(PAIRS_MAX / items.length)
    return items.flatMap((from, rank) => {
      const strings = [...from.leaves].filter(leaf => leaf.endsWith('"'))
      const marks = strings.length > 0 ? new Set(strings) : from.leaves
      return (added.get(name) ?? [])
        .slice(Math.max(0, rank - reach), rank + reach)
        .filter(to => name !== undefined || !marks.isDisjointFrom(to.leaves))
        .map(to => ({ from: from.at, to: to.at, distance: from.leaves.symmetricDifference(to.leaves).size }))
    })
  })
  const found = new Map<number, number | undefined>(removed.map(({ at }) => [at, undefined]))
  const taken = new Set<number>()
  for (const { from, to } of pairs.sort((a, b) => a.distance - b.distance)) {
    if (found.get(from) !== undefined || taken.has(to)) continue
    found.set(from, to)
    taken.add(to)
  }
  return found
}

function itemsIn(list: readonly unknown[], start: number, end: number): readonly Item[] {
  return list.slice(start, end).map((item, at) => ({
    at: start + at,
    name: IDENTITY_FIELDS.map(field => (isTree(item) ? item[field] : undefined)).find(
      one => typeof one === 'string' || typeof one === 'number',
    ),
    leaves: new Set(leavesOf(item, '')),
  }))
}

function leavesOf(value: unknown, path: string): readonly string[] {
  if (Array.isArray(value)) return value.flatMap(one => leavesOf(one, path))
  if (isTree(value)) return Object.entries(value).flatMap(([name, one]) => leavesOf(one, `${path}.${name}`))
  const scalars = typeof value === 'string' ? value.split('\n').filter(line => line !== '') : [value]
  return scalars.map(one => `${path}=${JSON.stringify(one)}`)
}
