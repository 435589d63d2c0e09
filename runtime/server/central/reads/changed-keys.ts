import type { VersionEntry } from '../../../../actors/configset/statechart.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { DecodedBlobs } from './decoded-blobs.ts'
import { OptionalReads } from './optional-reads.ts'

/** Larger ConfigSets are not compared, because one page of jobs can need hundreds of comparisons. */
export const KEYS_COMPARED_MAX = 1_000

export interface KeyChanges {
  readonly set: readonly string[]
  readonly removed: readonly string[]
}

/** Finds the keys that a version changed. Reads only the key-to-version blobs, which hold no values. */
export class ChangedKeys {
  readonly #blobs: Pick<DecodedBlobs, 'get'>
  readonly #reads: OptionalReads<KeyChanges>
  readonly #known = new WeakMap<VersionEntry, KeyChanges>()

  constructor(blobs: Pick<DecodedBlobs, 'get'>, clock: Clock) {
    this.#reads = new OptionalReads(clock)
    this.#blobs = blobs
  }

  /** Undefined when a version is too large, or when the journal cannot provide its blob. */
  async between(before: VersionEntry, after: VersionEntry): Promise<KeyChanges | undefined> {
    const known = this.#known.get(after)
    if (known !== undefined || Math.max(before.keys, after.keys) > KEYS_COMPARED_MAX) return known
    return this.#reads.attempt(`${before.versions} ${after.versions} ${after.version}`, async () => {
      const [old, fresh] = await Promise.all([
        this.#blobs.get(before.versions),
        this.#blobs.get(after.versions),
      ])
      const set = Object.keys(fresh).filter(key => fresh[key] === after.version)
      const removed = Object.keys(old).filter(key => !Object.hasOwn(fresh, key))
      const changes = { set: set.sort(), removed: removed.sort() }
      this.#known.set(after, changes)
      return changes
    })
  }
}
