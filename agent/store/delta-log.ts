import type { Digest } from '../../actors/domain/canonical/digest.ts'
import type { BundleDelta } from '../../runtime/network/links/bundle-delta.ts'

const DIGEST_BYTES = 32

/** The deltas in the agent state. Each is stored as the digests of its target and its base, followed by its steps. */
export class DeltaLog {
  readonly #byTarget = new Map<Digest, BundleDelta & { readonly encoded: Uint8Array }>()

  constructor(stored: readonly Uint8Array[]) {
    for (const bytes of stored) {
      const digestAt = (at: number) => Buffer.from(bytes).toString('hex', at, at + DIGEST_BYTES) as Digest
      this.add({ target: digestAt(0), base: digestAt(DIGEST_BYTES), steps: bytes.subarray(2 * DIGEST_BYTES) })
    }
  }

  get encoded(): readonly Uint8Array[] {
    return [...this.#byTarget.values()].map(({ encoded }) => encoded)
  }

  get targets(): readonly Digest[] {
    return [...this.#byTarget.keys()]
  }

  has(target: Digest): boolean {
    return this.#byTarget.has(target)
  }

  isBase(digest: Digest): boolean {
    return [...this.#byTarget.values()].some(({ base }) => base === digest)
  }

  /** The target must not be the base of another delta, because chains must not form a cycle. */
  add(delta: BundleDelta): void {
    const encoded = Buffer.concat([Buffer.from(delta.target + delta.base, 'hex'), delta.steps])
    this.#byTarget.set(delta.target, { ...delta, encoded })
  }

  delete(target: Digest): void {
    this.#byTarget.delete(target)
  }

  /** Returns the deltas that lead to a bundle, newest first. */
  chainTo(target: Digest): readonly BundleDelta[] {
    const chain: BundleDelta[] = []
    for (let one = this.#byTarget.get(target); one !== undefined; one = this.#byTarget.get(one.base))
      chain.push(one)
    return chain
  }
}
