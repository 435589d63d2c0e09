import { type Digest, digestOfBytes } from '../../actors/vocabulary/canonical/digest.ts'
import { CARRIED_BYTES_MAX, type GenerationFiles } from './sealed-files.ts'

/** Largest bundle that the state carries. */
export const CARRIED_BUNDLE_BYTES_MAX = 8 * 1024

/**
 * The bundles of a node. A file of its own costs a bundle two syncs, so a small one is first carried by the state,
 * which has to be written anyway, and gets its file when no process waits for it.
 */
export class Generations implements GenerationFiles {
  readonly #files: GenerationFiles
  readonly #carried: Map<Digest, Uint8Array>
  readonly #hasRoom: () => boolean
  /** The files that may exist, once the directory was read: one agent alone writes there. */
  #filed: Set<Digest> | undefined

  /** `carried`: the bundles in the state that was read. `hasRoom`: whether its files can take more. */
  constructor(files: GenerationFiles, carried: readonly Uint8Array[], hasRoom: () => boolean) {
    this.#hasRoom = hasRoom
    this.#files = files
    this.#carried = new Map(carried.map(bytes => [digestOfBytes(bytes), bytes]))
  }

  /** What the next write of the state takes along. */
  get carried(): readonly Uint8Array[] {
    return [...this.#carried.values()]
  }

  /** Keeps a verified bundle. It is durable only after the next write of the state. False when there is no room. */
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

  /** Gives each carried bundle its file. */
  async fileCarried(): Promise<void> {
    for (const [digest, bytes] of this.#carried) await this.put(digest, bytes)
  }

  async put(digest: Digest, bytes: Uint8Array): Promise<void> {
    // Before the write: one that fails may leave its file, too.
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
