import type { Digest } from '../../../actors/vocabulary/canonical/digest.ts'
import type { Journal } from '../journal.ts'
import type { Between, History, Swept } from '../retention.ts'
import { findMessage, readKnownFrom } from './read-messages.ts'
import type { KeyedValue, LogService } from './log-service.ts'
import type { Waits } from './patience.ts'
import { insist, unreachable } from './service-error.ts'
import { BLOB_PREFIX, PART_PREFIX, treeOfBlob } from './stream-blobs.ts'
import { STATE_PREFIX, type StreamCheckpoints } from './stream-checkpoints.ts'
import { decodeMessage } from './stream-message.ts'
import type { StreamValues } from './stream-values.ts'

/** Values looked at between two rests. */
const VALUES_AT_ONCE = 256

export interface HistoryParts {
  readonly journal: Journal
  readonly service: LogService
  readonly values: StreamValues
  readonly checkpoints: StreamCheckpoints
  readonly waits: Waits
  /** The last message that the journal has verified. */
  lastMessageSeq(): number
}

/** A value without its bytes. */
interface Stored {
  readonly key: string
  readonly revision: number
  readonly sizeBytes: number
}

/**
 * The old history of a journal on a log service (ADR 11). The anchor is stored first, then the messages before it go,
 * then the values. No step needs the lead: a central that was deposed meanwhile removes nothing that is needed.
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

  async compact(cutSeq: number | undefined, between: Between): ReturnType<History['compact']> {
    const { service, checkpoints, waits } = this.#parts
    if (cutSeq !== undefined) {
      await this.journal.head()
      const messageSeq = await findMessage(service, cutSeq, this.#parts.lastMessageSeq(), waits)
      await checkpoints.anchorAt({ seq: cutSeq, messageSeq })
      await between()
    }
    const { anchor } = await checkpoints.list()
    if (anchor.messageSeq > 1) await insist(waits.begin(), () => service.cut(anchor.messageSeq))
    return { anchorSeq: anchor.seq, archivedRecords: 0 }
  }

  /**
   * An append stores every blob that it names anew, so the revision of a value tells when it was last named. Each
   * value is removed by the revision that was seen: one that an append stores again meanwhile stays.
   */
  async collectBlobs(liveDigests: ReadonlySet<Digest>, anchorSeq: number, between: Between): Promise<Swept> {
    const swept = { removed: 0, removedBytes: 0 }
    const parts: Stored[] = []
    for await (const { key, revision, bytes } of this.#valuesBefore(anchorSeq, between)) {
      const [prefix, digest] = key.split('.')
      const stored = { key, revision, sizeBytes: bytes.length }
      if (prefix === PART_PREFIX) parts.push(stored)
      // Left by a crash: the checkpoints that are listed were stored after the record at the anchor.
      if (prefix === STATE_PREFIX) swept.removedBytes += await this.#remove(stored)
      if (prefix !== BLOB_PREFIX || liveDigests.has(digest as Digest)) continue
      swept.removedBytes += await this.#remove(stored)
      swept.removed++
    }
    // After the blobs, so that a crash leaves no blob without its parts.
    const needed = parts.length === 0 ? new Set() : await this.#partsOf(liveDigests, between)
    for (const [index, part] of parts.entries()) {
      if (!needed.has(part.key)) swept.removedBytes += await this.#remove(part)
      if ((index + 1) % VALUES_AT_ONCE === 0) await between()
    }
    return swept
  }

  /** The values that were last stored before the append that holds the record at the anchor. */
  async *#valuesBefore(anchorSeq: number, between: Between): AsyncGenerator<KeyedValue> {
    const { service, waits } = this.#parts
    await this.journal.head()
    const messageSeq = await findMessage(service, anchorSeq, this.#parts.lastMessageSeq(), waits)
    const [raw] = await readKnownFrom(service, messageSeq, 1, waits)
    const lastRevision = raw === undefined ? 0 : decodeMessage(raw).valuesAfter
    for (let afterRevision = 0; afterRevision < lastRevision;) {
      for (const value of await insist(waits.begin(), () => this.#valuesAfter(afterRevision))) {
        if (value.revision > lastRevision) return
        yield value
        afterRevision = value.revision
      }
      await between()
    }
  }

  /** The list of checkpoints is later than all that is swept: a replica that shows nothing more lags. */
  async #valuesAfter(revision: number): Promise<readonly KeyedValue[]> {
    const values = await this.#parts.service.readValues(revision + 1, VALUES_AT_ONCE)
    if (values.length === 0) throw unreachable(`no NATS replica returned values after ${revision}`)
    return values
  }

  /** The keys of all parts that these blobs are made of. */
  async #partsOf(digests: ReadonlySet<Digest>, between: Between): Promise<ReadonlySet<string>> {
    const { service, values, waits } = this.#parts
    const needed = new Set<Digest>()
    for (const [index, digest] of [...digests].entries()) {
      await insist(waits.begin(), async () => {
        const tree = await treeOfBlob(service, digest)
        if (tree !== undefined && !(await values.collect(PART_PREFIX, tree, needed)))
          throw unreachable(`NATS did not return the parts of blob ${digest}`)
      })
      if ((index + 1) % VALUES_AT_ONCE === 0) await between()
    }
    return new Set([...needed].map(digest => `${PART_PREFIX}.${digest}`))
  }

  async #remove({ key, revision, sizeBytes }: Stored): Promise<number> {
    const { service, waits } = this.#parts
    await insist(waits.begin(), () => service.remove(key, revision))
    return sizeBytes
  }
}
