import { type Address, type KindIn, kindOf } from '../../../actors/domain/address.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { lowerBound } from '../../../actors/domain/lower-bound.ts'
import type { ActorRecord } from './actor-record.ts'

/** A side effect in the outbox. It stays there until its result arrives as an input. */
export interface Effect {
  readonly key: string
  readonly kind: string
  readonly data: CborValue
  /** The actor that requested the effect and receives its result. */
  readonly from: Address
  readonly sinceSeq: number
}

/** Read access to the state, as commands use it. */
export interface StateView {
  get<Kind extends string>(address: Address<Kind>): ActorRecord<Kind> | undefined
  /** Returns all actors of a kind, in address order. */
  list<Kind extends string>(kind: Kind): readonly ActorRecord<Kind>[]
  /** Returns the actors whose address starts with `KIND/PREFIX/`, in address order. */
  listBelow<Prefix extends string>(prefix: Prefix): readonly ActorRecord<KindIn<Prefix>>[]
  /** Returns the actors under an index key, in address order. */
  listUnder<Kind extends string>(index: ActorIndex<Kind>, key: string): readonly ActorRecord<Kind>[]
  /** Returns the count and total weight under an index key, without reading the actors. */
  totalUnder(index: ActorIndex, key: string): Total
  /** Returns the number of actors of all kinds. */
  actorCount(): number
  /** Returns the number of actors of a kind, including retained stopped ones. */
  count(kind: string): number
  effects(): ReadonlyMap<string, Effect>
  effect(key: string): Effect | undefined
  effectCount(): number
  /** Returns the retained stopped actors of a kind, oldest first. `retain` limits this list. */
  ended(kind: string): readonly Address[]
  /** Returns a view that later changes do not affect. */
  copy(): StateView
}

/** The position of the last folded record. */
export interface Position {
  readonly timeline: number
  readonly epoch: number
  readonly seq: number
  readonly timeMs: number
  readonly foldVersion: number
}

const ZERO_POSITION: Position = { timeline: 1, epoch: 0, seq: 0, timeMs: 0, foldVersion: 0 }

/** Maximum number of earlier actors that the state keeps for its snapshots. It cannot know when they are dropped. */
export const REPLACED_MAX = 2_000

/** What the changes of one period replaced. The state refers only to its newest period. */
export interface Replaced {
  /** Each changed actor as the period found it. Undefined means that it did not exist. */
  readonly actors: Map<Address, ActorRecord | undefined>
  next?: Replaced
  /** A copy of the state at the end of a period that reached the bound. Such a period has no next one. */
  after?: KernelState
}

/** The whole state: actors, outbox, retained stopped actors and position. */
export class KernelState implements StateView {
  position: Position = ZERO_POSITION
  readonly #kinds = new Map<string, Map<Address, ActorRecord>>()
  /** Sorted addresses by kind. Only adding or removing an actor invalidates the cache. */
  readonly #sorted = new Map<string, readonly Address[]>()
  readonly #effects = new Map<string, Effect>()
  readonly #ended = new Map<string, readonly Address[]>()
  readonly #indexes = new IndexTables(kind => this.list(kind).map(record => [undefined, record]))
  #replaced: Replaced | undefined
  #changeCount = 0

  /** Increases with each change of an actor. */
  get changeCount(): number {
    return this.#changeCount
  }

  get<Kind extends string>(address: Address<Kind>): ActorRecord<Kind> | undefined {
    return this.#kinds.get(kindOf(address))?.get(address) as ActorRecord<Kind> | undefined
  }

  list<Kind extends string>(kind: Kind): readonly ActorRecord<Kind>[] {
    const actors = this.#kinds.get(kind)
    return actors === undefined ? [] : this.#records<Kind>(actors, this.#addresses(kind, actors))
  }

  listBelow<Prefix extends string>(prefix: Prefix): readonly ActorRecord<KindIn<Prefix>>[] {
    const kind = kindOf(prefix as string as Address)
    const actors = this.#kinds.get(kind)
    if (actors === undefined) return []
    const all = this.#addresses(kind, actors)
    const from = lowerBound(all, prefix)
    let to = from
    while (to < all.length && all[to]?.startsWith(prefix)) to++
    return this.#records<KindIn<Prefix>>(actors, all.slice(from, to))
  }

  listUnder<Kind extends string>(index: ActorIndex<Kind>, key: string): readonly ActorRecord<Kind>[] {
    const actors = this.#kinds.get(index.kind)
    return actors === undefined
      ? []
      : this.#records<Kind>(actors, [...this.#indexes.at(index, key).addresses].sort())
  }

  totalUnder(index: ActorIndex, key: string): Total {
    const { count, weight } = this.#indexes.at(index, key)
    return { count, weight }
  }

  actorCount(): number {
    let count = 0
    for (const actors of this.#kinds.values()) count += actors.size
    return count
  }

  #addresses(kind: string, actors: ReadonlyMap<Address, ActorRecord>): readonly Address[] {
    let sorted = this.#sorted.get(kind)
    if (sorted === undefined) {
      sorted = [...actors.keys()].sort()
      this.#sorted.set(kind, sorted)
    }
    return sorted
  }

  #records<Kind extends string>(
    actors: ReadonlyMap<Address, ActorRecord>,
    addresses: readonly Address[],
  ): ActorRecord<Kind>[] {
    const records: ActorRecord[] = []
    for (const address of addresses) {
      const record = actors.get(address)
      if (record !== undefined) records.push(record)
    }
    return records as ActorRecord<Kind>[]
  }

  count(kind: string): number {
    return this.#kinds.get(kind)?.size ?? 0
  }

  effects(): ReadonlyMap<string, Effect> {
    return this.#effects
  }

  effect(key: string): Effect | undefined {
    return this.#effects.get(key)
  }

  effectCount(): number {
    return this.#effects.size
  }

  /** Returns an independent copy. Records are immutable, so both states share them. */
  copy(): KernelState {
    const copy = new KernelState()
    copy.position = this.position
    for (const [kind, actors] of this.#kinds) copy.#kinds.set(kind, new Map(actors))
    for (const [kind, addresses] of this.#sorted) copy.#sorted.set(kind, addresses)
    for (const [key, effect] of this.#effects) copy.#effects.set(key, effect)
    for (const [kind, addresses] of this.#ended) copy.#ended.set(kind, addresses)
    return copy
  }

  /** Starts a new period, for `snapshotOf`. */
  recordReplaced(): Replaced {
    const period: Replaced = { actors: new Map() }
    if (this.#replaced !== undefined) this.#replaced.next = period
    this.#replaced = period
    return period
  }

  #beforeChange(address: Address): void {
    this.#changeCount++
    const period = this.#replaced
    if (period === undefined || period.actors.has(address)) return
    if (period.actors.size < REPLACED_MAX) return void period.actors.set(address, this.get(address))
    period.after = this.copy()
    this.#replaced = undefined
  }

  set(record: ActorRecord): void {
    this.#beforeChange(record.address)
    const kind = kindOf(record.address)
    let actors = this.#kinds.get(kind)
    if (actors === undefined) {
      actors = new Map()
      this.#kinds.set(kind, actors)
    }
    const before = actors.get(record.address)
    if (before === undefined) this.#sorted.delete(kind)
    this.#indexes.update(record.address, before, record)
    actors.set(record.address, record)
  }

  delete(address: Address): void {
    this.#beforeChange(address)
    const kind = kindOf(address)
    this.#indexes.update(address, this.get(address), undefined)
    if (this.#kinds.get(kind)?.delete(address) === true) this.#sorted.delete(kind)
  }

  setEffect(effect: Effect): void {
    this.#effects.set(effect.key, effect)
  }

  deleteEffect(key: string): void {
    this.#effects.delete(key)
  }

  ended(kind: string): readonly Address[] {
    return this.#ended.get(kind) ?? []
  }

  setEnded(kind: string, addresses: readonly Address[]): void {
    this.#ended.set(kind, addresses)
  }

  *actors(): Iterable<ActorRecord> {
    for (const kind of [...this.#kinds.keys()].sort()) yield* this.list(kind)
  }

  /** Returns the stopped actors by kind, for serialization. */
  allEnded(): Readonly<Record<string, readonly Address[]>> {
    return Object.fromEntries([...this.#ended].filter(([, addresses]) => addresses.length > 0))
  }
}

/**
 * A secondary index over actors of one kind. It is built on first use and is not part of the serialized state. Both
 * functions must be pure.
 */
export interface ActorIndex<Kind extends string = string> {
  readonly kind: Kind
  /** Returns the actor's distinct index keys. */
  keysOf(record: ActorRecord<Kind>): Iterable<string>
  /** Returns an integer weight, which is summed per key. */
  weightOf?(record: ActorRecord<Kind>): number
}

/** The number and total weight of the actors under an index key. */
export interface Total {
  readonly count: number
  readonly weight: number
}

interface Entry {
  readonly addresses: Set<Address>
  count: number
  weight: number
}

/** An actor before and after a change. Undefined means that it does not exist. */
type Change = readonly [before: ActorRecord | undefined, after: ActorRecord | undefined]
type Table = Map<string, Entry>

const NO_ENTRY: Entry = { addresses: new Set(), count: 0, weight: 0 }

/**
 * The indexes of a state or draft, built on demand and updated incrementally. A draft's indexes contain only its
 * changes, so their totals may be negative.
 */
export class IndexTables {
  readonly #tables = new Map<ActorIndex, Table>()
  readonly #changesSoFar: (kind: string) => Iterable<Change>

  constructor(changesSoFar: (kind: string) => Iterable<Change>) {
    this.#changesSoFar = changesSoFar
  }

  at(index: ActorIndex, key: string): Total & { readonly addresses: ReadonlySet<Address> } {
    let table = this.#tables.get(index)
    if (table === undefined) {
      table = new Map()
      for (const change of this.#changesSoFar(index.kind)) updateIndexTable(table, index, change)
      this.#tables.set(index, table)
    }
    return table.get(key) ?? NO_ENTRY
  }

  update(address: Address, before: ActorRecord | undefined, after: ActorRecord | undefined): void {
    if (this.#tables.size === 0) return
    const kind = kindOf(address)
    for (const [index, table] of this.#tables)
      if (index.kind === kind) updateIndexTable(table, index, [before, after])
  }
}

function updateIndexTable(table: Table, index: ActorIndex, [before, after]: Change): void {
  if (before !== undefined) count(table, index, before, -1)
  if (after !== undefined) count(table, index, after, 1)
}

function count(table: Table, index: ActorIndex, record: ActorRecord, by: 1 | -1): void {
  const weight = index.weightOf?.(record) ?? 0
  for (const key of index.keysOf(record)) {
    const entry = table.get(key) ?? { addresses: new Set(), count: 0, weight: 0 }
    entry.count += by
    entry.weight += by * weight
    if (by === 1) entry.addresses.add(record.address)
    else entry.addresses.delete(record.address)
    if (entry.count === 0 && entry.weight === 0 && entry.addresses.size === 0) table.delete(key)
    else table.set(key, entry)
  }
}
