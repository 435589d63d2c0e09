import type { ComparedKey } from '../../../core/contract/promotion-views.ts'

/** A column of the comparison. */
export interface Side {
  readonly at: number
  readonly sets: readonly string[]
}

/** Keys that one promotion copies. `to` is undefined if the target group has no ConfigSet of its own. */
export interface Pair {
  readonly from: string
  readonly to: string | undefined
  readonly keys: string[]
}

/** Whether the source has a value for this key that the target lacks. */
export function isPromotable({ values }: ComparedKey, source: Side, target: Side): boolean {
  const value = values[source.at]
  return value !== null && value?.match !== values[target.at]?.match
}

/**
 * Groups keys by their source and target paths. A key is written to the `chosen` path, or else where the target sets it
 * now. A new key goes to the target's counterpart of the source path. A path that both groups use is never the default.
 */
export function pairsOf(
  rows: readonly ComparedKey[],
  source: Side,
  target: Side,
  chosen?: string,
): readonly Pair[] {
  const ownOf = (one: Side, other: Side) => one.sets.filter(path => !other.sets.includes(path))
  const [sourceOwn, targetOwn] = [ownOf(source, target), ownOf(target, source)]
  const pairs = new Map<string, Pair>()
  for (const { key, values } of rows.filter(row => isPromotable(row, source, target))) {
    const from = values[source.at]?.from ?? ''
    const current = targetOwn.find(path => path === values[target.at]?.from)
    const to = chosen ?? current ?? targetOwn[sourceOwn.indexOf(from)] ?? targetOwn.at(-1)
    const pair = pairs.get(`${from} ${to}`) ?? { from, to, keys: [] }
    pair.keys.push(key)
    pairs.set(`${from} ${to}`, pair)
  }
  return [...pairs.values()]
}
