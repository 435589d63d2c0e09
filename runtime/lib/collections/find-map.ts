/** Returns the first result of `check` that is not undefined. Later items are not checked. */
export function findMap<Item, Result>(
  items: readonly Item[],
  check: (item: Item, index: number) => Result | undefined,
): Result | undefined {
  for (const [index, item] of items.entries()) {
    const result = check(item, index)
    if (result !== undefined) return result
  }
  return undefined
}
