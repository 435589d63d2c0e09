import { type Digest, digestOfBytes } from '../../actors/vocabulary/canonical/digest.ts'
import { CARRIED_BYTES_MAX, type GenerationFiles } from './sealed-files.ts'

/** Maximum size of a bundle that is inlined in the state. */
export const CARRIED_BUNDLE_BYTES_MAX = 8 * 1024

/**
 * Stores a node's bundles. A separate file costs two fsyncs, so a small bundle is first inlined ("carried") in the
 * state, which must be written anyway. It gets its file when no process is waiting.
 */
export class Generations implements GenerationFiles {
  readonly #files: GenerationFiles
  readonly #carried: Map<Digest, Uint8Array>
  readonly #hasRoom: () => boolean
  /** The files that may exist, cached after the first listing. Only this agent writes to the directory. */
  #filed: Set<Digest> | undefined

  /**
   * `carried` holds the bundles inlined in the loaded state. `hasRoom` returns whether the state files can hold more.
   */
  constructor(files: GenerationFiles, carried: readonly Uint8Array[], hasRoom: () => boolean) {
    this.#hasRoom = hasRoom
    this.#files = files
    this.#carried = new Map(carried.map(bytes => [digestOfBytes(bytes), bytes]))
  }

  /** The bundles to inline in the next state write. */
  get carried(): readonly Uint8Array[] {
    return [...this.#carried.values()]
  }

  /** Inlines a verified bundle, which becomes durable with the next state write. Returns false if there is no room. */
  carry(digest: Digest, bytes: Uint8Array): boolean {
    const totalBytes = this.carried.reduce((sum, one) => sum + one.length, bytes.length)
    if (bytes.length > CARRIED_BUNDLE_BYTES_MAX || totalBytes > CARRIED_BYTES_MAX || !this.#hasRoom())
      return false
    this.#carried.set(digest, bytes)
    return true
  }

  isCarried(digest: Digest): boolean {
    return this.#carried.has(digest)
  }

  /** Writes each inlined bundle to its own file. */
  async fileCarried(): Promise<void> {
    for (const [digest, bytes] of this.#carried) await this.put(digest, bytes)
  }

  async put(digest: Digest, bytes: Uint8Array): Promise<void> {
    // Record it first, because a failed write may still leave a file.
    this.#filed?.add(digest)
    await this.#files.put(digest, bytes)
    this.#carried.delete(digest)
  }

  async get(digest: Digest): Promise<Uint8Array | undefined> {
    return this.#carried.get(digest) ?? (this.#mayHaveFile(digest) ? this.#files.get(digest) : undefined)
  }

  async remove(digest: Digest): Promise<void> {
    this.#carried.delete(digest)
    if (!this.#mayHaveFile(digest)) return
    await this.#files.remove(digest)
    this.#filed?.delete(digest)
  }

  async list(): Promise<readonly Digest[]> {
    this.#filed ??= new Set(await this.#files.list())
    return [...new Set([...this.#filed, ...this.#carried.keys()])]
  }

  #mayHaveFile(digest: Digest): boolean {
    return this.#filed?.has(digest) ?? true
  }
}
