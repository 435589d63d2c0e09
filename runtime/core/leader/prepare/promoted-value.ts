// Promotes a part of a map, and keeps the target's other keys.

import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import type { Entries } from '../../manifest/manifest-document.ts'
import { isMergeable, sameValue } from '../../planner/resolve-bundle.ts'
import { valueIn } from '../committed-values.ts'

/** Longer names select nothing, because the search for their key takes quadratic time. */
const NAME_LENGTH_MAX = 1_024

/** Returns the longest prefix of a dotted name that is a key, such as `db` for `db.pool.max`. */
export function keyOfName(name: string, has: (key: string) => boolean): string | undefined {
  for (
    let end = name.length > NAME_LENGTH_MAX ? 0 : name.length;
    end > 0;
    end = name.lastIndexOf('.', end - 1)
  )
    if (has(name.slice(0, end))) return name.slice(0, end)
  return undefined
}

/**
 * Returns `target` with the part of `source` that a dotted name selects, or undefined if `source` lacks that part.
 * `combine` joins the two values of the part.
 */
export function withPromotedPart(
  target: CborValue | undefined,
  source: CborValue | undefined,
  name: string,
  combine: (old: CborValue | undefined, value: CborValue) => CborValue,
): CborValue | undefined {
  if (!isMergeable(source)) return undefined
  const key = keyOfName(name, one => Object.hasOwn(source, one))
  if (key === undefined) return undefined
  const map: Entries = isMergeable(target) ? target : {}
  const [old, value] = [valueIn(map, key), source[key] ?? null]
  const part =
    key === name ? combine(old, value) : withPromotedPart(old, value, name.slice(key.length + 1), combine)
  return part === undefined ? undefined : { ...map, [key]: part }
}

/** Whether a merged map has a key, at any depth, that the source lacks. */
export function hasOtherKeys(merged: CborValue | undefined, source: CborValue | undefined): boolean {
  if (!isMergeable(merged) || !isMergeable(source)) return false
  return Object.keys(merged).some(
    key => !Object.hasOwn(source, key) || hasOtherKeys(merged[key], source[key]),
  )
}

/** Whether each part of a promoted map is either the source's value or one that the target has already. */
export function isFromSourceOrTarget(
  promoted: CborValue | undefined,
  source: CborValue | undefined,
  target: CborValue | undefined,
): boolean {
  if (!isMergeable(promoted) || !isMergeable(source)) return false
  return Object.entries(promoted).every(([key, value]) => {
    const [own, old] = [valueIn(source, key), isMergeable(target) ? valueIn(target, key) : undefined]
    return (
      [own, old].some(one => one !== undefined && sameValue(one, value)) ||
      isFromSourceOrTarget(value, own, old)
    )
  })
}
