import { isKonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { Checkpoint } from '../journal.ts'
import { compacted, outdated } from '../retention.ts'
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
import type { Waits } from './patience.ts'
import { insist, unreachable } from './service-error.ts'
import type { StreamValues, TreeRef } from './stream-values.ts'

export const STATE_PREFIX = 'state'
/** How long the state of a checkpoint is looked for that may have been let go: an older one serves as well. */
const STATE_MISSING_AFTER_MS = 3_000

/**
 * Checkpoints beside the log: one list, swapped by its revision, since every central may take one. They are a cache
 * that the chain must vouch for: a stale list gives an older checkpoint, which costs a longer restart. The one at the
 * anchor is no cache: it stands for all that was dropped.
 */
export class StreamCheckpoints {
  readonly #service: LogService
  readonly #values: StreamValues
  readonly #waits: Waits
  #known = EMPTY_LIST

  constructor(service: LogService, values: StreamValues, waits: Waits) {
    this.#service = service
    this.#values = values
    this.#waits = waits
  }

  /** The anchor as it was last seen; it may have moved on. */
  get knownAnchor(): StreamAnchor {
    return this.#known.anchor
  }

  /** The list as the leader of the log service has it. */
  list(): Promise<CheckpointList> {
    return insist(this.#waits.begin(), () => this.#read('leader'))
  }

  /** The newest at or below `atSeq` whose state is there, undamaged. */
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

  /** The state is durable before the list names it. */
  async put({ seq, stateHash, state }: Checkpoint): Promise<void> {
    const ref = await this.#values.storeTree(STATE_PREFIX, state)
    await this.#swap(({ entries, anchor }) => {
      if (seq <= anchor.seq) return undefined
      const others = entries.filter(entry => entry.seq !== seq)
      const all = [...others, { seq, stateHash, ref }].toSorted((a, b) => a.seq - b.seq)
      const gone = outdated(all.map(entry => entry.seq).toReversed(), anchor.seq)
      return { anchor, entries: all.filter(entry => !gone.includes(entry.seq)) }
    })
  }

  /** Moves the anchor up to a checkpoint, and lets the older ones go. Nothing happens unless its state is whole. */
  async anchorAt(anchor: StreamAnchor): Promise<void> {
    if ((await this.get(anchor.seq))?.seq !== anchor.seq) return
    await this.#swap(list => {
      const entries = list.entries.filter(({ seq }) => seq >= anchor.seq)
      return list.anchor.seq < anchor.seq && entries[0]?.seq === anchor.seq ? { anchor, entries } : undefined
    })
  }

  /** For a log without records: makes this checkpoint its anchor, or leaves it without any. */
  async beginWith(checkpoint: Checkpoint | undefined): Promise<void> {
    if (checkpoint === undefined)
      return await this.#swap(({ entries }) => (entries.length === 0 ? undefined : EMPTY_LIST))
    const { seq, stateHash, state } = checkpoint
    const ref = await this.#values.storeTree(STATE_PREFIX, state)
    await this.#swap(() => ({ anchor: { seq, messageSeq: 1 }, entries: [{ seq, stateHash, ref }] }))
  }

  /** Stores what `change` makes of the list, unless that is undefined. What the list lets go is removed afterwards. */
  async #swap(change: (list: CheckpointList) => CheckpointList | undefined): Promise<void> {
    const patience = this.#waits.begin()
    do {
      const before = await this.#read('leader')
      const after = change(before)
      if (after === undefined) return
      const outcome = await this.#service.put(LIST_KEY, encodeList(after), before.revision)
      // An outcome that is not known is settled by the next look at the list.
      if (outcome.kind !== 'stored') continue
      this.#known = { ...after, revision: outcome.revision }
      return await this.#removeDropped(before, after)
    } while (await patience.pause())
    throw unreachable('NATS did not accept a checkpoint')
  }

  async #removeDropped(before: StoredList, after: CheckpointList): Promise<void> {
    const refs = after.entries.map(({ ref }) => ref)
    const named = new Set(refs.map(({ digest }) => digest))
    const dropped = before.entries.map(({ ref }) => ref).filter(({ digest }) => !named.has(digest))
    if (dropped.length > 0) await this.#values.removeTrees(STATE_PREFIX, dropped, refs, before.revision)
  }

  /** A replica that lags may show the list from before a cut that was seen here: then the one seen is answered. */
  async #read(from: 'any' | 'leader'): Promise<StoredList> {
    const list = await readList(this.#service, from)
    if (list.anchor.seq >= this.#known.anchor.seq || list.revision > this.#known.revision) this.#known = list
    return this.#known
  }

  /** Undefined when it is damaged, or was let go meanwhile. */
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
