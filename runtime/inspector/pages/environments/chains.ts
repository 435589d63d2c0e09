import { byName } from '../../parts/format-text.ts'

/** The part of a group that determines its place in a chain. */
export interface Linked {
  readonly name: string
  readonly after?: { readonly groups: readonly string[] }
}

/** Returns each set of groups that `after` connects, in rollout order. */
export function chainsOf(groups: readonly Linked[]): readonly (readonly string[])[] {
  const neighbors = new Map(groups.map(({ name }) => [name, [] as string[]]))
  for (const { name, after } of groups)
    for (const upstream of after?.groups.filter(one => neighbors.has(one)) ?? []) {
      neighbors.get(name)?.push(upstream)
      neighbors.get(upstream)?.push(name)
    }
  const depths = depthsOf(groups)
  const seen = new Set<string>()
  return [...neighbors.keys()].sort(byName).flatMap(first => {
    if (seen.has(first)) return []
    const chain = new Set([first])
    // Iterating a `Set` also visits the items that are added meanwhile.
    for (const name of chain) for (const other of neighbors.get(name) ?? []) chain.add(other)
    for (const name of chain) seen.add(name)
    return chain.size === 1 ? [] : [byDepth([...chain].sort(byName), depths)]
  })
}

/** Moves each group behind its upstream groups, and otherwise keeps the order. */
export function inRolloutOrder(names: readonly string[], groups: readonly Linked[]): readonly string[] {
  return byDepth(names, depthsOf(groups))
}

function byDepth(names: readonly string[], depths: ReadonlyMap<string, number>): readonly string[] {
  return names.toSorted((a, b) => (depths.get(a) ?? 0) - (depths.get(b) ?? 0))
}

/** Returns the length of the longest path upstream from each group. */
function depthsOf(groups: readonly Linked[]): ReadonlyMap<string, number> {
  const upstream = new Map(groups.map(({ name, after }) => [name, after?.groups ?? []]))
  const depths = new Map<string, number>()
  const visit = (name: string): number => {
    if (!depths.has(name)) {
      // Pages of a list can come from different states and form a cycle. This entry ends the recursion.
      depths.set(name, 0)
      depths.set(name, Math.max(0, ...(upstream.get(name) ?? []).map(one => visit(one) + 1)))
    }
    return depths.get(name) ?? 0
  }
  for (const { name } of groups) visit(name)
  return depths
}
