import { DIGEST_BUCKETS, type MemberId } from './messages.ts'
import { bucketOf, isLive, type MemberRecord, recordHash } from './member-record.ts'

/**
 * A shared initial view. A simulation of 10,000 members stores it once, plus each member's differences. Production has
 * one member and no base.
 */
export class TableBase {
  readonly records: readonly MemberRecord[]
  readonly slotById: ReadonlyMap<MemberId, number>
  readonly buckets: readonly number[]
  readonly live: number

  constructor(records: readonly MemberRecord[]) {
    this.records = records
    this.slotById = new Map(records.map((record, slot) => [record.id, slot]))
    const buckets = Array.from<number>({ length: DIGEST_BUCKETS }).fill(0)
    for (const record of records) {
      const bucket = bucketOf(record.id)
      buckets[bucket] = ((buckets[bucket] ?? 0) + recordHash(record)) >>> 0
    }
    this.buckets = buckets
    this.live = records.filter(isLive).length
  }
}

const EMPTY = new TableBase([])

/**
 * Indexes records by ID and by slot, a small integer that a record keeps for its lifetime, and maintains the digest of
 * live members. Slots allow random selection and round-robin iteration without a separate list.
 */
export class MemberTable {
  readonly #base: TableBase
  /** Differences from the base. Undefined marks a deleted record. */
  readonly #changed = new Map<MemberId, MemberRecord | undefined>()
  /** IDs that are not in the base, indexed by slot minus the base's length. Undefined marks a free slot. */
  readonly #extra: (MemberId | undefined)[] = []
  readonly #extraSlots = new Map<MemberId, number>()
  readonly #free: number[] = []
  readonly #buckets: Uint32Array
  #viewHash: number
  #live: number

  constructor(base: TableBase = EMPTY) {
    this.#base = base
    this.#buckets = Uint32Array.from(base.buckets)
    this.#viewHash = base.buckets.reduce((sum, hash) => (sum + hash) >>> 0, 0)
    this.#live = base.live
  }

  get(id: MemberId): MemberRecord | undefined {
    if (this.#changed.size > 0) {
      const changed = this.#changed.get(id)
      if (changed !== undefined || this.#changed.has(id)) return changed
    }
    const slot = this.#base.slotById.get(id)
    return slot === undefined ? undefined : this.#base.records[slot]
  }

  /** Adds or replaces a record. Returns its slot if it got a new one. */
  set(record: MemberRecord): number | undefined {
    const { id } = record
    const before = this.get(id)
    this.#changed.set(id, record)
    this.#updateHashesAndCounts(id, before, record)
    if (before !== undefined || this.#base.slotById.has(id)) return undefined
    const slot = this.#free.pop() ?? this.#extra.length
    this.#extra[slot] = id
    this.#extraSlots.set(id, slot)
    return this.#base.records.length + slot
  }

  delete(id: MemberId): void {
    this.#updateHashesAndCounts(id, this.get(id), undefined)
    if (this.#base.slotById.has(id)) {
      this.#changed.set(id, undefined)
      return
    }
    this.#changed.delete(id)
    const slot = this.#extraSlots.get(id)
    if (slot === undefined) return
    this.#extraSlots.delete(id)
    this.#extra[slot] = undefined
    this.#free.push(slot)
  }

  /** Number of used and free slots. */
  get slots(): number {
    return this.#base.records.length + this.#extra.length
  }

  at(slot: number): MemberRecord | undefined {
    const beyond = slot - this.#base.records.length
    const id = beyond < 0 ? this.#base.records[slot]?.id : this.#extra[beyond]
    return id === undefined ? undefined : this.get(id)
  }

  /** Number of alive and suspect members, including this one. This is N in all formulas. */
  get live(): number {
    return this.#live
  }

  get viewHash(): number {
    return this.#viewHash
  }

  get buckets(): readonly number[] {
    return [...this.#buckets]
  }

  /** Yields every record, including tombstones and candidates. */
  *records(): Generator<MemberRecord> {
    for (let slot = 0; slot < this.slots; slot++) {
      const record = this.at(slot)
      if (record !== undefined) yield record
    }
  }

  /** Yields the records that differ from the base, notably tombstones. Without a base, yields all records. */
  *changes(): Generator<MemberRecord> {
    for (const record of this.#changed.values()) if (record !== undefined) yield record
  }

  #updateHashesAndCounts(
    id: MemberId,
    before: MemberRecord | undefined,
    after: MemberRecord | undefined,
  ): void {
    const bucket = bucketOf(id)
    const added = after === undefined ? 0 : recordHash(after)
    const difference = added - (before === undefined ? 0 : recordHash(before))
    this.#buckets[bucket] = ((this.#buckets[bucket] ?? 0) + difference) >>> 0
    this.#viewHash = (this.#viewHash + difference) >>> 0
    this.#live +=
      Number(after !== undefined && isLive(after)) - Number(before !== undefined && isLive(before))
  }
}
