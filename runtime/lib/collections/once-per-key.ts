/** Returns a function that computes each key's result once. It has no limit, so it must not outlast a request. */
export function oncePerKey<Key, Result>(compute: (key: Key) => Result): (key: Key) => Result {
  const results = new Map<Key, Result>()
  return key => {
    if (!results.has(key)) results.set(key, compute(key))
    return results.get(key) as Result
  }
}
