import type { Address } from '../../../../actors/domain/address.ts'
import { type ActorRecord, isSameActor } from '../../../core/kernel/actor-record.ts'
import type { ActorIndex, StateView } from '../../../core/kernel/kernel-state.ts'
import { snapshotOf } from '../../../core/kernel/past-state.ts'
import { runYielding, type Sliced } from '../../../core/kernel/slices.ts'
import type { Pause } from '../../../core/contract/reads.ts'
import type { PositionedState } from '../../../core/leader/leader.ts'
import { oncePerKey } from '../../../lib/collections/once-per-key.ts'

/** Maximum number of actors that all cached results together depend on. The oldest results are evicted. */
export const CACHED_READS_MAX = 500_000
/** A result keeps the earlier versions of its actors in memory, so an unused one must not stay. */
export const CACHED_MS_MAX = 60_000
/** The memory of a result itself, in actors. */
const RESULT_READS = 50

/** Reads an input that is not in the state, such as the time. A new answer outdates the result. */
export type Ask = <Answer>(question: () => Answer) => Answer

interface Entry {
  readonly result: unknown
  readonly inputs: Inputs
  readonly size: number
  readonly createdAtMs: number
  /** The state in which the inputs were last found unchanged. */
  checkedIn: StateView
  checkedSeq: number
}

/**
 * Reuses a result for as long as every actor and list that it was computed from is unchanged. For example, a kill
 * switch in one service recomputes the views of its three groups, and not those of 900 others.
 */
export class ViewCache {
  readonly #state: Pick<PositionedState, 'view' | 'position'>
  readonly #wallMs: () => number
  /** Oldest first. */
  readonly #entries = new Map<string, Entry>()
  readonly #running = new Map<string, Promise<unknown>>()
  #size = 0

  constructor(state: Pick<PositionedState, 'view' | 'position'>, wallMs: () => number) {
    this.#state = state
    this.#wallMs = wallMs
  }

  /**
   * All readers share the result, so redact it afterwards, and never modify it. `compute` may depend only on `key`, on
   * its two arguments and on blobs, and not on an actor's `changedSeq`. An error is not cached.
   */
  get<Result>(key: string, compute: (view: StateView, ask: Ask) => Result): Result {
    const known = this.#entries.get(key)
    if (known !== undefined && this.#isCurrent(known)) return known.result as Result
    const { view, position } = this.#state
    const inputs = new Inputs(view)
    const result = compute(inputs.recording(), question => inputs.ask(question))
    this.#store(key, { result, inputs, checkedIn: view, checkedSeq: position.seq })
    return result
  }

  /**
   * Like `get`, for a long computation. The result describes one state, which is no older than the call. A caller first
   * waits for a computation in progress, because its result is usually still current.
   */
  async getInSteps<Result>(
    key: string,
    compute: (view: StateView) => Sliced<Result>,
    pause: Pause,
  ): Promise<Result> {
    const earlier = this.#running.get(key)
    if (earlier !== undefined) await earlier.then(pause, pause)
    const known = this.#entries.get(key)
    if (known !== undefined && this.#isCurrent(known)) return known.result as Result
    // Another caller that waited has already started again.
    const later = this.#running.get(key)
    if (later !== undefined && later !== earlier) return later as Promise<Result>
    const { view, position } = this.#state
    const inputs = new Inputs(snapshotOf(view))
    const steps = runYielding(compute(inputs.recording()), pause)
    this.#running.set(key, steps)
    try {
      const result = await steps
      // A snapshot keeps every actor that is replaced after it.
      inputs.source = view
      this.#store(key, { result, inputs, checkedIn: view, checkedSeq: position.seq })
      return result
    } finally {
      if (this.#running.get(key) === steps) this.#running.delete(key)
    }
  }

  #store(key: string, computed: Omit<Entry, 'size' | 'createdAtMs'>): void {
    const size = computed.inputs.size + RESULT_READS
    this.#delete(key)
    this.#entries.set(key, { ...computed, size, createdAtMs: this.#wallMs() })
    this.#size += size
    for (const [oldest, entry] of this.#entries) {
      if (this.#size <= CACHED_READS_MAX && !this.#isExpired(entry)) break
      this.#delete(oldest)
    }
  }

  #isCurrent(entry: Entry): boolean {
    const { view, position } = this.#state
    if (this.#isExpired(entry)) return false
    const isChecked = entry.checkedIn === view && entry.checkedSeq === position.seq
    if (!isChecked && !entry.inputs.areIn(view)) return false
    entry.checkedIn = view
    entry.checkedSeq = position.seq
    return entry.inputs.hasSameAnswers()
  }

  /** The wall clock can also jump back. */
  #isExpired({ createdAtMs }: Entry): boolean {
    return Math.abs(this.#wallMs() - createdAtMs) > CACHED_MS_MAX
  }

  #delete(key: string): void {
    this.#size -= this.#entries.get(key)?.size ?? 0
    this.#entries.delete(key)
  }
}

/** What one computation read. Records are immutable, so identity shows that they are unchanged. */
class Inputs {
  source: StateView
  size = 0
  readonly #actors = new Map<Address, ActorRecord | undefined>()
  readonly #queries: ((view: StateView) => boolean)[] = []
  readonly #questions: (() => boolean)[] = []

  constructor(source: StateView) {
    this.source = source
  }

  areIn(view: StateView): boolean {
    for (const [address, record] of this.#actors) if (!isSameActor(view.get(address), record)) return false
    return this.#queries.every(isSame => isSame(view))
  }

  hasSameAnswers(): boolean {
    return this.#questions.every(isSame => isSame())
  }

  ask<Answer>(question: () => Answer): Answer {
    const answer = question()
    this.#questions.push(() => question() === answer)
    return answer
  }

  recording(): StateView {
    const list = <Item>(query: (view: StateView) => readonly Item[]): readonly Item[] => {
      const found = query(this.source)
      this.size += found.length + 1
      this.#queries.push(view => isSameList(query(view), found))
      return found
    }
    const one = <Value>(query: (view: StateView) => Value): Value => list(view => [query(view)])[0] as Value
    // An authorization repeats these queries for each group.
    const ofKind = oncePerKey((kind: string) => list(view => view.list(kind)))
    const under = oncePerKey((index: ActorIndex) =>
      oncePerKey((key: string) => list(view => view.listUnder(index, key))),
    )
    return {
      get: <Kind extends string>(address: Address<Kind>) => {
        const record = this.source.get(address)
        if (!this.#actors.has(address)) this.size++
        this.#actors.set(address, record)
        return record
      },
      list: ofKind as StateView['list'],
      listBelow: prefix => list(view => view.listBelow(prefix)),
      listUnder: ((index: ActorIndex, key: string) => under(index)(key)) as StateView['listUnder'],
      totalUnder: (index, key) => ({
        count: one(view => view.totalUnder(index, key).count),
        weight: one(view => view.totalUnder(index, key).weight),
      }),
      actorCount: () => one(view => view.actorCount()),
      count: oncePerKey((kind: string) => one(view => view.count(kind))),
      effects: () => new Map(list(view => [...view.effects().values()]).map(effect => [effect.key, effect])),
      effect: key => one(view => view.effect(key)),
      effectCount: () => one(view => view.effectCount()),
      ended: kind => list(view => view.ended(kind)),
      // No two copies are equal, so such a view is never reused.
      copy: () => one(view => view.copy()),
    }
  }
}

function isSameList(one: readonly unknown[], other: readonly unknown[]): boolean {
  return one.length === other.length && one.every((item, at) => item === other[at])
}
