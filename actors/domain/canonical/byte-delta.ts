/**
 * A binary delta as a flat list of triples: the number of bytes to copy, the number to skip, and the bytes to insert.
 * Everything after the last step is copied.
 */
export type Delta = readonly (number | Uint8Array)[]

/** Applies a delta. Throws a `RangeError` if the steps do not fit the base. */
export function applyDelta(before: Uint8Array, delta: Delta): Uint8Array {
  const pieces: Uint8Array[] = []
  let from = 0
  for (let step = 0; step < delta.length; step += 3) {
    const [same, left, fresh] = delta.slice(step, step + 3)
    if (typeof same !== 'number' || typeof left !== 'number' || !(fresh instanceof Uint8Array))
      throw new RangeError('each step of a delta must have two lengths and bytes')
    if (same < 0 || left < 0 || from + same + left > before.length)
      throw new RangeError('a delta extends beyond its base')
    pieces.push(before.subarray(from, from + same), fresh)
    from += same + left
  }
  pieces.push(before.subarray(from))
  return concatBytes(pieces)
}

/** Unlike `Buffer.concat`, returns a plain array that shares no memory with others. */
export function concatBytes(pieces: readonly Uint8Array[]): Uint8Array {
  const whole = new Uint8Array(pieces.reduce((sum, { length }) => sum + length, 0))
  let at = 0
  for (const piece of pieces) {
    whole.set(piece, at)
    at += piece.length
  }
  return whole
}
