// The size of a value, as the checks of a jump measure and print it.

import type { CborValue } from '../../../../../actors/domain/canonical/cbor-value.ts'
import { isMergeable } from '../../../planner/resolve-bundle.ts'

/** Smaller values often double, halve or become empty on purpose. */
export const SIZE_MIN = 20

export interface ValueSize {
  readonly count: number
  /** Absent for a missing or null value, which is empty in any unit. */
  readonly unit?: 'line' | 'character' | 'element' | 'key'
}

/**
 * Counts the lines of a text, the elements of a list or the keys of a map. A text of only white space is empty.
 * Returns undefined for a value without a size: a number, a boolean, bytes, a flag, a reference or a sealed value.
 */
export function sizeOf(value: CborValue | undefined): ValueSize | undefined {
  if (value === undefined || value === null) return { count: 0 }
  if (typeof value === 'string') return { count: countLines(value), unit: 'line' }
  if (Array.isArray(value)) return { count: value.length, unit: 'element' }
  return isMergeable(value) ? { count: Object.keys(value).length, unit: 'key' } : undefined
}

/** Such as `shrinks from 4,120 lines to 0`. */
export function sizeChangeText(before: ValueSize, after: ValueSize): string {
  const verb = after.count < before.count ? 'shrinks' : 'grows'
  const unit = before.unit ?? after.unit
  const last = after.unit === unit ? undefined : after.unit
  return `${verb} from ${countText(before.count, unit)} to ${countText(after.count, last)}`
}

function countText(count: number, unit: string | undefined): string {
  const digits = count.toLocaleString('en-US')
  return unit === undefined ? digits : `${digits} ${unit}${count === 1 ? '' : 's'}`
}

function countLines(text: string): number {
  if (!/\S/.test(text)) return 0
  let count = text.endsWith('\n') ? 0 : 1
  for (let at = text.indexOf('\n'); at !== -1; at = text.indexOf('\n', at + 1)) count++
  return count
}
