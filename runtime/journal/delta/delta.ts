import type { Delta } from '../../../actors/domain/canonical/byte-delta.ts'

/** Inputs that need more steps count as dissimilar. */
const STEPS_MAX = 1_024
/** A run of this many equal bytes counts as a match. */
const PROBE_BYTES = 24
/** How far past a change to search for the next match. */
const REACH_BYTES = 64 * 1024
const COMPARED_BYTES = 4_096

/**
 * Computes the delta between two similar inputs, such as the canonical CBOR of a map before and after a few keys
 * change. Returns undefined if they are dissimilar. The delta need not be minimal, and the running time is bounded by
 * the input sizes.
 */
export function deltaOf(before: Uint8Array, after: Uint8Array): Delta | undefined {
  const [old, updated] = [bufferOver(before), bufferOver(after)]
  const tail = commonSuffixLength(old, updated)
  const [oldEnd, updatedEnd] = [old.length - tail, updated.length - tail]
  const steps: (number | Uint8Array)[] = []
  let [from, to, freshBytes] = [0, 0, 0]
  for (;;) {
    const same = commonPrefixLength(old.subarray(from, oldEnd), updated.subarray(to, updatedEnd))
    from += same
    to += same
    if (from === oldEnd && to === updatedEnd) return steps
    const next = nextMatch(old.subarray(from, oldEnd), updated.subarray(to, updatedEnd))
    steps.push(same, next.from, after.subarray(to, to + next.to))
    from += next.from
    to += next.to
    freshBytes += next.to
    if (steps.length > 3 * STEPS_MAX || freshBytes > after.length / 2) return undefined
  }
}

/** Returns the length of the common prefix. Compares blocks natively, and only the differing block byte by byte. */
function commonPrefixLength(a: Buffer, b: Buffer): number {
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

function commonSuffixLength(a: Buffer, b: Buffer): number {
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
 * Returns the offsets at which two inputs that differ in their first byte match again, or their lengths. Searches the
 * old input for a probe from the new one, at increasing distances.
 */
function nextMatch(old: Buffer, updated: Buffer): { readonly from: number; readonly to: number } {
  for (let to = 0; to <= REACH_BYTES && to + PROBE_BYTES <= updated.length; to += 8 + (to >> 3)) {
    const from = old.subarray(0, 1_024 + 4 * to).indexOf(updated.subarray(to, to + PROBE_BYTES))
    if (from < 0) continue
    let back = 0
    while (back < from && back < to && old[from - back - 1] === updated[to - back - 1]) back++
    return { from: from - back, to: to - back }
  }
  return { from: old.length, to: updated.length }
}

function bufferOver(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}
