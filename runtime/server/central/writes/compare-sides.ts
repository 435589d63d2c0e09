import type { ComparedValue, ComparedKey } from '../../../core/contract/promotion-views.ts'
import { Seals } from '../../../lib/sealing/seals.ts'
import type { ComparedSide } from '../../../core/contract/writes.ts'
import { valueIn } from '../../../core/leader/committed-values.ts'
import { sameValue } from '../../../core/planner/resolve-bundle.ts'
import { isSealed } from '../../../lib/sealing/sealed-value.ts'

type Cell = Omit<ComparedValue, 'match'> & { readonly layers: readonly string[] }

/** Returns one row per key, sorted. Sealed values are compared by their plaintext, which stays in central. */
export function compareSides(seals: Seals, sides: readonly ComparedSide[]): readonly ComparedKey[] {
  const keys = [...new Set(sides.flatMap(({ entries }) => Object.keys(entries)))].sort()
  return keys.map(key => {
    const cells = sides.map(({ entries, from, mergedFrom }): Cell | null => {
      const value = valueIn(entries, key)
      const path = typeof from === 'string' ? from : (from[key] ?? '')
      return value === undefined ? null : { value, from: path, layers: mergedFrom ?? [path] }
    })
    const values = cells.map(
      cell =>
        cell && {
          value: cell.value,
          from: cell.from,
          match: cells.findIndex(other => other !== null && isSame(seals, key, cell, other)),
        },
    )
    return { key, differs: values.some(one => one?.match !== 0), values }
  })
}

/** A sealed value never equals a plain one, because that result would reveal it. */
function isSame(seals: Seals, key: string, one: Cell, other: Cell): boolean {
  if (sameValue(one.value, other.value)) return true
  if (!isSealed(one.value) || !isSealed(other.value)) return false
  const open = ({ value, layers }: Cell) => seals.openLayered(layers, key, value)
  return sameValue(open(one), open(other))
}
