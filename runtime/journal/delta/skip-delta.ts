import { applyDelta, type Delta } from '../../../actors/domain/canonical/byte-delta.ts'
import { decodeCanonical } from '../../../actors/domain/canonical/decode-cbor.ts'
import { encodeCanonical } from '../../../actors/domain/canonical/encode-canonical.ts'
import { deltaOf } from './delta.ts'
import { pack } from './pack.ts'

/** Maximum number of blobs derived from one full blob. This limits the reach of damage to that blob. */
export const CHAIN_BLOBS_MAX = 1_024

/** A reconstructed blob and its position in its delta chain. The blob at place 0 is stored in full. */
export interface PositionedBlob {
  readonly place: number
  readonly bytes: Uint8Array
}

export interface SkipDelta<Base> {
  readonly base: Base
  readonly place: number
  /** The canonical CBOR of the place, followed by the steps of the delta. */
  readonly encoded: Uint8Array
  /** `encoded`, compressed for storage. */
  readonly packed: Uint8Array
}

/**
 * Encodes `bytes` as a delta against a member of `line`, which lists the bases of a similar blob and then that blob.
 * Uses skip-deltas: the base of place n is n without its lowest set bit, so a read takes at most ten steps across a
 * thousand versions. Returns undefined if storing the blob in full is better.
 *
 * With `copiedPlace`, the last member is the base, so that a copy has the same deltas as its source.
 */
export async function nextDelta<Base extends PositionedBlob>(
  line: readonly Base[],
  bytes: Uint8Array,
  copiedPlace = 0,
): Promise<SkipDelta<Base> | undefined> {
  const lastPlace = line.at(-1)?.place ?? 0
  const isCopied = copiedPlace > lastPlace
  const place = isCopied ? copiedPlace : lastPlace + 1
  const base = isCopied ? line.at(-1) : line.find(blob => blob.place === (place & (place - 1)))
  if (base === undefined || place >= CHAIN_BLOBS_MAX) return undefined
  const difference = deltaOf(base.bytes, bytes)
  if (difference === undefined) return undefined
  const encoded = encodeCanonical([place, ...difference])
  const packed = await pack(encoded)
  return packed.length < bytes.length / 2 ? { base, place, encoded, packed } : undefined
}

/** Returns the place of the blob that a `SkipDelta.encoded` produces. Throws if it is malformed. */
export function chainPositionOf(encoded: Uint8Array): number {
  const [place] = decodeCanonical(encoded) as Delta
  if (typeof place !== 'number') throw new RangeError('a delta must start with its place')
  return place
}

/** Applies a `SkipDelta.encoded`. Throws if it is malformed or does not fit the base. */
export function applyEncodedDelta(base: Uint8Array, encoded: Uint8Array): Uint8Array {
  return applyDelta(base, (decodeCanonical(encoded) as Delta).slice(1))
}
