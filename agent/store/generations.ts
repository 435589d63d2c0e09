import { type Digest, digestOfBytes } from '../../actors/domain/canonical/digest.ts'
import { isKonorError, KonorError } from '../../actors/domain/errors/konor-error.ts'
import { applySteps, type BundleDelta } from '../../runtime/network/links/bundle-delta.ts'
import { DeltaLog } from './delta-log.ts'
import { type Inlined, inlinedBytes } from './node-state.ts'
import { INLINED_BYTES_MAX, digestOfBundle, type GenerationFiles } from './sealed-files.ts'

/** Maximum size of a bundle that is inlined in the state. */
export const INLINED_BUNDLE_BYTES_MAX = 8 * 1024
const DELTA_BYTES_MAX = 4 * 1024
/** One of this many consecutive bundles gets a file, which bounds the replay at startup. */
export const BUNDLES_PER_FILE = 16
/** With only one, a single damaged file would destroy both the active generation and its fallback. */
const FILES_PER_CHAIN = 2

type IsNeeded = (digest: Digest) => boolean

/**
 * Stores a node's bundles. A separate file costs two fsyncs, so a small bundle is first inlined ("carried") in the
 * state, which must be written anyway. It gets its file when the state is crowded, or when the agent stops.
 * A small change of a large bundle is inlined as a delta.
 *
 * Calls that write or remove files must not overlap.
 */
export class Generations implements GenerationFiles {
  readonly #files: GenerationFiles
  readonly #inlined: Map<Digest, Uint8Array>
  readonly #deltas: DeltaLog
  readonly #hasSpace: () => boolean
  /** The files that may exist, cached after the first listing. Only this agent writes to the directory. */
  #filesOnDisk: Set<Digest> | undefined
  /** Files whose last read or write failed. */
  readonly #unreliable = new Set<Digest>()

  /** `inlined` comes from the loaded state. `hasRoom` returns whether the state files can hold more. */
  constructor(files: GenerationFiles, inlined: Inlined, hasSpace: () => boolean) {
    this.#hasSpace = hasSpace
    this.#files = files
    this.#inlined = new Map(inlined.carried?.map(bytes => [digestOfBytes(bytes), bytes]))
    this.#deltas = new DeltaLog(inlined.deltas ?? [])
  }

  /** What the next state write must include. */
  get inlined(): Inlined {
    const deltas = this.#deltas.encoded
    return { carried: [...this.#inlined.values()], ...(deltas.length > 0 && { deltas }) }
  }

  /** Whether the inlined bundles use room that the next changes may need. */
  get isCrowded(): boolean {
    return inlinedBytes({ carried: [...this.#inlined.values()] }) > INLINED_BYTES_MAX / 4
  }

  /** Inlines a verified bundle, which becomes durable with the next state write. Returns false if there is no room. */
  inline(digest: Digest, bytes: Uint8Array): boolean {
    if (bytes.length > INLINED_BUNDLE_BYTES_MAX || !this.#fits(bytes)) return false
    this.#inlined.set(digest, bytes)
    return true
  }

  /** Whether the bundle may need a state write to become durable. */
  isInlined(digest: Digest): boolean {
    return this.#inlined.has(digest) || (this.#deltas.has(digest) && !this.#hasFile(digest))
  }

  /** Writes each inlined bundle to its own file. */
  async flushInlined(): Promise<void> {
    for (const [digest, bytes] of this.#inlined) await this.put(digest, bytes)
  }

  async put(digest: Digest, bytes: Uint8Array): Promise<void> {
    // Record it first, because a failed write may still leave a file.
    this.#filesOnDisk?.add(digest)
    this.#unreliable.add(digest)
    await this.#files.put(digest, bytes)
    this.#unreliable.delete(digest)
    this.#inlined.delete(digest)
  }

  /** Stores a bundle as a verified delta, as a file or as both. `isInlined` then shows whether it is durable. */
  async putDelta(delta: BundleDelta, bytes: Uint8Array): Promise<void> {
    const { base, target, steps } = delta
    await this.list()
    const hasFile = [delta, ...this.#deltas.chainTo(base)].map(one => this.#hasFile(one.base))
    const files = hasFile.filter(Boolean).length
    const isNew = base !== target && !this.#mayHaveFile(target) && !this.#deltas.isBase(target)
    const mayInline = () => isNew && files > 0 && steps.length <= DELTA_BYTES_MAX && this.#fits(steps)
    if (!mayInline() || files < FILES_PER_CHAIN || hasFile.indexOf(true) + 1 >= BUNDLES_PER_FILE)
      await this.put(target, bytes)
    // The delta of a bundle that has a file connects later deltas to the file before it.
    if (mayInline()) this.#deltas.add(delta)
  }

  /** Gives each needed bundle a file instead of its deltas. */
  async flushDeltas(isNeeded: IsNeeded): Promise<void> {
    for (const digest of this.#deltas.targets.filter(isNeeded)) await this.#writeReplayedBundle(digest)
    this.#trimDeltas(isNeeded, 1)
  }

  /** Replays deltas from the nearest intact file. `onDamage` receives the error of each file that it bypasses. */
  async get(digest: Digest, onDamage?: (error: unknown) => void): Promise<Uint8Array | undefined> {
    const chain = this.#deltas.chainTo(digest)
    if (chain.length === 0) return this.#getWhole(digest)
    let readError: unknown
    for (const [depth, base] of [digest, ...chain.map(one => one.base)].entries()) {
      const whole = await this.#getWhole(base).catch((error: unknown) => {
        if (!isKonorError(error, 'KONOR_AGENT_GENERATION_CORRUPT')) readError = error
        onDamage?.(error)
        return undefined
      })
      const bytes = whole && chain.slice(0, depth).reduceRight(applySteps, whole)
      if (bytes !== undefined && digestOfBundle(bytes) === digest) return bytes
      if (this.#hasFile(base)) this.#unreliable.add(base)
    }
    // A read error may pass, so the caller must not remove the bundle as corrupt.
    if (readError !== undefined) throw readError
    throw new KonorError('KONOR_AGENT_GENERATION_CORRUPT', `stored bundle ${digest} has no intact base`, {
      details: { digest },
    })
  }

  async remove(digest: Digest): Promise<void> {
    this.#inlined.delete(digest)
    this.#deltas.delete(digest)
    if (!this.#mayHaveFile(digest)) return
    await this.#files.remove(digest)
    this.#filesOnDisk?.delete(digest)
    this.#unreliable.delete(digest)
  }

  /** Lists the bundles that are stored whole. */
  async list(): Promise<readonly Digest[]> {
    this.#filesOnDisk ??= new Set(await this.#files.list())
    return [...new Set([...this.#filesOnDisk, ...this.#inlined.keys()])]
  }

  /** Removes what no needed bundle is built from, and returns the digests of the removed whole bundles. */
  async collect(isNeeded: IsNeeded): Promise<readonly Digest[]> {
    const stored = await this.list()
    // Deltas go first, so that a concurrent read finds none whose base is being removed.
    this.#trimDeltas(isNeeded, FILES_PER_CHAIN)
    const removed: Digest[] = []
    for (const digest of stored) {
      if (isNeeded(digest) || this.#deltas.isBase(digest)) continue
      await this.remove(digest)
      removed.push(digest)
    }
    // An undo can return to a bundle whose older file is gone.
    for (const digest of this.#deltas.targets.filter(isNeeded))
      if (this.#deltas.chainTo(digest).filter(({ base }) => this.#hasFile(base)).length < FILES_PER_CHAIN)
        await this.#writeReplayedBundle(digest)
    // The deltas of idle groups must leave room for other changes.
    if (inlinedBytes({ deltas: this.#deltas.encoded }) > INLINED_BYTES_MAX / 2)
      await this.flushDeltas(isNeeded)
    return removed
  }

  /** Skips a bundle that cannot be replayed, so that the others get their files. Its next reader reports it. */
  async #writeReplayedBundle(digest: Digest): Promise<void> {
    const bytes = this.#hasFile(digest) ? undefined : await this.get(digest).catch(() => undefined)
    if (bytes !== undefined) await this.put(digest, bytes)
  }

  /** Retains the deltas that connect each needed bundle to its nearest `files` files. */
  #trimDeltas(isNeeded: IsNeeded, files: number): void {
    const { targets } = this.#deltas
    const unused = new Set(targets)
    for (const digest of targets.filter(isNeeded)) {
      let found = 0
      for (const { target } of this.#deltas.chainTo(digest)) {
        if (this.#hasFile(target) && ++found === files) break
        unused.delete(target)
      }
    }
    for (const target of unused) this.#deltas.delete(target)
  }

  async #getWhole(digest: Digest): Promise<Uint8Array | undefined> {
    return this.#inlined.get(digest) ?? (this.#mayHaveFile(digest) ? this.#files.get(digest) : undefined)
  }

  #fits(bytes: Uint8Array): boolean {
    return inlinedBytes(this.inlined) + bytes.length <= INLINED_BYTES_MAX && this.#hasSpace()
  }

  #mayHaveFile(digest: Digest): boolean {
    return this.#filesOnDisk?.has(digest) ?? true
  }

  #hasFile(digest: Digest): boolean {
    return this.#filesOnDisk?.has(digest) === true && !this.#unreliable.has(digest)
  }
}
