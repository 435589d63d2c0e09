import { type Address, type KindIn, kindOf } from '../../../actors/domain/address.ts'
import {
  type ActorIndex,
  type Effect,
  IndexTables,
  type KernelState,
  type StateView,
  type Total,
} from './kernel-state.ts'
import type { ActorRecord } from './actor-record.ts'

/**
 * A copy-on-write overlay on a base state, which the fold writes to. Drafts stack: one for the batch that is not yet
 * durable, and one for the input that may still fault. Discarding a draft rolls its changes back.
 */
export class Draft implements StateView {
  readonly #base: StateView
  readonly #actors = new Map<Address, ActorRecord | null>()
  /** The change in actor count by kind. Commands read the counts for every input. */
  readonly #countDeltas = new Map<string, number>()
  readonly #effects = new Map<string, Effect | null>()
  readonly #ended = new Map<string, readonly Address[]>()
  #actorDelta = 0
  #effectDelta = 0
  /** Created lazily, because most drafts never need it. */
  #indexes: IndexTables | undefined

  constructor(base: StateView) {
    this.#base = base
  }

  get<Kind extends string>(address: Address<Kind>): ActorRecord<Kind> | undefined {
    const changed = this.#actors.get(address) as ActorRecord<Kind> | null | undefined
    return changed === undefined ? this.#base.get(address) : (changed ?? undefined)
  }

  list<Kind extends string>(kind: Kind): readonly ActorRecord<Kind>[] {
    return this.#merge(this.#base.list(kind), address => kindOf(address) === kind)
  }

  listBelow<Prefix extends string>(prefix: Prefix): readonly ActorRecord<KindIn<Prefix>>[] {
    return this.#merge(this.#base.listBelow(prefix), address => address.startsWith(prefix))
  }

  listUnder<Kind extends string>(index: ActorIndex<Kind>, key: string): readonly ActorRecord<Kind>[] {
    const base = this.#base.listUnder(index, key)
    if (this.#actors.size === 0) return base
    const own = [...this.#changesUnder(index, key).addresses].flatMap(
      address => this.get(address as Address<Kind>) ?? [],
    )
    return [...base.filter(({ address }) => !this.#actors.has(address)), ...own].sort(byAddress)
  }

  totalUnder(index: ActorIndex, key: string): Total {
    const base = this.#base.totalUnder(index, key)
    const delta = this.#changesUnder(index, key)
    return { count: base.count + delta.count, weight: base.weight + delta.weight }
  }

  actorCount(): number {
    return this.#base.actorCount() + this.#actorDelta
  }

  count(kind: string): number {
    return this.#base.count(kind) + (this.#countDeltas.get(kind) ?? 0)
  }

  effects(): ReadonlyMap<string, Effect> {
    const merged = new Map(this.#base.effects())
    for (const [key, effect] of this.#effects) {
      if (effect === null) merged.delete(key)
      else merged.set(key, effect)
    }
    return merged
  }

  effectCount(): number {
    return this.#base.effectCount() + this.#effectDelta
  }

  effect(key: string): Effect | undefined {
    const changed = this.#effects.get(key)
    return changed === undefined ? this.#base.effect(key) : (changed ?? undefined)
  }

  copy(copyBase = (base: StateView): StateView => base.copy()): Draft {
    const copy = new Draft(copyBase(this.#base))
    this.mergeInto(copy)
    return copy
  }

  set(record: ActorRecord): void {
    const before = this.get(record.address)
    if (before === undefined) this.#adjustCount(record.address, 1)
    this.#indexes?.update(record.address, before, record)
    this.#actors.set(record.address, record)
  }

  ended(kind: string): readonly Address[] {
    return this.#ended.get(kind) ?? this.#base.ended(kind)
  }

  setEnded(kind: string, addresses: readonly Address[]): void {
    this.#ended.set(kind, addresses)
  }

  /** Retains a stopped actor. The newest `retain` of its kind stay, and so do the last `retain` that are not minor. */
  keepEnded(record: ActorRecord, retain: number, isMinor = false): void {
    this.set(record)
    const kind = kindOf(record.address)
    const kept = [...this.ended(kind), record.address]
    // This part of `kept` has a list of its own, so that no actor must be read.
    const minorKind = `${kind}:minor`
    if (isMinor) this.#ended.set(minorKind, [...this.ended(minorKind), record.address])
    const [oldestMinor, leaving] = [this.ended(minorKind)[0], kept.length - retain - 1]
    if (oldestMinor !== undefined && kept[leaving] === oldestMinor) {
      kept.splice(leaving, 1)
      this.#ended.set(minorKind, this.ended(minorKind).slice(1))
      this.delete(oldestMinor)
    }
    for (const oldest of kept.splice(0, kept.length - this.ended(minorKind).length - retain))
      this.delete(oldest)
    this.#ended.set(kind, kept)
  }

  /** Removes a respawned actor from the list of stopped actors. */
  forgetEnded(address: Address): void {
    const kind = kindOf(address)
    this.#ended.set(
      kind,
      this.ended(kind).filter(other => other !== address),
    )
  }

  delete(address: Address): void {
    const before = this.get(address)
    if (before !== undefined) this.#adjustCount(address, -1)
    this.#indexes?.update(address, before, undefined)
    this.#actors.set(address, null)
  }

  setEffect(effect: Effect): void {
    if (this.effect(effect.key) === undefined) this.#effectDelta++
    this.#effects.set(effect.key, effect)
  }

  deleteEffect(key: string): void {
    if (this.effect(key) !== undefined) this.#effectDelta--
    this.#effects.set(key, null)
  }

  /** Returns the addresses that this draft wrote, in order of first write. */
  changed(): Iterable<Address> {
    return this.#actors.keys()
  }

  get changedCount(): number {
    return this.#actors.size
  }

  get hasEffectChanges(): boolean {
    return this.#effects.size > 0
  }

  /** Merges all changes into the underlying draft or state. */
  mergeInto(below: Draft | KernelState): void {
    for (const [address, record] of this.#actors) {
      if (record === null) below.delete(address)
      else below.set(record)
    }
    for (const [kind, addresses] of this.#ended) below.setEnded(kind, addresses)
    for (const [key, effect] of this.#effects) {
      if (effect === null) below.deleteEffect(key)
      else below.setEffect(effect)
    }
  }

  #adjustCount(address: Address, by: 1 | -1): void {
    const kind = kindOf(address)
    this.#countDeltas.set(kind, (this.#countDeltas.get(kind) ?? 0) + by)
    this.#actorDelta += by
  }

  #changesUnder(index: ActorIndex, key: string): ReturnType<IndexTables['at']> {
    this.#indexes ??= new IndexTables(kind =>
      [...this.#actors]
        .filter(([address]) => kindOf(address) === kind)
        .map(([address, record]) => [this.#base.get(address), record ?? undefined]),
    )
    return this.#indexes.at(index, key)
  }

  #merge<Kind extends string>(
    base: readonly ActorRecord<Kind>[],
    mine: (address: Address) => boolean,
  ): readonly ActorRecord<Kind>[] {
    if (this.#actors.size === 0) return base
    const merged = new Map<Address, ActorRecord<Kind>>(base.map(record => [record.address, record]))
    let differs = false
    for (const [address, record] of this.#actors) {
      if (!mine(address)) continue
      differs = true
      if (record === null) merged.delete(address)
      else merged.set(address, record as ActorRecord<Kind>)
    }
    if (!differs) return base
    return [...merged.values()].sort(byAddress)
  }
}

function byAddress(a: ActorRecord, b: ActorRecord): number {
  return a.address < b.address ? -1 : a.address > b.address ? 1 : 0
}
