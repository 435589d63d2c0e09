// The checksum with which a client verifies a delta without hashing the whole bundle.

import { hash } from 'node:crypto'
import type { Delta } from '../../actors/domain/canonical/byte-delta.ts'

/** One step of a delta. `skipped` is a view of the base that starts at `offset`. */
export interface Splice {
  readonly offset: number
  readonly skipped: Uint8Array
  readonly inserted: Uint8Array
}

/** Throws a `RangeError` if the steps do not fit the base. */
export function splicesOf(base: Uint8Array, steps: Delta): readonly Splice[] {
  const splices: Splice[] = []
  for (let step = 0, end = 0; step < steps.length; step += 3) {
    const [copy, skip, inserted] = steps.slice(step, step + 3)
    if (!isLength(copy) || !isLength(skip) || !(inserted instanceof Uint8Array))
      throw new RangeError('each step of a delta must have two lengths and bytes')
    end += copy + skip
    if (end > base.length) throw new RangeError('a delta extends beyond its base')
    splices.push({ offset: end - skip, skipped: base.subarray(end - skip, end), inserted })
  }
  return splices
}

/** Covers the digest of the result, each position, and every byte that a client decodes. */
export function checksumOf(splices: readonly Splice[], digest: string): string {
  const parts: Uint8Array[] = [Buffer.from(digest)]
  for (const { offset, skipped, inserted } of splices)
    parts.push(Buffer.from(`${offset},${skipped.length},${inserted.length};`), skipped, inserted)
  return hash('sha256', Buffer.concat(parts), 'hex')
}

/** Whether the splices turn `base` into exactly `target`. It copies nothing. */
export function producesBundle(base: Uint8Array, splices: readonly Splice[], target: Uint8Array): boolean {
  let [from, to] = [0, 0]
  const isNext = (piece: Uint8Array): boolean =>
    Buffer.compare(piece, target.subarray(to, (to += piece.length))) === 0
  for (const { offset, skipped, inserted } of splices) {
    if (!isNext(base.subarray(from, offset)) || !isNext(inserted)) return false
    from = offset + skipped.length
  }
  return isNext(base.subarray(from)) && to === target.length
}

function isLength(value: unknown): value is number {
  return typeof value === 'number' && Number.isInteger(value) && value >= 0
}
