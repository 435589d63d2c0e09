import type { Address } from '../../../../actors/domain/address.ts'
import { type ActorRecord, isSameActor } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { PositionedState } from '../../../core/leader/leader.ts'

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
    const inputs = new Inputs()
    const result = compute(inputs.recording(view), question => inputs.ask(question))
    const size = inputs.size + RESULT_READS
    this.#delete(key)
    const createdAtMs = this.#wallMs()
    this.#entries.set(key, { result, inputs, size, createdAtMs, checkedIn: view, checkedSeq: position.seq })
    this.#size += size
    for (const [oldest, entry] of this.#entries) {
      if (this.#size <= CACHED_READS_MAX && !this.#isExpired(entry)) break
      this.#delete(oldest)
    }
    return result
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
  size = 0
  readonly #actors = new Map<Address, ActorRecord | undefined>()
  readonly #queries: ((view: StateView) => boolean)[] = []
  readonly #questions: (() => boolean)[] = []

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

  recording(source: StateView): StateView {
    const list = <Item>(query: (view: StateView) => readonly Item[]): readonly Item[] => {
      const found = query(source)
      this.size += found.length + 1
      this.#queries.push(view => isSameList(query(view), found))
      return found
    }
    const one = <Value>(query: (view: StateView) => Value): Value => list(view => [query(view)])[0] as Value
    return {
      get: <Kind extends string>(address: Address<Kind>) => {
        const record = source.get(address)
        if (!this.#actors.has(address)) this.size++
        this.#actors.set(address, record)
        return record
      },
      list: kind => list(view => view.list(kind)),
      listBelow: prefix => list(view => view.listBelow(prefix)),
      listUnder: (index, key) => list(view => view.listUnder(index, key)),
      totalUnder: (index, key) => ({
        count: one(view => view.totalUnder(index, key).count),
        weight: one(view => view.totalUnder(index, key).weight),
      }),
      actorCount: () => one(view => view.actorCount()),
      count: kind => one(view => view.count(kind)),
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
