/*
 * Packs lists of counts into bytes, because central decodes hundreds of such lists for each node in a bake.
 * Each list has the number of its leading zeros, the number of the other counts, and those counts. Each number has
 * seven bits per byte, lowest first. The high bit means that another byte follows.
 */
import { REQUESTS_PER_SLOT_MAX } from './request-counts.ts'
import * as wire from './wire.ts'

type Lists = readonly (readonly number[])[]

const NUMBER_BYTES_MAX = 5
const SCALE_END = 128 ** NUMBER_BYTES_MAX

export function packCounts(lists: Lists): Uint8Array {
  const bytes: number[] = []
  const write = (count: number): void => {
    let rest = Math.min(count, REQUESTS_PER_SLOT_MAX)
    for (; rest > 127; rest >>>= 7) bytes.push((rest & 127) | 128)
    bytes.push(rest)
  }
  for (const list of lists) {
    const zeros = Math.max(
      0,
      list.findIndex(count => count > 0),
    )
    write(zeros)
    write(list.length - zeros)
    for (const count of list.slice(zeros)) write(count)
  }
  return Uint8Array.from(bytes)
}

export function packedCounts(listsMax: number, lengthMax: number): wire.Shape<Lists> {
  return value =>
    (value instanceof Uint8Array ? unpackCounts(value, listsMax, lengthMax) : undefined) ??
    wire.mismatch(`at most ${listsMax} packed lists of ${lengthMax} counts`)
}

/** Returns undefined for malformed bytes, and beyond either limit. */
export function unpackCounts(bytes: Uint8Array, listsMax: number, lengthMax: number): Lists | undefined {
  let offset = 0
  const read = (): number => {
    let count = 0
    for (let scale = 1; scale < SCALE_END && offset < bytes.length; scale *= 128) {
      const byte = bytes[offset++] ?? 0
      count += (byte & 127) * scale
      if (byte < 128) return count
    }
    return Infinity
  }
  const lists: number[][] = []
  while (offset < bytes.length) {
    const zeros = read()
    const length = zeros + read()
    if (length > lengthMax || lists.length === listsMax) return undefined
    // A list that grows by `push` would be copied twice, and keep spare room.
    const list = Array<number>(length).fill(0)
    for (let at = zeros; at < length; at++) {
      const count = read()
      if (count > REQUESTS_PER_SLOT_MAX) return undefined
      list[at] = count
    }
    lists.push(list)
  }
  return lists
}
