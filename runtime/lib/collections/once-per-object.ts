/** Caches a result for as long as its argument lives. The argument must never change. */
export function oncePerObject<Key extends object, Result extends object>(
  compute: (key: Key) => Result,
): (key: Key) => Result {
  const results = new WeakMap<Key, Result>()
  return key => {
    const result = results.get(key) ?? compute(key)
    results.set(key, result)
    return result
  }
}
