import type { Digest } from '../../../actors/vocabulary/canonical/digest.ts'
import type { Journal } from '../journal.ts'
import type { YieldPoint, History, SweepResult } from '../retention.ts'
import { findMessage, readKnownFrom } from './read-messages.ts'
import type { KeyedValue, LogService } from './log-service.ts'
import type { Waits } from './retry-budget.ts'
import { retryWhileUnreachable, unreachable } from './service-error.ts'
import { BLOB_PREFIX, PART_PREFIX, treeOfBlob } from './stream-blobs.ts'
import { STATE_PREFIX, type StreamCheckpoints } from './stream-checkpoints.ts'
import { decodeMessage } from './stream-message.ts'
import type { StreamValues } from './stream-values.ts'

/** Values examined between two pauses. */
const VALUES_PER_BATCH = 256

export interface HistoryParts {
  readonly journal: Journal
  readonly service: LogService
  readonly values: StreamValues
  readonly checkpoints: StreamCheckpoints
  readonly waits: Waits
  /** The last message that the journal has verified. */
  lastMessageSeq(): number
}

/** A value's metadata. */
interface Stored {
  readonly key: string
  readonly revision: number
  readonly sizeBytes: number
}

/**
 * The `History` of a journal on a log service (ADR 11). It stores the anchor first, then drops the earlier messages,
 * then the values. No step requires leadership, so a central that was deposed meanwhile removes nothing that is
 * needed.
 */
export class StreamHistory implements History {
  readonly journal: Journal
  readonly #parts: HistoryParts

  constructor(parts: HistoryParts) {
    this.journal = parts.journal
    this.#parts = parts
  }

  async checkpointSeqs(): Promise<readonly number[]> {
    const { entries, anchor } = await this.#parts.checkpoints.list()
    return entries.map(({ seq }) => seq).filter(seq => seq > anchor.seq)
  }

  async compact(cutSeq: number | undefined, between: YieldPoint): ReturnType<History['compact']> {
    const { service, checkpoints, waits } = this.#parts
    if (cutSeq !== undefined) {
      await this.journal.head()
      const messageSeq = await findMessage(service, cutSeq, this.#parts.lastMessageSeq(), waits)
      await checkpoints.anchorAt({ seq: cutSeq, messageSeq })
      await between()
    }
    const { anchor } = await checkpoints.list()
    if (anchor.messageSeq > 1)
      await retryWhileUnreachable(waits.begin(), () => service.cut(anchor.messageSeq))
    return { anchorSeq: anchor.seq, archivedRecords: 0 }
  }

  /**
   * An append rewrites every blob that it references, so a value's revision shows when it was last referenced. Removal
   * is conditional on the observed revision, so a value that is rewritten meanwhile survives.
   */
  async collectBlobs(
    liveDigests: ReadonlySet<Digest>,
    anchorSeq: number,
    between: YieldPoint,
  ): Promise<SweepResult> {
    const swept = { removed: 0, removedBytes: 0 }
    const parts: Stored[] = []
    for await (const { key, revision, bytes } of this.#valuesBefore(anchorSeq, between)) {
      const [prefix, digest] = key.split('.')
      const stored = { key, revision, sizeBytes: bytes.length }
      if (prefix === PART_PREFIX) parts.push(stored)
      // Left by a crash. All listed checkpoints were stored after the anchor's record.
      if (prefix === STATE_PREFIX) swept.removedBytes += await this.#remove(stored)
      if (prefix !== BLOB_PREFIX || liveDigests.has(digest as Digest)) continue
      swept.removedBytes += await this.#remove(stored)
      swept.removed++
    }
    // Remove parts after blobs, so that a crash leaves no blob without its parts.
    const needed = parts.length === 0 ? new Set() : await this.#partsOf(liveDigests, between)
    for (const [index, part] of parts.entries()) {
      if (!needed.has(part.key)) swept.removedBytes += await this.#remove(part)
      if ((index + 1) % VALUES_PER_BATCH === 0) await between()
    }
    return swept
  }

  /** Yields the values that were last stored before the append that contains the anchor's record. */
  async *#valuesBefore(anchorSeq: number, between: YieldPoint): AsyncGenerator<KeyedValue> {
    const { service, waits } = this.#parts
    await this.journal.head()
    const messageSeq = await findMessage(service, anchorSeq, this.#parts.lastMessageSeq(), waits)
    const [raw] = await readKnownFrom(service, messageSeq, 1, waits)
    const lastRevision = raw === undefined ? 0 : decodeMessage(raw).valuesAfter
    for (let afterRevision = 0; afterRevision < lastRevision;) {
      for (const value of await retryWhileUnreachable(waits.begin(), () =>
        this.#valuesAfter(afterRevision),
      )) {
        if (value.revision > lastRevision) return
        yield value
        afterRevision = value.revision
      }
      await between()
    }
  }

  /** The checkpoint list is newer than every swept value, so an empty result means that the replica lags. */
  async #valuesAfter(revision: number): Promise<readonly KeyedValue[]> {
    const values = await this.#parts.service.readValues(revision + 1, VALUES_PER_BATCH)
    if (values.length === 0) throw unreachable(`no NATS replica returned values after ${revision}`)
    return values
  }

  /** Returns the keys of all parts of these blobs. */
  async #partsOf(digests: ReadonlySet<Digest>, between: YieldPoint): Promise<ReadonlySet<string>> {
    const { service, values, waits } = this.#parts
    const needed = new Set<Digest>()
    for (const [index, digest] of [...digests].entries()) {
      await retryWhileUnreachable(waits.begin(), async () => {
        const tree = await treeOfBlob(service, digest)
        if (tree !== undefined && !(await values.collect(PART_PREFIX, tree, needed)))
          throw unreachable(`NATS did not return the parts of blob ${digest}`)
      })
      if ((index + 1) % VALUES_PER_BATCH === 0) await between()
    }
    return new Set([...needed].map(digest => `${PART_PREFIX}.${digest}`))
  }

  async #remove({ key, revision, sizeBytes }: Stored): Promise<number> {
    const { service, waits } = this.#parts
    await retryWhileUnreachable(waits.begin(), () => service.remove(key, revision))
    return sizeBytes
  }
}
