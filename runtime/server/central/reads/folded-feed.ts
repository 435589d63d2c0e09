import type { FoldedRecord, Leader } from '../../../core/leader/leader.ts'
import type { EventView } from '../../../core/contract/views.ts'
import type { Output } from '../../../core/kernel/input.ts'
import { isoTime } from '../../../lib/text/iso-time.ts'
import { outputIdText } from './record-index.ts'

/** Receives every folded record and its public events. */
export type FeedListener = (folded: FoldedRecord, events: () => readonly EventView[]) => void

/** Metadata of the newest folded record. */
export interface LastFolded {
  readonly seq: number
  readonly wallMs: number
  readonly outputs: number
}

/**
 * Fans out one leader subscription to all streams and waiters. A record's events are built lazily and shared, so a
 * hundred streams cost the writer little more than one.
 */
export class FoldedFeed {
  readonly #listeners = new Set<FeedListener>()
  #last: LastFolded | undefined

  constructor(leader: Pick<Leader, 'onFolded'>) {
    leader.onFolded(folded => this.#pass(folded))
  }

  /** The newest record folded since startup, if any. */
  get last(): LastFolded | undefined {
    return this.#last
  }

  subscribe(listener: FeedListener): () => void {
    this.#listeners.add(listener)
    return () => {
      this.#listeners.delete(listener)
    }
  }

  #pass(folded: FoldedRecord): void {
    this.#last = { seq: folded.seq, wallMs: folded.wallMs, outputs: folded.outputs.length }
    let made: readonly EventView[] | undefined
    const events = (): readonly EventView[] => (made ??= eventViews(folded, folded.outputs))
    for (const listener of this.#listeners) listener(folded, events)
  }
}

/** Output type of audit entries, which are read separately from events. */
export const AUDIT_OUTPUT = 'audit'

interface RecordOf {
  readonly timeline: number
  readonly seq: number
  readonly wallMs: number
}

/** Returns a record's public events, which are all outputs except audit entries. `k` is the index among all outputs. */
export function eventViews(
  { timeline, seq, wallMs }: RecordOf,
  outputs: readonly Output[],
): readonly EventView[] {
  const at = isoTime(wallMs)
  return outputs.flatMap(({ type, address, data }, k) =>
    type === AUDIT_OUTPUT ? [] : [{ id: outputIdText({ timeline, seq, k }), type, at, address, data }],
  )
}
