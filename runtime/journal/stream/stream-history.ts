import type { Digest } from '../../../actors/domain/canonical/digest.ts'
import type { Journal } from '../journal.ts'
import type { YieldPoint, History, SweepResult } from '../retention.ts'
import { CHAIN_PREFIX, chainKey, retireChain } from './chain-mark.ts'
import { findMessage, readExistingFrom } from './read-messages.ts'
import type { KeyedValue, LogService } from './log-service.ts'
import type { RetryDelays } from './retry-budget.ts'
import { retryWhileUnreachable, unreachable } from './service-error.ts'
import { BLOB_PREFIX, contentOf, PART_PREFIX, storedContent } from './stream-blobs.ts'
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
  readonly waits: RetryDelays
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
      await retryWhileUnreachable(waits.begin(), () => service.truncate(anchor.messageSeq))
    return { anchorSeq: anchor.seq, archivedRecords: 0 }
  }

  /**
   * An append rewrites every blob that it references and the mark of its chain, so a value's revision shows when it
   * was last referenced. Removal is conditional on the revision, so a value that is rewritten meanwhile survives.
   */
  async collectBlobs(
    liveDigests: ReadonlySet<Digest>,
    anchorSeq: number,
    between: YieldPoint,
  ): Promise<SweepResult> {
    const swept = { removed: 0, removedBytes: 0 }
    const parts: Stored[] = []
    const chains = new Map<string, Stored[]>()
    const needed = new Set<string>()
    const lastRevision = await this.#revisionBefore(anchorSeq)
    for await (const { key, revision, bytes } of this.#valuesUpTo(lastRevision, between)) {
      const [prefix, name = ''] = key.split('.')
      const stored = { key, revision, sizeBytes: bytes.length }
      if (prefix === PART_PREFIX) parts.push(stored)
      if (prefix === CHAIN_PREFIX) {
        if (!chains.has(name)) chains.set(name, [])
        if (key !== chainKey(name)) chains.get(name)?.push(stored)
      }
      // Left by a crash. All listed checkpoints were stored after the anchor's record.
      if (prefix === STATE_PREFIX) swept.removedBytes += await this.#remove(stored)
      if (prefix !== BLOB_PREFIX) continue
      if (liveDigests.has(name as Digest)) {
        // The later read of this blob may reach a stale leader that lacks it.
        const content = contentOf(bytes)
        if (content?.kind === 'chain') needed.add(chainKey(content.pointer.chainId))
        continue
      }
      swept.removedBytes += await this.#remove(stored)
      swept.removed++
    }
    // Remove parts after blobs, so that a crash leaves no blob without its parts.
    if (parts.length > 0 || chains.size > 0) await this.#addNeeded(liveDigests, needed, between)
    for (const [index, [chainId, chainParts]] of [...chains].entries()) {
      if (!needed.has(chainKey(chainId)) && (await this.#retire(chainId, chainParts, lastRevision)))
        for (const part of chainParts) parts.push(part)
      if ((index + 1) % VALUES_PER_BATCH === 0) await between()
    }
    for (const [index, part] of parts.entries()) {
      if (!needed.has(part.key)) swept.removedBytes += await this.#remove(part)
      if ((index + 1) % VALUES_PER_BATCH === 0) await between()
    }
    return swept
  }

  /** Returns whether the chain's parts may be removed. A mark or tombstone without parts needs no new tombstone. */
  async #retire(chainId: string, parts: readonly Stored[], lastRevision: number): Promise<boolean> {
    const { service, waits } = this.#parts
    if (parts.length > 0)
      return await retryWhileUnreachable(waits.begin(), () => retireChain(service, chainId, lastRevision))
    await this.#remove({ key: chainKey(chainId), revision: lastRevision, sizeBytes: 0 })
    return false
  }

  /** Returns a revision below all values that were stored with the anchor's record or later. */
  async #revisionBefore(anchorSeq: number): Promise<number> {
    const { service, waits } = this.#parts
    await this.journal.head()
    const messageSeq = await findMessage(service, anchorSeq, this.#parts.lastMessageSeq(), waits)
    const [raw] = await readExistingFrom(service, messageSeq, 1, waits)
    return raw === undefined ? 0 : decodeMessage(raw).valuesAfter
  }

  async *#valuesUpTo(lastRevision: number, between: YieldPoint): AsyncGenerator<KeyedValue> {
    const { waits } = this.#parts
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

  /** Adds the keys of these blobs' parts and chain marks to `needed`. */
  async #addNeeded(digests: ReadonlySet<Digest>, needed: Set<string>, between: YieldPoint): Promise<void> {
    const { service, values, waits } = this.#parts
    const parts = new Set<Digest>()
    for (const [index, digest] of [...digests].entries()) {
      await retryWhileUnreachable(waits.begin(), async () => {
        const content = await storedContent(service, digest)
        if (content?.kind === 'chain') needed.add(chainKey(content.pointer.chainId))
        if (content?.kind === 'tree' && !(await values.collect(PART_PREFIX, content.tree, parts)))
          throw unreachable(`NATS did not return the parts of blob ${digest}`)
      })
      if ((index + 1) % VALUES_PER_BATCH === 0) await between()
    }
    for (const digest of parts) needed.add(`${PART_PREFIX}.${digest}`)
  }

  async #remove({ key, revision, sizeBytes }: Stored): Promise<number> {
    const { service, waits } = this.#parts
    await retryWhileUnreachable(waits.begin(), () => service.remove(key, revision))
    return sizeBytes
  }
}
