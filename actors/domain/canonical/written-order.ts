import { type CborValue, isCborMap } from './cbor-value.ts'
import { CBOR_DEPTH_MAX, sortKeys } from './encode-canonical.ts'

/** The reserved entry that records the original key order of the maps inside entry values. */
export const ORDER_KEY = '$order'

export type Entries = Readonly<Record<string, CborValue>>
type Members = Readonly<Record<string, CborValue>>

/**
 * The key order of one value. The first element lists each key's index in canonical order. It is empty for a list or
 * an already sorted map. Then follow an index and an `Order` for each member that needs one.
 */
type Order = readonly (readonly number[] | number | Order)[]

/**
 * Adds the original key order of nested maps, which the canonical form would lose. Order is part of a value and its
 * digest because it can be significant, as in a first-match routing table. The order of the entries themselves is
 * ignored. See docs/adr/0017.
 */
export function withWrittenOrder(entries: Entries): Entries {
  const orders: Record<string, CborValue> = Object.create(null)
  for (const [key, value] of Object.entries(entries)) {
    const order = orderOf(value, 0)
    if (order !== undefined) orders[key] = order as CborValue
  }
  if (Object.keys(orders).length === 0) return entries
  return Object.assign(Object.create(null), entries, { [ORDER_KEY]: orders }) as Entries
}

/** Restores the original key order that `withWrittenOrder` recorded. */
export function inWrittenOrder(entries: Entries): Entries {
  const orders = Object.hasOwn(entries, ORDER_KEY) ? entries[ORDER_KEY] : undefined
  if (!isCborMap(orders)) return entries
  const written: Record<string, CborValue> = {}
  for (const [key, value] of Object.entries(entries))
    if (key !== ORDER_KEY) put(written, key, Object.hasOwn(orders, key) ? ordered(value, orders[key]) : value)
  return written
}

function orderOf(value: CborValue, depth: number): Order | undefined {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return undefined
  if (depth >= CBOR_DEPTH_MAX) return undefined
  const isList = Array.isArray(value)
  const keys = isList ? [] : Object.keys(value)
  const sorted = [...keys]
  sortKeys(sorted)
  const indexes = isNatural(keys, sorted) ? [] : indexesOf(keys, sorted)
  const order: (readonly number[] | number | Order)[] = [indexes]
  const members = isList
    ? (value as readonly CborValue[])
    : sorted.map(key => (value as Members)[key] ?? null)
  for (const [index, member] of members.entries()) {
    const inner = orderOf(member, depth + 1)
    if (inner !== undefined) order.push(index, inner)
  }
  return indexes.length === 0 && order.length === 1 ? undefined : order
}

/** Returns whether decoding the canonical form already yields this key order. */
function isNatural(keys: readonly string[], sorted: readonly string[]): boolean {
  if (keys.every((key, index) => key === sorted[index])) return true
  // JavaScript objects always list integer keys first, regardless of insertion order.
  const [own, others] = [keys, sorted].map(all => all.filter(key => !isIndex(key))) as [string[], string[]]
  return own.every((key, index) => key === others[index])
}

function isIndex(key: string): boolean {
  return /^(0|[1-9]\d{0,9})$/.test(key) && Number(key) < 2 ** 32 - 1
}

function indexesOf(keys: readonly string[], sorted: readonly string[]): readonly number[] {
  const indexes = new Map(sorted.map((key, index) => [key, index]))
  return keys.map(key => indexes.get(key) ?? 0)
}

/** Applies an order to a value. Ignores an order that does not match the value. */
function ordered(value: CborValue, order: CborValue | undefined): CborValue {
  if (typeof value !== 'object' || value === null || !Array.isArray(order)) return value
  const [indexes, ...inner] = order as readonly CborValue[]
  const innerAt = new Map<number, CborValue>()
  for (let at = 0; at < inner.length; at += 2) innerAt.set(inner[at] as number, inner[at + 1] ?? null)
  const member = (one: CborValue, index: number): CborValue =>
    innerAt.has(index) ? ordered(one, innerAt.get(index)) : one
  if (Array.isArray(value)) return (value as readonly CborValue[]).map(member)
  const keys = Object.keys(value)
  sortKeys(keys)
  const map: Record<string, CborValue> = {}
  const all = isPermutation(indexes, keys.length) ? indexes : keys.keys()
  for (const index of all) {
    const key = keys[index] ?? ''
    put(map, key, member((value as Members)[key] ?? null, index))
  }
  return map
}

function isPermutation(indexes: unknown, length: number): indexes is readonly number[] {
  if (!Array.isArray(indexes) || indexes.length !== length) return false
  return (
    new Set(indexes).size === length &&
    indexes.every(index => Number.isInteger(index) && index >= 0 && index < length)
  )
}

/** Plain assignment to `__proto__` would set the prototype and lose the member. */
function put(map: Record<string, CborValue>, key: string, value: CborValue): void {
  if (key === '__proto__')
    Object.defineProperty(map, key, { value, enumerable: true, configurable: true, writable: true })
  else map[key] = value
}
