import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import type { Digest } from '../../../../actors/domain/canonical/digest.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import { decodeEntries } from '../../../core/manifest/canonical-entries.ts'

/** Cache limit in encoded bytes. The decoded values use a small multiple of this. */
export const DECODED_BYTES_MAX = 32 * 1024 * 1024

export type DecodedMap = Readonly<Record<string, CborValue>>

interface CacheEntry {
  readonly value: DecodedMap
  readonly sizeBytes: number
}

/**
 * An LRU cache of decoded canonical CBOR maps. It is content-addressed, so entries are never stale. Concurrent readers
 * of one digest share a single decode.
 */
export class DecodedBlobs {
  readonly #getBlob: Leader['getBlob']
  readonly #bytesMax: number
  readonly #held = new Map<Digest, CacheEntry>()
  readonly #loading = new Map<Digest, Promise<DecodedMap>>()
  #sizeBytes = 0

  constructor(getBlob: Leader['getBlob'], bytesMax = DECODED_BYTES_MAX) {
    this.#getBlob = getBlob
    this.#bytesMax = bytesMax
  }

  /** Encoded size of the cached blobs. */
  get sizeBytes(): number {
    return this.#sizeBytes
  }

  /** Throws `KONOR_JOURNAL_CORRUPT` if the journal lacks a blob that the state references. */
  get(digest: Digest): Promise<DecodedMap> {
    const held = this.#held.get(digest)
    if (held !== undefined) {
      this.#held.delete(digest)
      this.#held.set(digest, held)
      return Promise.resolve(held.value)
    }
    const under = this.#loading.get(digest)
    if (under !== undefined) return under
    const loading = this.#load(digest).finally(() => this.#loading.delete(digest))
    this.#loading.set(digest, loading)
    return loading
  }

  async #load(digest: Digest): Promise<DecodedMap> {
    const bytes = await this.#getBlob(digest)
    if (bytes === undefined) {
      throw new KonorError(
        'KONOR_JOURNAL_CORRUPT',
        `the state references blob ${digest}, which is missing from the journal`,
        {
          details: { digest },
        },
      )
    }
    const value = decodeEntries(bytes)
    this.#keep(digest, { value, sizeBytes: bytes.length })
    return value
  }

  #keep(digest: Digest, held: CacheEntry): void {
    this.#held.set(digest, held)
    this.#sizeBytes += held.sizeBytes
    for (const [oldest, { sizeBytes }] of this.#held) {
      if (this.#sizeBytes <= this.#bytesMax) break
      this.#held.delete(oldest)
      this.#sizeBytes -= sizeBytes
    }
  }
}
