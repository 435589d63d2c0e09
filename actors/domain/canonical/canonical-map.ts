// Operations on canonical CBOR maps that work on the bytes and decode no value. A canonical map is a head followed by
// its entries in key order, so equal runs of entries can be compared and copied as blocks.
import { concatBytes, type Delta } from './byte-delta.ts'
import { encodeCanonical } from './encode-canonical.ts'

/** An encoded map, with the offset of each entry and of its end. */
interface IndexedMap {
  readonly bytes: Buffer
  readonly offsets: Uint32Array
  readonly size: number
}

const indexes = new WeakMap<Uint8Array, IndexedMap>()
const utf8 = new TextDecoder('utf-8', { ignoreBOM: true })

export function sizeOfMap(map: Uint8Array): number {
  return argumentAt(map, 0)
}

/** Returns the encoded value of a key, or undefined if the map lacks the key. */
export function valueInMap(map: Uint8Array, key: string): Uint8Array | undefined {
  const wanted = encodeCanonical(key)
  // A scan is cheaper than an index, because it stops early for short keys, which sort first.
  for (let at = headLength(map, 0); at < map.length; at = endOfItems(map, at, 2)) {
    const order = compareKeys(map, at, wanted, 0)
    if (order === 0) return map.subarray(at + wanted.length, endOfItems(map, at, 2))
    if (order > 0) break
  }
  return undefined
}

/** Returns the map of those entries whose encoding contains `text`, which must not be empty. */
export function entriesContaining(map: Uint8Array, text: string): Uint8Array {
  const index = indexOf(map)
  const runs: Uint8Array[] = []
  for (let entry = 0; entry < index.size; entry++) {
    const found = index.bytes.indexOf(text, offsetOf(index, entry))
    if (found < 0) break
    while (offsetOf(index, entry + 1) <= found) entry++
    runs.push(runOf(index, entry, entry + 1))
  }
  return joined(runs.length, runs)
}

/** Returns the map with one key, whose value is already encoded. */
export function mapOfEntry(key: string, value: Uint8Array): Uint8Array {
  return joined(1, [encodeCanonical(key), value])
}

/** Returns the union of two maps. `over` wins where both have a key. */
export function overlayMaps(base: Uint8Array, over: Uint8Array): Uint8Array {
  return sizeOfMap(base) === 0 ? over : combine(base, over, true)
}

/** Returns `base` without the keys of `other`. */
export function subtractMaps(base: Uint8Array, other: Uint8Array): Uint8Array {
  return combine(base, other, false)
}

function combine(base: Uint8Array, other: Uint8Array, keepsOther: boolean): Uint8Array {
  if (sizeOfMap(other) === 0) return base
  const [a, b] = [indexOf(base), indexOf(other)]
  const runs: Uint8Array[] = []
  let [i, j, size] = [0, 0, 0]
  const keep = (map: IndexedMap, from: number, to: number): void => {
    if (to === from) return
    runs.push(runOf(map, from, to))
    size += to - from
  }
  while (j < b.size) {
    const next = lowerBound(a, i, other, offsetOf(b, j))
    keep(a, i, next)
    i = next
    const isShared = i < a.size && compareKeys(base, offsetOf(a, i), other, offsetOf(b, j)) === 0
    if (isShared) i++
    const end = isShared ? j + 1 : i < a.size ? lowerBound(b, j, base, offsetOf(a, i)) : b.size
    if (keepsOther) keep(b, j, end)
    j = end
  }
  keep(a, i, a.size)
  return joined(size, runs)
}

/**
 * Returns the delta between two maps. Its first step replaces the head. Each later step skips whole entries of
 * `before` and inserts whole entries of `after`, and no entry in those steps is unchanged.
 */
export function mapDelta(before: Uint8Array, after: Uint8Array): Delta {
  const [a, b] = [indexOf(before), indexOf(after)]
  const steps: (number | Uint8Array)[] = [0, offsetOf(a, 0), after.subarray(0, offsetOf(b, 0))]
  for (let [i, j] = [0, 0]; ;) {
    const same = equalEntries(a, i, b, j)
    const copiedBytes = offsetOf(a, i + same) - offsetOf(a, i)
    const [fromA, fromB] = [(i += same), (j += same)]
    if (i === a.size && j === b.size) return steps
    do {
      const order =
        i === a.size ? 1 : j === b.size ? -1 : compareKeys(before, offsetOf(a, i), after, offsetOf(b, j))
      if (order <= 0) i++
      if (order >= 0) j++
    } while ((i < a.size || j < b.size) && !areEqualRuns(a, i, b, j, 1))
    const inserted = after.subarray(offsetOf(b, fromB), offsetOf(b, j))
    steps.push(copiedBytes, offsetOf(a, i) - offsetOf(a, fromA), inserted)
  }
}

/** Returns the keys that a `mapDelta` of `before` adds, changes or removes. */
export function keysInDelta(before: Uint8Array, delta: Delta): ReadonlySet<string> {
  const keys = new Set<string>()
  const add = (run: Uint8Array): void => {
    for (let at = 0; at < run.length; at = endOfItems(run, at, 2))
      keys.add(utf8.decode(run.subarray(at + headLength(run, at), endOfItems(run, at, 1))))
  }
  for (let [step, from] = [0, 0]; step < delta.length; step += 3) {
    const [copied, skipped, inserted] = delta.slice(step, step + 3) as [number, number, Uint8Array]
    from += copied + skipped
    if (step === 0) continue
    add(before.subarray(from - skipped, from))
    add(inserted)
  }
  return keys
}

/** Counts the equal entries from `i` and `j` on. A galloping search needs only a few native comparisons. */
function equalEntries(a: IndexedMap, i: number, b: IndexedMap, j: number): number {
  let count = 0
  let stride = 1
  for (; areEqualRuns(a, i + count, b, j + count, stride); stride *= 2) count += stride
  for (stride >>= 1; stride > 0; stride >>= 1)
    if (areEqualRuns(a, i + count, b, j + count, stride)) count += stride
  return count
}

function areEqualRuns(a: IndexedMap, i: number, b: IndexedMap, j: number, count: number): boolean {
  if (i + count > a.size || j + count > b.size) return false
  const [fromA, toA, fromB, toB] = [
    offsetOf(a, i),
    offsetOf(a, i + count),
    offsetOf(b, j),
    offsetOf(b, j + count),
  ]
  return toA - fromA === toB - fromB && a.bytes.compare(b.bytes, fromB, toB, fromA, toA) === 0
}

/** Returns the first entry from `from` on whose key is not below the key at `keyAt` in `other`. */
function lowerBound(map: IndexedMap, from: number, other: Uint8Array, keyAt: number): number {
  let [low, high] = [from, map.size]
  while (low < high) {
    const middle = (low + high) >>> 1
    if (compareKeys(map.bytes, offsetOf(map, middle), other, keyAt) < 0) low = middle + 1
    else high = middle
  }
  return low
}

/** Canonical order is the bytewise order of the encoded keys. No encoding is a prefix of another. */
function compareKeys(a: Uint8Array, atA: number, b: Uint8Array, atB: number): number {
  const length = headLength(a, atA) + argumentAt(a, atA)
  for (let at = 0; at < length; at++) {
    const difference = (a[atA + at] ?? 0) - (b[atB + at] ?? 0)
    if (difference !== 0) return difference
  }
  return 0
}

function indexOf(map: Uint8Array): IndexedMap {
  const known = indexes.get(map)
  if (known !== undefined) return known
  const size = sizeOfMap(map)
  if ((map[0] ?? 0) >> 5 !== 5 || size > map.length) throw new RangeError('expected a canonical CBOR map')
  const offsets = new Uint32Array(size + 1)
  let at = (offsets[0] = headLength(map, 0))
  for (let entry = 1; entry <= size; entry++) at = offsets[entry] = endOfItems(map, at, 2)
  const index = { bytes: Buffer.from(map.buffer, map.byteOffset, map.length), offsets, size }
  indexes.set(map, index)
  return index
}

function offsetOf({ offsets }: IndexedMap, entry: number): number {
  return offsets[entry] ?? 0
}

function runOf(map: IndexedMap, from: number, to: number): Uint8Array {
  return map.bytes.subarray(offsetOf(map, from), offsetOf(map, to))
}

function endOfItems(bytes: Uint8Array, from: number, count: number): number {
  let at = from
  for (let left = count; left > 0; left--) {
    const major = (bytes[at] ?? 0) >> 5
    const argument = major >= 2 && major <= 5 ? argumentAt(bytes, at) : 0
    at += headLength(bytes, at)
    if (major <= 3) at += argument
    else left += major === 5 ? 2 * argument : argument
    if (at > bytes.length) throw new RangeError('a CBOR item is truncated')
  }
  return at
}

function headLength(bytes: Uint8Array, at: number): number {
  const info = (bytes[at] ?? 0) & 0x1f
  return info < 24 ? 1 : 1 + (1 << (info - 24))
}

function argumentAt(bytes: Uint8Array, at: number): number {
  const info = (bytes[at] ?? 0) & 0x1f
  if (info < 24) return info
  let argument = 0
  for (let next = 1; next < headLength(bytes, at); next++) argument = argument * 256 + (bytes[at + next] ?? 0)
  return argument
}

function joined(size: number, runs: readonly Uint8Array[]): Uint8Array {
  // A map's head is that of the unsigned integer `size`, with major type 5.
  const head = encodeCanonical(size)
  head[0] = 0xa0 | (head[0] ?? 0)
  return concatBytes([head, ...runs])
}
