import { isKonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { Checkpoint } from '../journal.ts'
import { compacted, checkpointsToDelete } from '../retention.ts'
import {
  type CheckpointList,
  EMPTY_LIST,
  encodeList,
  LIST_KEY,
  readList,
  type StoredList,
  type StreamAnchor,
} from './checkpoint-list.ts'
import type { LogService } from './log-service.ts'
import type { RetryDelays } from './retry-budget.ts'
import { retryWhileUnreachable, unreachable } from './service-error.ts'
import type { StreamValues, TreeRef } from './stream-values.ts'

export const STATE_PREFIX = 'state'
/** How long to retry for the state of a checkpoint that may have been deleted. An older checkpoint also works. */
const STATE_MISSING_AFTER_MS = 3_000

/**
 * Checkpoints stored outside the log, in one list that is updated by compare-and-swap, because any central may add
 * one. They are a cache that the chain validates, so a stale list only causes a slower restart. The anchor's
 * checkpoint is the exception: it replaces all dropped history.
 */
export class StreamCheckpoints {
  readonly #service: LogService
  readonly #values: StreamValues
  readonly #waits: RetryDelays
  #known = EMPTY_LIST

  constructor(service: LogService, values: StreamValues, waits: RetryDelays) {
    this.#service = service
    this.#values = values
    this.#waits = waits
  }

  /** The last seen anchor, which may be stale. */
  get knownAnchor(): StreamAnchor {
    return this.#known.anchor
  }

  /** Reads the list from the leader of the log service. */
  list(): Promise<CheckpointList> {
    return retryWhileUnreachable(this.#waits.begin(), () => this.#read('leader'))
  }

  /** Returns the newest checkpoint at or below `atSeq` whose state is present and intact. */
  async get(atSeq: number): Promise<Checkpoint | undefined> {
    const { entries, anchor } = await this.#read('any')
    if (anchor.seq > 0 && atSeq < anchor.seq) throw compacted(anchor.seq)
    for (const { seq, stateHash, ref } of entries.toReversed()) {
      if (seq > atSeq) continue
      const state = await (seq === anchor.seq ? this.#values.loadTree(STATE_PREFIX, ref) : this.#stateOf(ref))
      if (state !== undefined) return { seq, stateHash, state }
    }
    return undefined
  }

  /** Makes the state durable before the list references it. */
  async put({ seq, stateHash, state }: Checkpoint): Promise<void> {
    const ref = await this.#values.storeTree(STATE_PREFIX, state)
    await this.#swap(({ entries, anchor }) => {
      if (seq <= anchor.seq) return undefined
      const others = entries.filter(entry => entry.seq !== seq)
      const all = [...others, { seq, stateHash, ref }].toSorted((a, b) => a.seq - b.seq)
      const gone = checkpointsToDelete(all.map(entry => entry.seq).toReversed(), anchor.seq)
      return { anchor, entries: all.filter(entry => !gone.includes(entry.seq)) }
    })
  }

  /** Advances the anchor to a checkpoint and deletes older ones. Does nothing unless its state is intact. */
  async anchorAt(anchor: StreamAnchor): Promise<void> {
    if ((await this.get(anchor.seq))?.seq !== anchor.seq) return
    await this.#swap(list => {
      const entries = list.entries.filter(({ seq }) => seq >= anchor.seq)
      return list.anchor.seq < anchor.seq && entries[0]?.seq === anchor.seq ? { anchor, entries } : undefined
    })
  }

  /** For a log without records, makes `checkpoint` the anchor, or clears the list if it is undefined. */
  async beginWith(checkpoint: Checkpoint | undefined): Promise<void> {
    if (checkpoint === undefined)
      return await this.#swap(({ entries }) => (entries.length === 0 ? undefined : EMPTY_LIST))
    const { seq, stateHash, state } = checkpoint
    const ref = await this.#values.storeTree(STATE_PREFIX, state)
    await this.#swap(() => ({ anchor: { seq, messageSeq: 1 }, entries: [{ seq, stateHash, ref }] }))
  }

  /**
   * Updates the list by compare-and-swap, unless `change` returns undefined. Then removes the states of dropped
   * entries.
   */
  async #swap(change: (list: CheckpointList) => CheckpointList | undefined): Promise<void> {
    const retryBudget = this.#waits.begin()
    do {
      const before = await this.#read('leader')
      const after = change(before)
      if (after === undefined) return
      const outcome = await this.#service.put(LIST_KEY, encodeList(after), before.revision)
      // The next read of the list resolves an unknown outcome.
      if (outcome.kind !== 'stored') continue
      this.#known = { ...after, revision: outcome.revision }
      return await this.#removeDropped(before, after)
    } while (await retryBudget.pause())
    throw unreachable('NATS did not accept a checkpoint')
  }

  async #removeDropped(before: StoredList, after: CheckpointList): Promise<void> {
    const refs = after.entries.map(({ ref }) => ref)
    const named = new Set(refs.map(({ digest }) => digest))
    const dropped = before.entries.map(({ ref }) => ref).filter(({ digest }) => !named.has(digest))
    if (dropped.length > 0) await this.#values.removeTrees(STATE_PREFIX, dropped, refs, before.revision)
  }

  /** Returns the last seen list instead if a lagging replica returns one from before a known truncation. */
  async #read(from: 'any' | 'leader'): Promise<StoredList> {
    const list = await readList(this.#service, from)
    if (list.anchor.seq >= this.#known.anchor.seq || list.revision > this.#known.revision) this.#known = list
    return this.#known
  }

  /** Returns undefined if the state is damaged or was deleted meanwhile. */
  async #stateOf(ref: TreeRef): Promise<Uint8Array | undefined> {
    try {
      return await this.#values.loadTree(STATE_PREFIX, ref, STATE_MISSING_AFTER_MS)
    } catch (thrown) {
      const isMissing = isKonorError(thrown, 'KONOR_JOURNAL_UNREACHABLE')
      if (isMissing || isKonorError(thrown, 'KONOR_JOURNAL_CORRUPT')) return undefined
      throw thrown
    }
  }
}
