import type { Digest } from '../../../actors/vocabulary/canonical/digest.ts'
import type { Blob } from '../journal.ts'
import type { BlobRow } from './append-view.ts'
import { beginLine, continueLine, DIFFERENCE_BYTES_MIN, type Line, type LineBlob } from './blob-line.ts'
import { soundLines } from './blobs.ts'
import { type Connection, digestBytes } from './connection.ts'

const PAGE_BLOBS_MAX = 512
/** Bytes after which a page takes no further blob: each is in memory with its line meanwhile. */
const PAGE_BYTES_MAX = 4 * 1024 * 1024
/** Bounds of the lines that are remembered. A blob counts in every line that it is part of. */
const RECENT_LINES_MAX = 1_024
const RECENT_BYTES_MAX = 8 * 1024 * 1024

/** The blobs of an append, each once, in the pages and the order in which they are stored. */
export function pagesOf(blobs: readonly Blob[]): Blob[][] {
  const distinct = [...new Map(blobs.map(blob => [blob.digest, blob])).values()]
  const pages: Blob[][] = []
  let page: Blob[] = []
  let sizeBytes = 0
  // Those that are like nothing go first: the others may be like one of them.
  for (const blob of [...distinct.filter(one => !likeOf(one)), ...distinct.filter(likeOf)]) {
    if (page.length >= PAGE_BLOBS_MAX || sizeBytes >= PAGE_BYTES_MAX) [page, sizeBytes] = [[], 0]
    if (page.length === 0) pages.push(page)
    page.push(blob)
    sizeBytes += blob.bytes.length
  }
  return pages
}

function likeOf({ like, bytes }: Blob): Digest | undefined {
  return bytes.length >= DIFFERENCE_BYTES_MIN ? like : undefined
}

/**
 * Makes the rows that store blobs. It remembers the lines of the last ones, so that the next version of a blob needs
 * no read. That memory may be wrong: a blob may have been collected, damaged, never committed, or stored in another
 * way before. So ahead of a difference go rows by which SQLite checks all that it rests on, in the same statement.
 */
export class BlobRows {
  readonly #connection: Connection
  /** The oldest first. */
  readonly #recent = new Map<Digest, Line>()
  #recentBytes = 0

  constructor(connection: Connection) {
    this.#connection = connection
  }

  /** A blob that is like another one becomes the difference to it, when that is small. */
  async asDifferences(page: readonly Blob[], namedSeq: number): Promise<BlobRow[]> {
    const lines = await this.#linesFor(page)
    const checked = new Set<LineBlob>()
    const rows: BlobRow[] = []
    for (const blob of page) {
      const like = likeOf(blob)
      const line = this.#recent.get(blob.digest) ?? (await newLine(blob, like && lines.get(like)))
      for (const [index, base] of line.slice(0, -1).entries()) {
        if (!checked.has(base)) rows.push({ line, index, namedSeq: null })
        checked.add(base)
      }
      rows.push({ line, index: line.length - 1, namedSeq })
      lines.set(blob.digest, line)
      if (blob.bytes.length >= DIFFERENCE_BYTES_MIN) this.#remember(blob.digest, line)
    }
    return rows
  }

  /** Rows that rest on nothing. */
  async whole(page: readonly Blob[], namedSeq: number): Promise<BlobRow[]> {
    const rows: BlobRow[] = []
    for (const blob of page) rows.push({ line: await newLine(blob, undefined), index: 0, namedSeq })
    return rows
  }

  forget(): void {
    this.#recent.clear()
    this.#recentBytes = 0
  }

  /** The lines that the blobs of a page are like, but for those that the page itself makes before. */
  async #linesFor(page: readonly Blob[]): Promise<Map<Digest, Line>> {
    const lines = new Map<Digest, Line>()
    const earlier = new Set<Digest>()
    const unread = new Set<Digest>()
    for (const blob of page) {
      const like = likeOf(blob)
      const line = like && this.#recent.get(like)
      if (like && line) lines.set(like, line)
      else if (like && !earlier.has(like)) unread.add(like)
      earlier.add(blob.digest)
    }
    for (const [digest, line] of await soundLines(this.#connection, [...unread])) lines.set(digest, line)
    return lines
  }

  #remember(digest: Digest, line: Line): void {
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
    return this.#recent.size <= RECENT_LINES_MAX && this.#recentBytes <= RECENT_BYTES_MAX
  }

  #drop(digest: Digest): void {
    this.#recentBytes -= bytesOf(this.#recent.get(digest) ?? [])
    this.#recent.delete(digest)
  }
}

async function newLine(blob: Blob, like: Line | undefined): Promise<Line> {
  const digest = digestBytes(blob.digest)
  // A line that is remembered needs a copy: the caller may change its bytes after the append.
  const bytes = blob.bytes.length > RECENT_BYTES_MAX ? blob.bytes : new Uint8Array(blob.bytes)
  return (like && (await continueLine(like, digest, bytes))) ?? (await beginLine(digest, bytes))
}

function bytesOf(line: Line): number {
  return line.reduce((sum, { bytes, packed }) => sum + bytes.length + (packed?.length ?? 0), 0)
}
