import { parseDuration } from '../../../../actors/domain/duration.ts'
import { isKonorError, KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Control } from '../../../core/contract/control.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import type { EventView, ResetView } from '../../../core/contract/views.ts'
import type { Journal, JournalRecord } from '../../../journal/journal.ts'
import { decodeOutputs } from '../../../core/kernel/record-codec.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import { AUDIT_OUTPUT, eventViews, type FoldedFeed } from './folded-feed.ts'
import { type OutputId, outputIdText, parseOutputId } from './record-index.ts'

export interface EventSources {
  readonly leader: Pick<Leader, 'position'>
  readonly journal: Pick<Journal, 'read'>
  readonly feed: FoldedFeed
  /** Returns the current groups and nodes, for a reader that cannot resume. */
  snapshot(): Pick<ResetView, 'groups' | 'nodes'>
  readonly clock: Pick<Clock, 'wallMs'>
  /** Default: `STREAM_EVENTS_MAX`. */
  readonly eventsMax?: number
}

type Item = EventView | ResetView

/**
 * Implements `Control.events`. Streams history from the journal up to the durable position, then live events, each
 * once and in order.
 *
 * The reader subscribes in the same turn in which it catches up, so it misses no event and a long history needs no
 * buffer. Any gap in the feed is read from the journal. Without `since`, the stream starts at the position at call
 * time, even if it is first read later. `since` may also be a duration, such as `10m`.
 */
export function streamEvents(
  sources: EventSources,
  since: string | undefined,
  signal: AbortSignal,
): ReturnType<Control['events']> {
  const agoMs = since === undefined ? undefined : parseDuration(since)
  const from = since === undefined || agoMs !== undefined ? undefined : parseOutputId(since)
  return run(sources, from ?? agoMs, sources.leader.position.seq + 1, signal)
}

async function* run(
  sources: EventSources,
  since: OutputId | number | undefined,
  afterNow: number,
  signal: AbortSignal,
): AsyncGenerator<Item, void> {
  let nextSeq = afterNow
  if (typeof since === 'number') nextSeq = await firstSince(sources, sources.clock.wallMs() - since)
  else if (since !== undefined) {
    const rest = await restOfRecord(sources, since)
    if (rest === 'lost') nextSeq = yield* reset(sources)
    else {
      yield* untilAborted(rest, signal)
      nextSeq = since.seq + 1
    }
  }
  while (!signal.aborted) {
    nextSeq = yield* history(sources, nextSeq, signal)
    nextSeq = yield* live(sources, nextSeq, signal)
  }
}

/** Returns the events after `since` in the same record, or `lost` if this journal does not have that record. */
async function restOfRecord(
  { leader, journal }: EventSources,
  since: OutputId,
): Promise<readonly EventView[] | 'lost'> {
  const { seq, timeline } = leader.position
  if (since.seq > seq) return 'lost'
  // In an empty journal, only the timeline can differ.
  if (seq === 0) return since.timeline === timeline ? [] : 'lost'
  const record = await recordAt(journal, Math.max(since.seq, 1))
  // A record retains its original timeline, so only an ID that a restore discarded mismatches.
  if (record === undefined || record.timeline !== since.timeline) return 'lost'
  if (since.seq === 0) return []
  const outputs = decodeOutputs(record.outputs)
  const after = outputs.slice(0, since.k + 1).filter(({ type }) => type !== AUDIT_OUTPUT).length
  return eventViews(record, outputs).slice(after)
}

/**
 * Binary search for the first retained record at or after `wallMs`. Returns the next sequence number if there is none.
 */
async function firstSince({ leader, journal }: EventSources, wallMs: number): Promise<number> {
  let [low, high] = [1, leader.position.seq + 1]
  while (low < high) {
    const middle = Math.floor((low + high) / 2)
    const record = await recordAt(journal, middle)
    if (record === undefined || record.wallMs < wallMs) low = middle + 1
    else high = middle
  }
  return low
}

/** Returns undefined if the record was compacted. */
async function recordAt(journal: EventSources['journal'], seq: number): Promise<JournalRecord | undefined> {
  try {
    for await (const record of journal.read(seq, seq)) return record
  } catch (thrown) {
    if (!isKonorError(thrown, 'KONOR_JOURNAL_COMPACTED')) throw thrown
  }
  return undefined
}

/** Yields durable events from `fromSeq` until caught up. Returns the next sequence number. */
async function* history(
  sources: EventSources,
  fromSeq: number,
  signal: AbortSignal,
): AsyncGenerator<Item, number> {
  const { leader, journal } = sources
  let nextSeq = fromSeq
  while (nextSeq <= leader.position.seq && !signal.aborted) {
    try {
      for await (const record of journal.read(nextSeq, leader.position.seq)) {
        yield* untilAborted(eventViews(record, decodeOutputs(record.outputs)), signal)
        nextSeq = record.seq + 1
        if (signal.aborted) break
      }
    } catch (thrown) {
      if (!isKonorError(thrown, 'KONOR_JOURNAL_COMPACTED')) throw thrown
      // Compaction overtook this reader, so it restarts from a snapshot.
      nextSeq = yield* reset(sources)
    }
  }
  return nextSeq
}

/** Yields live events until the signal aborts or a gap appears. Returns the next sequence number. */
async function* live(
  { feed, eventsMax }: EventSources,
  fromSeq: number,
  signal: AbortSignal,
): AsyncGenerator<Item, number> {
  const inbox = new EventInbox(feed, fromSeq, signal, eventsMax)
  try {
    for (;;) {
      const taken = await inbox.take()
      if ('aborted' in taken) return fromSeq
      if ('missing' in taken) return taken.missing
      for (const events of taken.batches) yield* untilAborted(events, signal)
    }
  } finally {
    inbox.close()
  }
}

/**
 * Yields a snapshot of the current state. Its ID is that of the newest record's last output, so resuming from it
 * repeats nothing. The output count comes from the feed, or from the journal if nothing was folded since startup.
 */
async function* reset({ leader, journal, feed, snapshot }: EventSources): AsyncGenerator<Item, number> {
  for (;;) {
    const { seq } = leader.position
    const outputs = feed.last?.seq === seq ? feed.last.outputs : await countOutputs(journal, seq)
    const { timeline, seq: now } = leader.position
    if (now !== seq) continue
    const id = outputIdText({ timeline, seq, k: Math.max(outputs - 1, 0) })
    yield { reset: true, id, ...snapshot() }
    return seq + 1
  }
}

async function countOutputs(journal: EventSources['journal'], seq: number): Promise<number> {
  if (seq === 0) return 0
  const record = await recordAt(journal, seq)
  return record === undefined ? 0 : decodeOutputs(record.outputs).length
}

function* untilAborted(events: readonly EventView[], signal: AbortSignal): Generator<EventView> {
  for (const event of events) {
    if (signal.aborted) return
    yield event
  }
}

/**
 * Maximum events buffered per reader, excluding those being delivered. Beyond it, the stream ends and the client must
 * resume.
 */
const STREAM_EVENTS_MAX = 10_000

/** The result of waiting for live events. */
type InboxResult =
  | { readonly batches: readonly (readonly EventView[])[] }
  /** The feed skipped records from this sequence number on. They must be read from the journal. */
  | { readonly missing: number }
  | { readonly aborted: true }

/** A bounded, gap-free buffer of live events for one reader. */
class EventInbox {
  readonly #signal: AbortSignal
  readonly #eventsMax: number
  readonly #unsubscribe: () => void
  #batches: (readonly EventView[])[] = []
  #events = 0
  #expected: number
  #hasGap = false
  #overflowed = false
  #wake: (() => void) | undefined

  constructor(feed: FoldedFeed, fromSeq: number, signal: AbortSignal, eventsMax = STREAM_EVENTS_MAX) {
    this.#expected = fromSeq
    this.#signal = signal
    this.#eventsMax = eventsMax
    this.#unsubscribe = feed.subscribe(({ seq }, events) => this.#receive(seq, events))
    signal.addEventListener('abort', this.#notify)
  }

  /** Waits for the next events. Rejects with `KONOR_ENGINE_SLOW_CONSUMER` after the buffer overflows. */
  async take(): Promise<InboxResult> {
    while (!this.#signal.aborted) {
      if (this.#overflowed) throw slowConsumerError(this.#eventsMax)
      if (this.#batches.length > 0) return { batches: this.#drain() }
      if (this.#hasGap) return { missing: this.#expected }
      await new Promise<void>(resolve => {
        this.#wake = resolve
      })
    }
    return { aborted: true }
  }

  close(): void {
    this.#unsubscribe()
    this.#signal.removeEventListener('abort', this.#notify)
  }

  #receive(seq: number, events: () => readonly EventView[]): void {
    if (seq < this.#expected || this.#hasGap || this.#overflowed) return
    if (seq > this.#expected) this.#hasGap = true
    else this.#accept(events())
    this.#notify()
  }

  #accept(events: readonly EventView[]): void {
    this.#expected++
    if (events.length === 0) return
    this.#events += events.length
    this.#overflowed = this.#events > this.#eventsMax
    if (this.#overflowed) this.#drain()
    else this.#batches.push(events)
  }

  #drain(): readonly (readonly EventView[])[] {
    const batches = this.#batches
    this.#batches = []
    this.#events = 0
    return batches
  }

  readonly #notify = (): void => {
    const wake = this.#wake
    this.#wake = undefined
    wake?.()
  }
}

function slowConsumerError(eventsMax: number): KonorError {
  return new KonorError(
    'KONOR_ENGINE_SLOW_CONSUMER',
    `this client is more than ${eventsMax} events behind: resume from the last event ID`,
    { details: { bound: 'STREAM_EVENTS_MAX', max: eventsMax } },
  )
}
