import type { Folded, Leader } from '../../../core/leader/leader.ts'
import type { EventView } from '../../../core/contract/views.ts'
import type { Output } from '../../../core/kernel/input.ts'
import { isoTime } from '../../../lib/ports/iso-time.ts'
import { outputIdText } from './record-index.ts'

/** Listens to every folded record, with its public events. */
export type FeedListener = (folded: Folded, events: () => readonly EventView[]) => void

/** What of the newest folded record readers may ask later. */
export interface LastFolded {
  readonly seq: number
  readonly wallMs: number
  readonly outputs: number
}

/**
 * One listener at the leader for all streams and waiting readers. The events of a record are made once, by
 * the first that wants them, and shared: a hundred streams cost the writer little more than one.
 */
export class FoldedFeed {
  readonly #listeners = new Set<FeedListener>()
  #last: LastFolded | undefined

  constructor(leader: Pick<Leader, 'onFolded'>) {
    leader.onFolded(folded => this.#pass(folded))
  }

  /** The newest record since this central runs; undefined before the first. */
  get last(): LastFolded | undefined {
    return this.#last
  }

  subscribe(listener: FeedListener): () => void {
    this.#listeners.add(listener)
    return () => {
      this.#listeners.delete(listener)
    }
  }

  #pass(folded: Folded): void {
    this.#last = { seq: folded.seq, wallMs: folded.wallMs, outputs: folded.outputs.length }
    let made: readonly EventView[] | undefined
    const events = (): readonly EventView[] => (made ??= eventViews(folded, folded.outputs))
    for (const listener of this.#listeners) listener(folded, events)
  }
}

/** The type of outputs that are audit entries: they have a reader of their own. */
export const AUDIT_OUTPUT = 'audit'

interface RecordOf {
  readonly timeline: number
  readonly seq: number
  readonly wallMs: number
}

/** The public events of a record: its outputs but for the audit. K is the place among all outputs. */
export function eventViews(
  { timeline, seq, wallMs }: RecordOf,
  outputs: readonly Output[],
): readonly EventView[] {
  const at = isoTime(wallMs)
  return outputs.flatMap(({ type, address, data }, k) =>
    type === AUDIT_OUTPUT ? [] : [{ id: outputIdText({ timeline, seq, k }), type, at, address, data }],
  )
}
