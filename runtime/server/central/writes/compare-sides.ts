import type { ComparedValue, ComparedKey } from '../../../core/contract/promotion-views.ts'
import { Seals } from '../../../lib/sealing/seals.ts'
import type { ComparedSide } from '../../../core/contract/writes.ts'
import { valueIn } from '../../../core/leader/committed-values.ts'
import { sameValue } from '../../../core/planner/resolve-bundle.ts'
import { isSealed } from '../../../lib/sealing/sealed-value.ts'

type Cell = Omit<ComparedValue, 'match'>

/** Returns one row per key, sorted. Sealed values are compared by their plaintext, which stays in central. */
export function compareSides(seals: Seals, sides: readonly ComparedSide[]): readonly ComparedKey[] {
  const keys = [...new Set(sides.flatMap(({ entries }) => Object.keys(entries)))].sort()
  return keys.map(key => {
    const cells = sides.map(({ entries, from }): Cell | null => {
      const value = valueIn(entries, key)
      return value === undefined ? null : { value, from: typeof from === 'string' ? from : (from[key] ?? '') }
    })
    const values = cells.map(
      cell =>
        cell && {
          ...cell,
          match: cells.findIndex(other => other !== null && isSame(seals, key, cell, other)),
        },
    )
    return { key, differs: values.some(one => one?.match !== 0), values }
  })
}

/** A sealed value never equals a plain one, because that result would reveal it. */
function isSame(seals: Seals, key: string, one: Cell, other: Cell): boolean {
  if (sameValue(one.value, other.value)) return true
  const [first, second] = [one, other].map(({ value, from }) =>
    isSealed(value) && seals.secretOf(from, value) !== undefined ? seals.open(from, key, value) : undefined,
  )
  return first !== undefined && second !== undefined && sameValue(first, second)
}
