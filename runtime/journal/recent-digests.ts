import type { Digest } from '../../actors/domain/canonical/digest.ts'

/** A map that retains at least the last `size` entries that were set, and at most twice as many. */
export class RecentDigests<Value> {
  readonly #size: number
  #newer = new Map<Digest, Value>()
  #older = new Map<Digest, Value>()

  constructor(size: number) {
    this.#size = size
  }

  get(digest: Digest): Value | undefined {
    return this.#newer.get(digest) ?? this.#older.get(digest)
  }

  set(digest: Digest, value: Value): void {
    if (this.#newer.set(digest, value).size < this.#size) return
    this.#older = this.#newer
    this.#newer = new Map()
  }
}
