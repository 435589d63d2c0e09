// The graph of `spec.after`: which groups come before which.

/** Maximum number of groups in one `spec.after.groups`. */
export const AFTER_GROUPS_MAX = 16
/** Maximum number of groups that come before one group, directly or indirectly. */
export const UPSTREAM_GROUPS_MAX = 100

/** Returns the groups that a group names in `spec.after`. */
export type GroupsBefore = (group: string) => readonly string[]

/** Returns all groups that come before a group, sorted by name. */
export function upstreamOf(group: string, before: GroupsBefore): readonly string[] {
  const found = new Set(before(group))
  // Iterating a `Set` also visits the items that are added meanwhile.
  for (const name of found) for (const next of before(name)) found.add(next)
  return [...found].sort()
}

/** Describes the shortest cycle through a group, such as `a comes after b, which comes after a`. */
export function cycleThrough(group: string, before: GroupsBefore): string | undefined {
  const chains = new Map<string, readonly string[]>([[group, []]])
  for (const [name, chain] of chains) {
    for (const next of before(name)) {
      if (next === group) return `${group} comes after ${[...chain, next].join(', which comes after ')}`
      if (!chains.has(next)) chains.set(next, [...chain, next])
    }
  }
  return undefined
}
