import type { Address } from '../../actors/vocabulary/address.ts'
import { kindOf } from '../../actors/vocabulary/address.ts'
import type { ActorRecord } from './actor-record.ts'

/**
 * A way to find actors of one kind without walking all of them. It is derived from the actors when it is first asked,
 * and is no part of the state's bytes. Both functions are pure.
 */
export interface ActorIndex<Kind extends string = string> {
  readonly kind: Kind
  /** The keys under which an actor is found, each once. */
  keysOf(record: ActorRecord<Kind>): Iterable<string>
  /** A whole number that is added up for each key. */
  weightOf?(record: ActorRecord<Kind>): number
}

/** How many actors stand under a key, and what they weigh together. */
export interface Total {
  readonly count: number
  readonly weight: number
}

interface Entry {
  readonly addresses: Set<Address>
  count: number
  weight: number
}

/** An actor before and after a change; undefined where it is not there. */
type Change = readonly [before: ActorRecord | undefined, after: ActorRecord | undefined]
type Table = Map<string, Entry>

const NO_ENTRY: Entry = { addresses: new Set(), count: 0, weight: 0 }

/**
 * The indexes that a state or a draft has been asked for, kept up with its changes. Those of a draft hold only what it
 * changed, so their totals may be negative.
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
      for (const change of this.#changesSoFar(index.kind)) noteIn(table, index, change)
      this.#tables.set(index, table)
    }
    return table.get(key) ?? NO_ENTRY
  }

  note(address: Address, before: ActorRecord | undefined, after: ActorRecord | undefined): void {
    if (this.#tables.size === 0) return
    const kind = kindOf(address)
    for (const [index, table] of this.#tables) if (index.kind === kind) noteIn(table, index, [before, after])
  }
}

function noteIn(table: Table, index: ActorIndex, [before, after]: Change): void {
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
