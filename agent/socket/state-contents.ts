import type { Delta } from '../../actors/domain/canonical/byte-delta.ts'
import { mapDelta } from '../../actors/domain/canonical/canonical-map.ts'
import { decodeCbor } from '../../actors/domain/canonical/decode-cbor.ts'
import { encodeCanonical } from '../../actors/domain/canonical/encode-canonical.ts'
import { originOf } from '../../runtime/network/links/bundle-delta.ts'
import { checksumOf, producesBundle, splicesOf } from './delta-checksum.ts'
import { appendToCborMap, type ServedGeneration, valuesAsWritten } from './served-states.ts'
import { DELTA_MAX_BYTES, INLINE_VALUES_MAX_BYTES } from './socket-limits.ts'

/** Each splice in place can move the rest of the bundle. With more of them, a client copies and hashes it once. */
const FEW_SPLICES = 16

/** A field of a STATE, with its encoded value. */
type Field = readonly [name: 'values' | 'bundle' | 'delta', value: Uint8Array]

/** By new bundle and by base, so that all connections share one computation. */
const fieldsByBundle = new WeakMap<Uint8Array, WeakMap<Uint8Array, Field | undefined>>()

/**
 * Adds the configuration to the STATEs of one connection. A client that accepts deltas gets the difference from the
 * group's previous STATE. The agent does not need to know what the client holds, because a client without that base
 * fetches the bundle.
 */
export class StateContents {
  /** The generation of the last STATE, for each group that uses deltas. */
  readonly #bases = new Map<string, ServedGeneration | undefined>()

  /** Enables deltas for a group. `held` is the generation that the client kept from an earlier connection. */
  useDeltas(group: string, held: ServedGeneration | undefined): void {
    this.#bases.set(group, held)
  }

  /** Appends a generation's contents to an encoded STATE, unless they exceed `maxBytes` or their own limit. */
  append(
    state: Uint8Array,
    group: string,
    generation: ServedGeneration | undefined,
    maxBytes = Infinity,
  ): Uint8Array {
    const field = generation && this.#fieldFor(group, generation)
    if (this.#bases.has(group)) this.#bases.set(group, generation)
    return field === undefined || field[1].length > maxBytes ? state : appendToCborMap(state, ...field)
  }

  #fieldFor(group: string, { state, bundle }: ServedGeneration): Field | undefined {
    if (!this.#bases.has(group))
      return bundle.length > INLINE_VALUES_MAX_BYTES ? undefined : ['values', valuesAsWritten(bundle)]
    const base = this.#bases.get(group)
    if (base === undefined) return bundleField(bundle)
    if (base.state.digest === state.digest) return undefined
    const fields = fieldsByBundle.get(bundle) ?? new WeakMap<Uint8Array, Field | undefined>()
    fieldsByBundle.set(bundle, fields)
    if (!fields.has(base.bundle))
      fields.set(base.bundle, deltaField(base, bundle, state.digest) ?? bundleField(bundle))
    return fields.get(base.bundle)
  }
}

function bundleField(bundle: Uint8Array): Field | undefined {
  return bundle.length > INLINE_VALUES_MAX_BYTES ? undefined : ['bundle', encodeCanonical(bundle)]
}

/** Returns undefined if the delta exceeds its limit or the size of the bundle. */
function deltaField(base: ServedGeneration, bundle: Uint8Array, digest: string): Field | undefined {
  const maxBytes = Math.min(DELTA_MAX_BYTES, bundle.length)
  const origin = originOf(bundle)
  // The bundle's digest has already verified central's delta.
  const isForwarded = origin?.base === base.state.digest
  const steps = isForwarded ? (decodeCbor(origin.steps) as Delta) : mapDelta(base.bundle, bundle)
  // This lower bound avoids encoding megabytes that cannot be sent.
  const leastBytes = steps.reduce<number>((sum, one) => sum + (typeof one === 'number' ? 1 : one.length), 0)
  if (leastBytes > maxBytes) return undefined
  const splices = splicesOf(base.bundle, steps)
  const isVerified =
    splices.length <= FEW_SPLICES && (isForwarded || producesBundle(base.bundle, splices, bundle))
  const checksum = isVerified && { checksum: checksumOf(splices, digest) }
  const delta = encodeCanonical({ base: base.state.digest, steps, ...checksum })
  return delta.length > maxBytes ? undefined : ['delta', delta]
}
