import type { Digest } from '../../../actors/domain/canonical/digest.ts'
import { isKonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { Random } from '../../lib/ports/random.ts'
import { CHAIN_BLOBS_MAX, nextDelta } from '../delta/skip-delta.ts'
import type { Blob } from '../journal.ts'
import { chainKey, createMark, renewMark } from './chain-mark.ts'
import { encodePointer } from './chain-pointer.ts'
import type { LogValue } from './log-service.ts'
import {
  blobKey,
  type ChainMember,
  contentOf,
  derivedMember,
  loadChain,
  unchainedValue,
} from './stream-blobs.ts'
import type { StreamValues } from './stream-values.ts'

/** Smaller blobs are stored in full with one request, because a chain needs several. */
export const CHAINED_BYTES_MIN = 4_096
/** No client waits for a copy, so it preserves the deltas of smaller blobs. Below this size, a pointer saves little. */
const COPIED_CHAINED_BYTES_MIN = 768
/** A delta is stored in the pointers that use it if all its copies fit this size. A value of its own costs more. */
const INLINE_DELTA_BYTES_MAX = 512
const CHAIN_ID_BYTES = 8
/** Number of blobs in flight. Servers sync concurrent writes together. */
const CONCURRENT_BLOBS = 32

/** A blob's bases and then the blob, in a chain that the current append has protected. */
interface Lineage {
  readonly chainId: string
  /** The number of appends that have used the chain. */
  readonly uses: number
  readonly members: readonly ChainMember[]
}

/** The value for a blob's key, whose parts are durable. */
interface Prepared {
  readonly value: Uint8Array
  readonly line?: Lineage
}

/**
 * Stores the blobs of one append durably, as deltas where `like` allows it (ADR 55). After one fails, no further blob
 * is started.
 */
export async function storeBlobs(
  values: StreamValues,
  random: Random,
  blobs: readonly Blob[],
): Promise<void> {
  const distinct = [...new Map(blobs.map(blob => [blob.digest, blob])).values()]
  const writer = new BlobWriter(values, random, new Set(distinct.map(({ like }) => like)))
  await forEachConcurrently(distinct, blob => writer.store(blob))
}

/** Whether a blob is stored in a chain. Only a copied delta has a place. */
export function isChained({ bytes, place = 0 }: Pick<Blob, 'bytes' | 'place'>): boolean {
  return bytes.length >= (place > 0 ? COPIED_CHAINED_BYTES_MIN : CHAINED_BYTES_MIN)
}

/** A delta is used by as many blobs as it skips. */
export function isInlineDelta(sizeBytes: number, skipped: number): boolean {
  return sizeBytes * skipped <= INLINE_DELTA_BYTES_MAX
}

async function forEachConcurrently(
  blobs: readonly Blob[],
  act: (blob: Blob) => Promise<void>,
): Promise<void> {
  const waiting = sharedIterator(blobs)
  const work = async (): Promise<void> => {
    // A loop that throws closes the shared generator, which stops the other loops.
    for (const blob of waiting) await act(blob)
  }
  await Promise.all(Array.from({ length: Math.min(CONCURRENT_BLOBS, blobs.length) }, work))
}

function* sharedIterator(blobs: readonly Blob[]): Generator<Blob, void> {
  yield* blobs
}

/** Lives for one append. It reads every base back instead of caching it, so that it never builds on a damaged one. */
class BlobWriter {
  readonly #values: StreamValues
  readonly #random: Random
  readonly #deltaBases: ReadonlySet<Digest | undefined>
  /** The blobs of this append that others in it are similar to. */
  readonly #earlier = new Map<Digest, Promise<Prepared>>()
  /** The result of `renewMark` by chain, so that the blobs of one append do not compete for a mark. */
  readonly #renewals = new Map<string, Promise<number | undefined>>()

  constructor(values: StreamValues, random: Random, likes: ReadonlySet<Digest | undefined>) {
    this.#values = values
    this.#random = random
    this.#deltaBases = likes
  }

  async store(blob: Blob): Promise<void> {
    const key = blobKey(blob.digest)
    if (!isChained(blob)) return await this.#values.store(key, await unchainedValue(this.#values, blob.bytes))
    const preparing = this.#prepare(blob, blob.like && this.#earlier.get(blob.like))
    if (this.#deltaBases.has(blob.digest)) this.#earlier.set(blob.digest, preparing)
    const { value } = await preparing
    await this.#values.update(key, async stored => {
      if (stored === undefined || Buffer.compare(stored.bytes, value) === 0) return value
      return (await this.#prepareAgain(blob, stored)).value
    })
  }

  async #prepare(blob: Blob, earlier: Promise<Prepared> | undefined): Promise<Prepared> {
    const stored = await this.#values.current(blobKey(blob.digest))
    if (stored !== undefined) return await this.#prepareAgain(blob, stored)
    const similar = earlier === undefined ? await this.#similarLineage(blob) : (await earlier).line
    const line = (similar && (await this.#extend(similar, blob))) ?? (await this.#startChain(blob))
    const pieces = line.members.map(({ piece }) => piece)
    return { line, value: encodePointer({ chainId: line.chainId, pieces }) }
  }

  /**
   * A stored blob never moves to another chain. Otherwise the late write of a deposed leader could move an
   * acknowledged blob to a chain that no retained append protects. A damaged blob is repaired outside any chain.
   */
  async #prepareAgain({ digest, bytes }: Blob, stored: LogValue): Promise<Prepared> {
    const line = await this.#protectedLineage(digest, stored)
    return line ? { line, value: stored.bytes } : { value: await unchainedValue(this.#values, bytes) }
  }

  async #similarLineage({ like }: Blob): Promise<Lineage | undefined> {
    if (like === undefined) return undefined
    const stored = await this.#values.current(blobKey(like))
    return stored && (await this.#protectedLineage(like, stored))
  }

  /** Renews the blob's chain and then verifies the blob. Returns undefined unless it is an intact chain member. */
  async #protectedLineage(digest: Digest, stored: LogValue): Promise<Lineage | undefined> {
    const content = contentOf(stored.bytes)
    if (content?.kind !== 'chain') return undefined
    const { chainId } = content.pointer
    const renewal = this.#renewals.get(chainId) ?? renewMark(this.#values, chainId)
    this.#renewals.set(chainId, renewal)
    const uses = await renewal
    if (uses === undefined) return undefined
    try {
      // Storing the blob in full is faster than waiting for a missing part.
      const found = await loadChain(this.#values, content.pointer, digest, 0)
      return found && { chainId, uses, members: found.members }
    } catch (thrown) {
      const isUnreadable = isKonorError(thrown, 'KONOR_JOURNAL_UNREACHABLE')
      if (isUnreadable || isKonorError(thrown, 'KONOR_JOURNAL_CORRUPT')) return undefined
      throw thrown
    }
  }

  async #extend(line: Lineage, blob: Blob): Promise<Lineage | undefined> {
    // A chain is collected as a whole. Each undo starts a branch, so places alone would not limit its size.
    if (line.uses > CHAIN_BLOBS_MAX) return undefined
    const delta = await nextDelta(line.members, blob.bytes, blob.place)
    if (delta === undefined) return undefined
    const { base, place, encoded, packed } = delta
    const isInline = isInlineDelta(packed.length, place - base.place)
    const piece = isInline ? packed : await this.#values.storeTree(chainKey(line.chainId), packed)
    const bases = line.members.slice(0, line.members.indexOf(base) + 1)
    return { ...line, members: [...bases, derivedMember(base, piece, encoded)] }
  }

  async #startChain({ bytes }: Blob): Promise<Lineage> {
    const chainId = Buffer.from(this.#random.bytes(CHAIN_ID_BYTES)).toString('hex')
    await createMark(this.#values, chainId)
    const piece = await this.#values.storeTree(chainKey(chainId), bytes)
    return { chainId, uses: 1, members: [{ piece, place: 0, bytes }] }
  }
}
