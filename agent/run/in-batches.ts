const BATCH_SIZE = 32

/** Maps with few open files at a time. After a failure, it waits for the calls in progress before it throws. */
export async function inBatches<Item, Result>(
  items: readonly Item[],
  act: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = []
  for (let at = 0; at < items.length; at += BATCH_SIZE) {
    const batch = items.slice(at, at + BATCH_SIZE).map(act)
    await Promise.allSettled(batch)
    results.push(...(await Promise.all(batch)))
  }
  return results
}
