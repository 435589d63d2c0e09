import type { Digest } from '../../../actors/vocabulary/canonical/digest.ts'
import type { Blob } from '../journal.ts'
import type { BlobRow } from './append-view.ts'
import {
  startDeltaChain,
  extendDeltaChain,
  DELTA_BYTES_MIN,
  type DeltaChain,
  type ChainBlob,
} from './delta-chain.ts'
import { verifiedChains } from './blobs.ts'
import { type Connection, digestBytes } from './connection.ts'

const PAGE_BLOBS_MAX = 512
/** A page is full at this size. Each of its blobs is held in memory with its chain. */
const PAGE_BYTES_MAX = 4 * 1024 * 1024
/**
 * Limits of the chain cache. It must hold the bundles of one wide change, or the next change reads every base back. A
 * blob counts once for each chain that contains it.
 */
const RECENT_CHAINS_MAX = 16_384
const RECENT_BYTES_MAX = 64 * 1024 * 1024

/** Deduplicates the blobs of an append and splits them into pages, in storage order. */
export function pagesOf(blobs: readonly Blob[]): Blob[][] {
  const distinct = [...new Map(blobs.map(blob => [blob.digest, blob])).values()]
  const pages: Blob[][] = []
  let page: Blob[] = []
  let sizeBytes = 0
  // Blobs without `like` go first, because the others may use them as a base.
  for (const blob of [...distinct.filter(one => !likeOf(one)), ...distinct.filter(likeOf)]) {
    if (page.length >= PAGE_BLOBS_MAX || sizeBytes >= PAGE_BYTES_MAX) [page, sizeBytes] = [[], 0]
    if (page.length === 0) pages.push(page)
    page.push(blob)
    sizeBytes += blob.bytes.length
  }
  return pages
}

function likeOf({ like, bytes }: Blob): Digest | undefined {
  return bytes.length >= DELTA_BYTES_MIN ? like : undefined
}

/**
 * Builds the rows that store blobs. Caches recent chains, so that the next version of a blob needs no read. The cache
 * may be wrong: a blob may have been collected, damaged, never committed, or previously stored in another form. Each
 * delta is therefore preceded by rows that make SQLite verify its bases in the same statement.
 */
export class BlobRows {
  readonly #connection: Connection
  /** Oldest first. */
  readonly #recent = new Map<Digest, DeltaChain>()
  #recentBytes = 0

  constructor(connection: Connection) {
    this.#connection = connection
  }

  /** Stores each blob with `like` as a delta, if the delta is small. */
  async asDeltas(page: readonly Blob[], namedSeq: number): Promise<BlobRow[]> {
    const lines = await this.#linesFor(page)
    const checked = new Set<ChainBlob>()
    const rows: BlobRow[] = []
    for (const blob of page) {
      const like = likeOf(blob)
      const line = this.#recent.get(blob.digest) ?? (await newChain(blob, like && lines.get(like)))
      for (const [index, base] of line.slice(0, -1).entries()) {
        if (!checked.has(base)) rows.push({ line, index, namedSeq: null })
        checked.add(base)
      }
      rows.push({ line, index: line.length - 1, namedSeq })
      lines.set(blob.digest, line)
      if (blob.bytes.length >= DELTA_BYTES_MIN) this.#remember(blob.digest, line)
    }
    return rows
  }

  /** Stores every blob in full. */
  async whole(page: readonly Blob[], namedSeq: number): Promise<BlobRow[]> {
    const rows: BlobRow[] = []
    for (const blob of page) rows.push({ line: await newChain(blob, undefined), index: 0, namedSeq })
    return rows
  }

  forget(): void {
    this.#recent.clear()
    this.#recentBytes = 0
  }

  /** Returns the chains that a page's blobs are similar to, except those created earlier in the same page. */
  async #linesFor(page: readonly Blob[]): Promise<Map<Digest, DeltaChain>> {
    const lines = new Map<Digest, DeltaChain>()
    const earlier = new Set<Digest>()
    const unread = new Set<Digest>()
    for (const blob of page) {
      const like = likeOf(blob)
      const line = like && this.#recent.get(like)
      if (like && line) lines.set(like, line)
      else if (like && !earlier.has(like)) unread.add(like)
      earlier.add(blob.digest)
    }
    for (const [digest, line] of await verifiedChains(this.#connection, [...unread])) lines.set(digest, line)
    return lines
  }

  #remember(digest: Digest, line: DeltaChain): void {
    this.#drop(digest)
    if (bytesOf(line) > RECENT_BYTES_MAX) return
    this.#recent.set(digest, line)
    this.#recentBytes += bytesOf(line)
    if (this.#hasRoom()) return
    for (const oldest of this.#recent.keys()) {
      this.#drop(oldest)
      if (this.#hasRoom()) return
    }
  }

  #hasRoom(): boolean {
    return this.#recent.size <= RECENT_CHAINS_MAX && this.#recentBytes <= RECENT_BYTES_MAX
  }

  #drop(digest: Digest): void {
    this.#recentBytes -= bytesOf(this.#recent.get(digest) ?? [])
    this.#recent.delete(digest)
  }
}

async function newChain(blob: Blob, like: DeltaChain | undefined): Promise<DeltaChain> {
  const digest = digestBytes(blob.digest)
  const extended = like && (await extendDeltaChain(like, digest, blob.bytes))
  // A cached chain needs a copy, because the caller may mutate its bytes after the append.
  return extended ?? startDeltaChain(digest, new Uint8Array(blob.bytes))
}

function bytesOf(line: DeltaChain): number {
  return line.reduce(
    (sum, blob) => sum + (blob.deltaBytes ?? blob.bytes.length) + (blob.packed?.length ?? 0),
    0,
  )
}
