/** Compares as the canonical form does, in which the order of keys and undefined fields do not count. */
export function isSameData(one: unknown, other: unknown, ignored?: string): boolean {
  if (one === other) return true
  if (typeof one !== 'object' || typeof other !== 'object' || one === null || other === null) return false
  if (Array.isArray(one) !== Array.isArray(other)) return false
  const [a, b] = [one, other] as [Record<string, unknown>, Record<string, unknown>]
  const isSameAt = (key: string): boolean => key === ignored || isSameData(a[key], b[key])
  return Object.keys(a).every(isSameAt) && Object.keys(b).every(key => Object.hasOwn(a, key) || isSameAt(key))
}
