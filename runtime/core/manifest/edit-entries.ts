// Edits, merges and compares entries through their canonical bytes, so that the cost follows the change.
import {
  keysInDelta,
  mapDelta,
  mapOfEntry,
  overlayMaps,
  sizeOfMap,
  subtractMaps,
  valueInMap,
} from '../../../actors/domain/canonical/canonical-map.ts'
import { encodeCanonical } from '../../../actors/domain/canonical/encode-canonical.ts'
import { ORDER_KEY } from '../../../actors/domain/canonical/written-order.ts'
import { canonicalBytes, type CanonicalMap, rememberBytes } from './canonical-entries.ts'

const EMPTY = encodeCanonical({})
const ONLY_ORDER = encodeCanonical({ [ORDER_KEY]: null })

/** Listing the keys of a large object takes longer than copying it, so an edit passes the list to its result. */
const keyLists = new WeakMap<CanonicalMap, readonly string[]>()

/** Returns `entries` without the keys in `remove`, and then with those in `set`. */
export function withEdit(
  entries: CanonicalMap,
  set: CanonicalMap,
  remove: readonly string[] = [],
): CanonicalMap {
  const keys = keyLists.get(entries) ?? Object.keys(entries)
  const after = Object.create(null) as Record<string, unknown>
  for (const key of keys) after[key] = entries[key]
  for (const key of remove) delete after[key]
  const edited = Object.assign(after, set) as CanonicalMap
  if (remove.length === 0 && Object.keys(set).every(key => Object.hasOwn(entries, key)))
    keyLists.set(edited, keys)
  rememberBytes(edited, editedBytes(canonicalBytes(entries), set, remove))
  return edited
}

/** Like `withEdit`, for entries that are not decoded. */
export function editedBytes(entries: Uint8Array, set: CanonicalMap, remove: readonly string[]): Uint8Array {
  if (remove.length === 0) return mergedBytes(entries, canonicalBytes(set))
  const removed = encodeCanonical(Object.fromEntries(remove.map(key => [key, null])))
  const rest = withKeyOrders(subtractMaps(entries, removed), subtractMaps(keyOrdersIn(entries), removed))
  return mergedBytes(rest, canonicalBytes(set))
}

/** Returns the canonical bytes of two layers. `over` wins where both have a key. */
export function mergedBytes(base: Uint8Array, over: Uint8Array): Uint8Array {
  const merged = overlayMaps(base, over)
  const orders = keyOrdersIn(base)
  if (orders === EMPTY) return merged
  return withKeyOrders(merged, overlayMaps(subtractMaps(orders, over), keyOrdersIn(over)))
}

export function countKeys(entries: Uint8Array): number {
  return sizeOfMap(entries) - (keyOrdersIn(entries) === EMPTY ? 0 : 1)
}

/** By the newer entries, and then by the older. All groups that layer a ConfigSet ask for the same pair. */
const changes = new WeakMap<CanonicalMap, WeakMap<CanonicalMap, ReadonlySet<string>>>()

/** Returns the keys that were added or removed, or whose value or written order differs. */
export function changedKeys(before: CanonicalMap, after: CanonicalMap): ReadonlySet<string> {
  if (before === after) return new Set()
  const byBefore = changes.get(after) ?? new WeakMap<CanonicalMap, ReadonlySet<string>>()
  changes.set(after, byBefore)
  const keys = byBefore.get(before) ?? keysBetween(canonicalBytes(before), canonicalBytes(after))
  byBefore.set(before, keys)
  return keys
}

/** Like `changedKeys`, for encoded maps. */
export function keysBetween(before: Uint8Array, after: Uint8Array): ReadonlySet<string> {
  const keys = keysInDelta(before, mapDelta(before, after))
  if (!keys.has(ORDER_KEY)) return keys
  const [old, updated] = [keyOrdersIn(before), keyOrdersIn(after)]
  if (old === updated) return keys
  return new Set([...keys, ...keysInDelta(old, mapDelta(old, updated))].filter(key => key !== ORDER_KEY))
}

/** Returns the map under `ORDER_KEY`. See `withWrittenOrder`. */
function keyOrdersIn(entries: Uint8Array): Uint8Array {
  const orders = valueInMap(entries, ORDER_KEY)
  return orders !== undefined && (orders[0] ?? 0) >> 5 === 5 ? orders : EMPTY
}

function withKeyOrders(entries: Uint8Array, orders: Uint8Array): Uint8Array {
  if (sizeOfMap(orders) > 0) return overlayMaps(entries, mapOfEntry(ORDER_KEY, orders))
  return keyOrdersIn(entries) === EMPTY ? entries : subtractMaps(entries, ONLY_ORDER)
}
