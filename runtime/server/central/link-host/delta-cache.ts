import type { Digest } from '../../../../actors/domain/canonical/digest.ts'
import { type BundleDelta, encodeSteps } from '../../../network/links/bundle-delta.ts'
import type { NodeGroupState } from './desired-state.ts'
import { setNewest } from '../../../lib/collections/bounded-map.ts'

/** Maximum cached deltas, which is at most 16 MiB. The oldest is evicted first. */
const DELTAS_CACHED_MAX = 1_024

/** Chooses the deltas for a desired state, and computes each (base, target) pair once for all nodes and groups. */
export class DeltaCache {
  readonly #cachedBlob: (digest: Digest) => Uint8Array | undefined
  /** Undefined marks a delta that is too large. */
  readonly #deltas = new Map<string, BundleDelta | undefined>()

  constructor(cachedBlob: (digest: Digest) => Uint8Array | undefined) {
    this.#cachedBlob = cachedBlob
  }

  /**
   * Returns a delta for each bundle that `next` names and `sent` does not. `sent` is the group's previous desired state
   * on the same link. Every base comes from one of the two, so a node learns only about bundles that it could fetch.
   */
  between(sent: NodeGroupState | undefined, next: NodeGroupState): readonly BundleDelta[] {
    const known = [sent?.candidate?.digest, sent?.committed?.digest]
    const deltas: BundleDelta[] = []
    let base = known[0] ?? known[1]
    for (const target of [next.committed?.digest, next.candidate?.digest]) {
      if (target === undefined || target === base) continue
      const delta = base === undefined || known.includes(target) ? undefined : this.#deltaOf(base, target)
      if (delta !== undefined) deltas.push(delta)
      // A candidate's base is the committed bundle, because an agent discards a withdrawn candidate.
      base = target
    }
    return deltas
  }

  #deltaOf(base: Digest, target: Digest): BundleDelta | undefined {
    const key = base + target
    if (this.#deltas.has(key)) return this.#deltas.get(key)
    const [before, after] = [this.#cachedBlob(base), this.#cachedBlob(target)]
    if (before === undefined || after === undefined) return undefined
    const steps = encodeSteps(before, after)
    const delta = steps && { base, target, steps }
    setNewest(this.#deltas, key, delta, DELTAS_CACHED_MAX)
    return delta
  }
}
