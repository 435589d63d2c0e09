// Bundle deltas on a link: first how central encodes one, then how an agent rebuilds a bundle from them.
import { applyDelta, type Delta } from '../../../actors/domain/canonical/byte-delta.ts'
import { mapDelta } from '../../../actors/domain/canonical/canonical-map.ts'
import { decodeCbor } from '../../../actors/domain/canonical/decode-cbor.ts'
import type { Digest } from '../../../actors/domain/canonical/digest.ts'
import { encodeCanonical } from '../../../actors/domain/canonical/encode-canonical.ts'
import { LINK_DELTA_BYTES_MAX } from '../../../actors/domain/message-bounds.ts'
import { setNewest } from '../../lib/collections/bounded-map.ts'
import * as wire from '../../../actors/domain/wire.ts'

/** Turns the bundle `base` into the bundle `target`. */
export const bundleDeltaShape = wire.struct({
  base: wire.digest,
  target: wire.digest,
  /** An encoded `Delta` of at most `LINK_DELTA_BYTES_MAX`. */
  steps: wire.bytes(LINK_DELTA_BYTES_MAX),
})
export type BundleDelta = wire.Of<typeof bundleDeltaShape>

/** Returns the steps between two bundles, or undefined if they exceed the limit or half of the target's size. */
export function encodeSteps(base: Uint8Array, target: Uint8Array): Uint8Array | undefined {
  const bytesMax = Math.min(LINK_DELTA_BYTES_MAX, target.length / 2)
  const delta = mapDelta(base, target)
  // This lower bound avoids encoding a delta that is as large as its bundle.
  if (delta.reduce<number>((sum, one) => sum + (typeof one === 'number' ? 1 : one.length), 0) > bytesMax)
    return undefined
  const steps = encodeCanonical(delta)
  return steps.length > bytesMax ? undefined : steps
}

/** Maximum deltas that an agent retains. The oldest is evicted first. */
export const DELTAS_RETAINED_MAX = 64
/** Maximum deltas that are applied to build one bundle. */
export const DELTA_CHAIN_MAX = 8

export type ReadBase = (digest: Digest) => Promise<Uint8Array | undefined>

const origins = new WeakMap<Uint8Array, BundleDelta>()

/** Returns the delta from which `rebuild` built this bundle, if it used only one. */
export function originOf(bundle: Uint8Array): BundleDelta | undefined {
  return origins.get(bundle)
}

/** The deltas that an agent received last. They form chains, so an agent that skips a revision needs no fetch. */
export class ReceivedDeltas {
  readonly #byTarget = new Map<Digest, BundleDelta>()

  add(deltas: readonly BundleDelta[]): void {
    for (const delta of deltas) {
      // Copy, to avoid retaining the buffer of the whole message.
      const copy = { ...delta, steps: new Uint8Array(delta.steps) }
      setNewest(this.#byTarget, delta.target, copy, DELTAS_RETAINED_MAX)
    }
  }

  /**
   * Builds a bundle from the nearest base that `readBase` has, or returns undefined without one. The caller must verify
   * the result's digest. Rejects if a delta is malformed.
   */
  async rebuild(target: Digest, readBase: ReadBase): Promise<Uint8Array | undefined> {
    const chain: BundleDelta[] = []
    let delta = this.#byTarget.get(target)
    while (delta !== undefined && chain.length < DELTA_CHAIN_MAX) {
      chain.unshift(delta)
      const base = await readBase(delta.base)
      if (base !== undefined) {
        const bytes = chain.reduce(applySteps, base)
        if (chain.length === 1) origins.set(bytes, delta)
        return bytes
      }
      delta = this.#byTarget.get(delta.base)
    }
    return undefined
  }
}

export function applySteps(base: Uint8Array, { steps }: BundleDelta): Uint8Array {
  const delta = decodeCbor(steps)
  if (!Array.isArray(delta)) throw new RangeError('a delta must be a list of steps')
  return applyDelta(base, delta as Delta)
}
