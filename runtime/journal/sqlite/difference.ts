/**
 * What makes one sequence of bytes of another one: steps of three values each, one after another. So many bytes stay,
 * so many are left out, and these come in their place. All that follows the last step stays.
 */
export type Difference = readonly (number | Uint8Array)[]

/** Beyond so many steps two contents are not nearly the same. */
const STEPS_MAX = 1_024
/** So many equal bytes in a row are taken for the same place in both. */
const PROBE_BYTES = 24
/** How far behind a change the two are looked at for where they are the same again. */
const REACH_BYTES = 64 * 1024
const COMPARED_BYTES = 4_096

/**
 * The difference between two contents that are nearly the same, such as the canonical CBOR of a map before and after a
 * few of its keys changed; undefined when they are not. It need not be the smallest there is, and takes a time that is
 * bounded by the sizes.
 */
export function differenceOf(before: Uint8Array, after: Uint8Array): Difference | undefined {
  const [old, young] = [bufferOver(before), bufferOver(after)]
  const tail = sameAtEnd(old, young)
  const [oldEnd, youngEnd] = [old.length - tail, young.length - tail]
  const steps: (number | Uint8Array)[] = []
  let [from, to, freshBytes] = [0, 0, 0]
  for (;;) {
    const same = sameAtStart(old.subarray(from, oldEnd), young.subarray(to, youngEnd))
    from += same
    to += same
    if (from === oldEnd && to === youngEnd) return steps
    const next = whereSameAgain(old.subarray(from, oldEnd), young.subarray(to, youngEnd))
    steps.push(same, next.from, after.subarray(to, to + next.to))
    from += next.from
    to += next.to
    freshBytes += next.to
    if (steps.length > 3 * STEPS_MAX || freshBytes > after.length / 2) return undefined
  }
}

/** Undoes `differenceOf`. Throws a `RangeError` when the steps do not fit the bytes. */
export function applyDifference(before: Uint8Array, difference: Difference): Uint8Array {
  const pieces: Uint8Array[] = []
  let from = 0
  for (let step = 0; step < difference.length; step += 3) {
    const [same, left, fresh] = difference.slice(step, step + 3)
    if (typeof same !== 'number' || typeof left !== 'number' || !(fresh instanceof Uint8Array))
      throw new RangeError('each step of a delta must have two lengths and bytes')
    if (same < 0 || left < 0 || from + same + left > before.length)
      throw new RangeError('a delta extends beyond its base')
    pieces.push(before.subarray(from, from + same), fresh)
    from += same + left
  }
  pieces.push(before.subarray(from))
  const whole = new Uint8Array(pieces.reduce((sum, { length }) => sum + length, 0))
  let at = 0
  for (const piece of pieces) {
    whole.set(piece, at)
    at += piece.length
  }
  return whole
}

/**
 * How many bytes two buffers begin with alike. Pieces are compared natively, and only the one that differs by
 * hand.
 */
function sameAtStart(a: Buffer, b: Buffer): number {
  const length = Math.min(a.length, b.length)
  let at = 0
  while (
    at + COMPARED_BYTES <= length &&
    a.compare(b, at, at + COMPARED_BYTES, at, at + COMPARED_BYTES) === 0
  )
    at += COMPARED_BYTES
  while (at < length && a[at] === b[at]) at++
  return at
}

function sameAtEnd(a: Buffer, b: Buffer): number {
  const length = Math.min(a.length, b.length)
  let same = 0
  while (same + COMPARED_BYTES <= length) {
    const [inA, inB] = [a.length - same, b.length - same]
    if (a.compare(b, inB - COMPARED_BYTES, inB, inA - COMPARED_BYTES, inA) !== 0) break
    same += COMPARED_BYTES
  }
  while (same < length && a[a.length - same - 1] === b[b.length - same - 1]) same++
  return same
}

/**
 * Where two contents that differ in their first byte are the same again: offsets into both, or their ends. A piece of
 * the young one is looked for in the old one, first close by, then ever further on.
 */
function whereSameAgain(old: Buffer, young: Buffer): { readonly from: number; readonly to: number } {
  for (let to = 0; to <= REACH_BYTES && to + PROBE_BYTES <= young.length; to += 8 + (to >> 3)) {
    const from = old.subarray(0, 1_024 + 4 * to).indexOf(young.subarray(to, to + PROBE_BYTES))
    if (from < 0) continue
    let back = 0
    while (back < from && back < to && old[from - back - 1] === young[to - back - 1]) back++
    return { from: from - back, to: to - back }
  }
  return { from: old.length, to: young.length }
}

function bufferOver(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}
