import { diffSequence } from './diff-sequence.ts'
import { IDENTITY_FIELDS, isTree } from './member-changes.ts'

/** Bounds the comparisons among items of one name. Longer lists compare only items of a similar position. */
const PAIRS_MAX = 20_000

interface Item {
  readonly at: number
  readonly name: unknown
  readonly text: string
  /** Each scalar or line in the item, such as `.match.path="/orders"`. */
  readonly leaves: ReadonlySet<string>
}

/**
 * Maps the index of each item that `updated` rewrites, moves or removes to its new index, or to undefined.
 * A successor has the item's name. Without a name, it keeps one of the item's strings, or a scalar if there is no
 * string. Items that share the rarest strings pair first, then an item and its `expected` form, then the most similar.
 */
export function successors(
  old: readonly unknown[],
  updated: readonly unknown[],
  textOf: (item: unknown) => string,
  expected: (at: number) => unknown = () => undefined,
): ReadonlyMap<number, number | undefined> {
  const [before, after] = [itemsIn(old, textOf), itemsIn(updated, textOf)]
  const edits = diffSequence(
    before.map(({ text }) => text),
    after.map(({ text }) => text),
  )
  const uses = Map.groupBy(
    before.flatMap(({ leaves }) => [...leaves]),
    leaf => leaf,
  )
  const removed = edits.flatMap(({ oldStart, oldEnd }) => before.slice(oldStart, oldEnd))
  const added = Map.groupBy(
    edits.flatMap(({ newStart, newEnd }) => after.slice(newStart, newEnd)),
    ({ name }) => name,
  )
  const pairs = [...Map.groupBy(removed, ({ name }) => name)].flatMap(([name, items]) => {
    const reach = Math.ceil(PAIRS_MAX / items.length)
    return items.flatMap((from, rank) => {
      const strings = [...from.leaves].filter(leaf => leaf.endsWith('"'))
      const marks = strings.length > 0 ? new Set(strings) : from.leaves
      const wanted = textOf(expected(from.at))
      return (added.get(name) ?? [])
        .slice(Math.max(0, rank - reach), rank + reach)
        .filter(to => name !== undefined || !marks.isDisjointFrom(to.leaves))
        .map(to => ({
          from: from.at,
          to: to.at,
          shared: strings.reduce(
            (sum, leaf) => sum + (to.leaves.has(leaf) ? 1 / (uses.get(leaf)?.length ?? 1) : 0),
            0,
          ),
          // Only the unchanged item is closer than the expected one.
          distance: Math.min(
            from.leaves.symmetricDifference(to.leaves).size,
            to.text === wanted ? 0.5 : Infinity,
          ),
        }))
    })
  })
  const found = new Map<number, number | undefined>(removed.map(({ at }) => [at, undefined]))
  const taken = new Set<number>()
  for (const { from, to } of pairs.sort((a, b) => b.shared - a.shared || a.distance - b.distance)) {
    if (found.get(from) !== undefined || taken.has(to)) continue
    found.set(from, to)
    taken.add(to)
  }
  return found
}

function itemsIn(list: readonly unknown[], textOf: (item: unknown) => string): readonly Item[] {
  return list.map((item, at) => ({
    at,
    text: textOf(item),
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
