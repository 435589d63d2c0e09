/** Like `Object.fromEntries`, which can make V8 copy a hidden class for each key. That is megabytes for a few maps. */
export function wideObject<Value>(entries: Iterable<readonly [string, Value]>): Record<string, Value> {
  const object: Record<string, Value> = Object.create(null)
  for (const [key, value] of entries) object[key] = value
  return Object.setPrototypeOf(object, Object.prototype) as Record<string, Value>
}
